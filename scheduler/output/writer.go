package output

import (
	"bytes"
	"errors"
	"os"
	"slices"
	"sync"
	"unicode/utf8"

	"github.com/yacron2/yacron2/scheduler/run"
	"github.com/yacron2/yacron2/scheduler/run/stall"
)

const (
	// shortOutput is the size limit for an output that is stored in a daily file, in bytes.
	shortOutput = 32 << 10
	// smallBlock is the average size of blocks below which a finished part is compressed again.
	smallBlock = 8 << 10
	// tailParts is the number of parts that store the end of a long output. Together they use half of the limit.
	tailParts = 4
	// maxDeferred is the highest limit with which compression is deferred. It bounds the work at the end of a run.
	maxDeferred = 128 << 20
)

// Writer stores the output of one run. It is safe for concurrent use. It never returns an error: output that cannot
// be written leaves a gap. Finish and Close accept a nil Writer.
type Writer struct {
	store   *Store
	job, id string
	limit   int64

	mu      sync.Mutex // guards what follows
	parts   []part     // the first part, followed by the newest parts; empty until the run prints
	text    int64      // bytes in all parts
	block   block      // belongs to the last part, and is not written yet
	end     Position
	queued  bool // in Store.dirty
	stalled bool // a write was abandoned, so the file may have a block that parts does not count
	closed  bool
}

var _ run.Recorder = (*Writer)(nil)

// part is one file of a run.
type part struct {
	number int
	text   int64 // bytes
	blocks int64 // in the file

	hasUncompressed bool // see Writer.defersCompression
}

// Create returns the Writer for a new run, or nil if the run's output cannot be stored.
func (s *Store) Create(job, id string) *Writer {
	if s == nil || !validID(id) {
		return nil
	}
	return &Writer{store: s, job: job, id: id, limit: s.cfg.Limit()}
}

// Resume is like Create, but continues the output of a run that an earlier agent started. It removes an incomplete
// last block.
func (s *Store) Resume(job, id string) *Writer {
	w := s.Create(job, id)
	if w == nil {
		return nil
	}
	var d decoder
	for _, n := range w.paths().parts() {
		p := part{number: n}
		path := w.paths().part(n)
		whole := int64(0)
		if f, err := os.Open(path); err == nil {
			for b, h := range d.blocks(f, id, Cursor{}) {
				for at, piece := range b.pieces {
					w.end = at.After(piece)
				}
				p.text += h.text
				p.blocks++
				p.hasUncompressed = p.hasUncompressed || h.size > h.text
				whole = h.at + h.size
			}
			f.Close()
			_ = os.Truncate(path, whole) // Readers would stop at an incomplete block.
		}
		w.parts = append(w.parts, p)
		w.text += p.text
	}
	s.flushSoon(w) // This marks the run as active, so that List omits it.
	return w
}

func (w *Writer) paths() runPaths { return w.store.paths(w.job, w.id) }

func (w *Writer) last() *part { return &w.parts[len(w.parts)-1] }

// Last implements run.Recorder.
func (w *Writer) Last() (lines []run.Line, count uint64) {
	lines = w.store.Last(w.job, w.id)
	w.mu.Lock()
	defer w.mu.Unlock()
	return lines, w.end.Begun()
}

// Replay implements run.Recorder.
func (w *Writer) Replay(take func(run.Line)) {
	for line := range w.store.Lines(w.job, w.id) {
		take(line)
	}
}

// Record implements run.Recorder.
func (w *Writer) Record(number uint64, batch run.Batch, partial bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.closed {
		return
	}
	if len(w.parts) == 0 {
		w.parts = make([]part, 1)
	}
	for rest := batch.Text; ; number = w.end.Line {
		end := w.nextCut(rest)
		batch.Text, rest = rest[:end], rest[end:]
		if len(rest) == 0 {
			w.add(number, batch, partial)
			break
		}
		var endsLine bool
		rest, endsLine = bytes.CutPrefix(rest, []byte{'\n'})
		w.add(number, batch, !endsLine)
	}
	if !w.queued {
		w.queued = true
		w.store.flushSoon(w)
	}
}

// nextCut returns how many bytes of a text to add at once: as many lines as fit into the current block and part, but at
// least one line. A long line is instead split into pieces that each fit into one part.
func (w *Writer) nextCut(text []byte) int {
	longest := int(min(run.RecordedPiece, max(w.limit/2/tailParts-1, utf8.UTFMax)))
	fits := int(max(0, min(w.room()-1, int64(min(longest, blockSize-1-len(w.block.text))))))
	if len(text) <= fits {
		return len(text)
	}
	if end := bytes.LastIndexByte(text[:fits+1], '\n'); end >= 0 {
		return end
	}
	if line, _, _ := bytes.Cut(text, []byte{'\n'}); len(line) <= longest {
		return len(line)
	}
	end := longest
	for end > 1 && !utf8.RuneStart(text[end]) {
		end--
	}
	return end
}

// room returns how many more bytes fit into the last part.
func (w *Writer) room() int64 {
	size := w.limit / 2
	if w.last().number > 0 {
		size /= tailParts
	}
	return size - w.last().text
}

// add appends whole lines or a piece of a line. To stay within the limit, it removes the oldest parts, but never the first part.
func (w *Writer) add(number uint64, batch run.Batch, partial bool) {
	at := w.end
	if at.Line != number {
		at = Position{Line: number}
	}
	if int64(len(batch.Text)) >= w.room() {
		w.finishPart()
		if w.last().text > 0 { // A part that is empty because all its writes failed is reused.
			w.parts = append(w.parts, part{number: w.last().number + 1})
		}
	} else if !w.block.canAppend(w.end, at, len(batch.Text)) {
		w.flush()
	}
	before := len(w.block.text)
	w.end = w.block.add(at, batch, partial)
	size := int64(len(w.block.text) - before)
	w.last().text += size
	w.text += size
	for w.text > w.limit && len(w.parts) > 2 {
		oldest := w.paths().part(w.parts[1].number)
		_ = w.store.write(func() error { return w.store.remove(oldest) }) // On failure, the part is removed later with the run.
		w.text -= w.parts[1].text
		w.parts = slices.Delete(w.parts, 1, 2)
	}
}

// flush writes the buffered block to the last part. If the write fails, the block is dropped.
func (w *Writer) flush() {
	if len(w.block.spans) == 0 {
		return
	}
	p, e := w.last(), compressed
	if w.defersCompression() {
		p.hasUncompressed, e = true, uncompressed
	}
	if w.appendBlock(w.paths().part(p.number), e) {
		p.blocks++
	} else {
		p.text -= int64(len(w.block.text))
		w.text -= int64(len(w.block.text))
	}
	w.block.reset()
}

// defersCompression reports whether the buffered block is written uncompressed. If a job that has exceeded the limit
// prints quickly, most of its blocks are soon removed, and compressing them would only slow the job down. Finish
// compresses the blocks that remain.
func (w *Writer) defersCompression() bool {
	hasRemovedParts := len(w.parts) > 1 && w.parts[1].number > 1
	printsQuickly := len(w.block.text) >= smallBlock
	return hasRemovedParts && printsQuickly && w.limit <= maxDeferred
}

// appendBlock adds the block to a file, and reports whether that worked.
func (w *Writer) appendBlock(path string, e *encoding) bool {
	s := w.store
	member := w.block.encode(w.id, e)
	err := s.write(func() error { return s.append(path, member) })
	w.stalled = w.stalled || errors.Is(err, stall.ErrStalled)
	return err == nil
}

// flushIdle locks the Writer and flushes it. It also frees the buffers, because the run may not print again.
func (w *Writer) flushIdle() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.flush()
	w.block = block{}
	w.queued = false
}

// finishPart completes the last part, and merges its blocks if they are small. A job that prints slowly produces one
// block per line, and such a block is larger than the line itself.
func (w *Writer) finishPart() {
	w.flush()
	if p := w.last(); p.blocks > 1+p.text/smallBlock {
		w.compact(p)
	}
}

// compact merges and compresses the blocks of a part. After a failure, the part stays as it was.
func (w *Writer) compact(p *part) {
	s := w.store
	at := w.paths()
	number := p.number
	blocks := int64(0)
	err := s.write(func() (err error) {
		blocks, err = s.compact(at, number)
		return err
	})
	if err == nil {
		p.blocks, p.hasUncompressed = blocks, false
	}
}

// compact rewrites a part with as few blocks as possible, and returns the number of blocks.
func (s *Store) compact(p runPaths, number int) (blocks int64, err error) {
	path, temp := p.part(number), p.file(suffixTemp)
	if err := s.remove(temp); err != nil {
		return 0, err
	}
	before, _ := usage(path)
	blocks, err = s.merge(p.id, path, temp)
	if err == nil {
		err = os.Rename(temp, path)
	}
	if err != nil {
		return 0, errors.Join(err, s.remove(temp))
	}
	s.size.Add(-before)
	return blocks, nil
}

// merge copies the pieces of a file into full blocks, and returns their number.
func (s *Store) merge(id, from, to string) (blocks int64, err error) {
	f, err := os.Open(from)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	var merged block
	var end Position
	for b := range new(decoder).blocks(f, id, Cursor{}) {
		for at, piece := range b.pieces {
			if !merged.canAppend(end, at, len(piece.Text)) {
				if err := s.append(to, merged.encode(id, compressed)); err != nil {
					return 0, err
				}
				blocks++
				merged.reset()
			}
			end = merged.add(at, run.Batch{Stream: piece.Stream, Text: []byte(piece.Text), At: piece.At}, piece.Partial)
		}
	}
	if len(merged.spans) == 0 {
		return 0, errors.New(from + " is damaged")
	}
	return blocks + 1, s.append(to, merged.encode(id, compressed))
}

// Finish stores the rest of the output of a run that has ended.
func (w *Writer) Finish(success bool) {
	w.close(func() {
		s := w.store
		p := w.paths()
		suffix := suffixOther
		if success {
			suffix = suffixSuccess
		}
		short := len(w.parts) == 1 && w.text <= shortOutput && !w.stalled
		if short && w.last().blocks == 0 {
			if len(w.block.spans) > 0 {
				w.appendBlock(p.dailyFile(suffix), compressed)
			}
			return
		}
		w.finishPart()
		for i := range w.parts {
			if w.parts[i].hasUncompressed {
				w.compact(&w.parts[i])
			}
		}
		single := short && w.last().blocks == 1
		_ = s.write(func() error {
			// Readers look for the files in the order in which they are replaced here.
			if single {
				member, err := os.ReadFile(p.part(0))
				if err == nil && s.append(p.dailyFile(suffix), member) == nil && s.remove(p.part(0)) == nil {
					return nil
				}
			}
			if success {
				_ = os.Rename(p.part(0), p.file(suffix)) // On failure, the file is kept as if the run had failed.
			}
			return nil
		})
	})
}

// Close writes the buffered output of an unfinished run, so that the next agent can resume the run.
func (w *Writer) Close() { w.close(w.flush) }

// close marks the Writer as closed. It first calls write, unless the run has printed nothing.
func (w *Writer) close(write func()) {
	if w == nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.closed && len(w.parts) > 0 {
		write()
		w.store.mu.Lock()
		delete(w.store.active, w.id)
		w.store.mu.Unlock()
	}
	w.block = block{}
	w.closed = true
}
