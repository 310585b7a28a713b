package run

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
	"unicode/utf8"
)

const (
	// A stream reads between minChunk and chunkSize bytes at once. The latter is what a pipe holds.
	minChunk  = 256
	chunkSize = 64 << 10

	// keepPending is the largest buffer for an unfinished line that is kept for the
	// next one.
	keepPending = 64 << 10

	// keepEmission is the largest buffer for re-emission that is kept.
	keepEmission = 1 << 20

	// warnLines bounds the warnings about truncated lines of one stream; the others
	// are only counted.
	warnLines = 20
)

// emission holds buffers for the lines to be re-emitted.
var emission = sync.Pool{New: func() any { return new([]byte) }}

// stream captures one stream of one run. Its pump reads the pipe.
type stream struct {
	name   string
	job    string
	format string // of the prefix
	max    int    // bytes per line; 0: no limit
	out    io.Writer
	log    *Log // its mutex guards the fields marked below
	logger logger
	record Recorder      // may be nil; called with log.mu held
	file   *os.File      // the read end of the pipe; nil reads like a closed one
	inode  uint64        // of the pipe, for Identity
	done   chan struct{} // closed at the end of the stream

	captured bool // false: the lines are only masked and re-emitted
	// verbatim is set for standard output, which may be data. Its bytes are re-emitted even if they are not UTF-8 or
	// exceed max. Only the lines that are kept become text.
	verbatim bool

	handedOver atomic.Bool // the next agent continues the stream when the pump has ended
	writing    atomic.Bool // a Write to out is in progress

	// Only the pump uses these.
	prefix   []byte // made with the first line
	pending  []byte // an unfinished line
	skipping bool   // within a line that is too long
	readAt   int64  // of the newest chunk, see Line.At

	// For masking; only the pump uses these.
	secrets func() []string
	masker  *masker // nil until the first chunk

	// For long lines; only the pump uses these.
	tempDir     string
	spool       *spool // replaces pending; nil: the line is not long
	spoolFailed bool   // a warning was logged

	// Guarded by log.mu, since a run may end while a Write is stuck.
	retained    retention
	tooLong     int   // lines truncated for their length
	outErr      error // why re-emission stopped
	unforwarded bool  // some lines were not re-emitted; see Shared
	detached    bool  // the run is over: later lines are not retained
}

func newStream(spec *Spec, tag uint8, p *Process) *stream {
	return &stream{
		name:     streamNames[tag],
		job:      spec.JobName,
		format:   spec.prefix(tag),
		max:      max(0, spec.MaxLineLength),
		out:      spec.output(tag),
		log:      p.log,
		logger:   p.logger,
		done:     make(chan struct{}),
		retained: newRetention(max(0, spec.SaveLimit), spec.SaveBytes),
		tempDir:  spec.TempDir,
		secrets:  spec.Secrets,
		record:   spec.Recorder,
		captured: !spec.onlyMasks(tag),
		verbatim: streamNames[tag] == StdoutName,
	}
}

// pump reads the stream to its end, or until it is cut. Its buffer follows the size of the reads, so that a
// quiet stream costs little more than its goroutine.
func (s *stream) pump() {
	for chunk := make([]byte, minChunk); ; {
		n, err := s.file.Read(chunk)
		switch {
		case errors.Is(err, os.ErrDeadlineExceeded) && !s.handedOver.Load():
			s.finish()
			s.rest().pump()
			return
		case err != nil:
			s.file.Close()
			s.finish()
			return
		}
		s.take(chunk[:n])
		if n == len(chunk) && n < chunkSize || n < len(chunk)/16 && len(chunk) > minChunk {
			chunk = make([]byte, min(max(4*n, minChunk), chunkSize))
		}
	}
}

// rest returns the stream of what background processes write after a cut. It only masks and re-emits its lines.
func (s *stream) rest() *stream {
	_ = s.file.SetReadDeadline(time.Time{}) // The file has accepted the deadline of the cut.
	return &stream{
		name: s.name, job: s.job, format: s.format, max: s.max, out: s.out, logger: s.logger, verbatim: s.verbatim,
		tempDir: s.tempDir, secrets: s.secrets, log: NewLog(), done: make(chan struct{}), file: relay(s.file),
	}
}

// take handles one chunk of at most chunkSize bytes.
func (s *stream) take(b []byte) {
	s.readAt = time.Now().UnixMilli()
	if s.secrets == nil {
		s.takeMasked(b)
		return
	}
	s.mask(b, false)
}

// mask passes a chunk on without its secrets; last says that it ends the stream.
func (s *stream) mask(b []byte, last bool) {
	if s.masker == nil {
		s.masker = newMasker(s.secrets())
	}
	for chunk := range slices.Chunk(s.masker.filter(b, last), chunkSize) {
		s.takeMasked(chunk)
	}
}

// takeMasked handles at most chunkSize bytes: lines first, then their re-emission in one Write.
func (s *stream) takeMasked(b []byte) {
	b = s.takeLong(b)
	out := emission.Get().(*[]byte)
	*out = s.feed((*out)[:0], b)
	s.emit(out)
}

// feed splits b, which follows what was fed before, and appends to out what is to be
// re-emitted. One lock per chunk, not per line.
func (s *stream) feed(out, b []byte) []byte {
	s.log.mu.Lock()
	defer s.log.mu.Unlock()
	defer s.log.signal()
	for len(b) > 0 {
		end := bytes.IndexByte(b, '\n')
		part := b
		if end >= 0 {
			part = b[:end]
		}
		if !s.skipping && s.max > 0 && len(s.pending)+len(part) > s.max {
			fitting := max(0, s.max-len(s.pending))
			s.hold(part[:fitting])
			out = s.truncate(out)
			b = b[fitting:]
			continue
		}
		switch {
		case s.skipping && end < 0:
			return s.appendSkipped(out, b)
		case s.skipping:
			out = s.appendSkipped(out, b[:end+1])
			s.skipping = false
		case end < 0:
			s.hold(part)
			return out
		case len(s.pending) > 0:
			s.hold(part)
			out = s.lines(out, s.pending, atNewline)
			if cap(s.pending) > keepPending {
				s.pending = nil
			}
			s.pending = s.pending[:0]
		default:
			end = s.endOfLines(b)
			out = s.lines(out, b[:end], atNewline)
		}
		b = b[end+1:]
	}
	return out
}

// endOfLines returns the offset of the last newline before which no line of b can be too long. The first line of b must be
// complete and within the limit.
func (s *stream) endOfLines(b []byte) int {
	if s.max > 0 && s.max < len(b) {
		b = b[:s.max+1]
	}
	return bytes.LastIndexByte(b, '\n')
}

// hold adds to the unfinished line. The buffer doubles, up to the line limit. append grows in smaller
// steps, which would produce several times as much garbage.
func (s *stream) hold(part []byte) {
	if need := len(s.pending) + len(part); need > cap(s.pending) {
		room := max(need, 2*cap(s.pending))
		if s.max > 0 {
			room = min(room, s.max) // need is within it
		}
		s.pending = append(make([]byte, 0, room), s.pending...)
	}
	s.pending = append(s.pending, part...)
}

// lineEnd says where a line ends.
type lineEnd int

const (
	atNewline lineEnd = iota
	atLimit           // The line is too long, and its rest is skipped.
	atEOF
)

// lines records one or more lines, which raw has without the last newline, and appends to out what is to be re-emitted.
// log.mu is held.
func (s *stream) lines(out, raw []byte, end lineEnd) []byte {
	text := validText(raw)
	if s.retains() {
		batch := Batch{Stream: s.name, Text: text, At: s.readAt}
		s.retained.add(text, end != atEOF)
		if s.record != nil {
			s.record.Record(s.log.next, batch, false)
		}
		s.log.pushBatch(batch)
	}
	if !s.forwards() {
		return out
	}
	if s.verbatim {
		text = raw
	}
	if len(s.prefix) == 0 {
		out = append(append(out, text...), '\n')
	} else {
		for line := range bytes.SplitSeq(text, newline) {
			out = append(append(append(out, s.prefix...), line...), '\n')
		}
	}
	if !s.emitsNewline(end) {
		out = out[:len(out)-1]
	}
	return out
}

// emitsNewline reports whether a re-emitted line ends with a newline. A stream with a prefix is a log, so its last line
// is always ended: the next line in the shared output may belong to a different run.
func (s *stream) emitsNewline(end lineEnd) bool {
	return end == atNewline || !s.verbatim || end == atEOF && s.format != ""
}

// truncate ends the unfinished line, which has reached the limit. log.mu is held.
func (s *stream) truncate(out []byte) []byte {
	kept := wholeRunes(s.pending)
	out = s.lines(out, kept, atLimit)
	out = s.appendSkipped(out, s.pending[len(kept):])
	s.skipRest()
	return out
}

// appendSkipped appends bytes beyond the limit of a line to out, if the stream re-emits them. log.mu is held.
func (s *stream) appendSkipped(out, skipped []byte) []byte {
	if s.verbatim && s.forwards() {
		return append(out, skipped...)
	}
	return out
}

// retains reports whether new lines are kept; log.mu is held.
func (s *stream) retains() bool { return s.captured && !s.detached }

// validText replaces each byte that is not UTF-8 by U+FFFD. bytes.ToValidUTF8 would merge adjacent bytes, so its result
// would depend on how a long line is split.
func validText(text []byte) []byte {
	if utf8.Valid(text) {
		return text // without a copy
	}
	return bytes.Map(func(r rune) rune { return r }, text)
}

// forwards reports whether lines are re-emitted, and prepares their prefix; log.mu is held.
func (s *stream) forwards() bool {
	if s.out == nil || s.outErr != nil {
		return false
	}
	if s.prefix == nil {
		s.prefix = append([]byte{}, expandPrefix(s.format, s.job, s.name)...)
	}
	return true
}

// wholeRunes returns a text without an incomplete character at its end.
func wholeRunes(text []byte) []byte {
	for i := max(0, len(text)-utf8.UTFMax+1); i < len(text); i++ {
		if !utf8.FullRune(text[i:]) {
			return text[:i]
		}
	}
	return text
}

// skipRest skips the rest of a line that is too long, and counts the line; log.mu is held.
func (s *stream) skipRest() {
	s.skipping, s.pending = true, nil
	s.tooLong++
	if s.tooLong <= warnLines {
		s.logger.warn("truncated a line longer than maxLineLength", "stream", s.name, "max_bytes", s.max)
	}
}

// finish ends an unterminated last line and the stream.
func (s *stream) finish() {
	if s.handedOver.Load() {
		close(s.done)
		return
	}
	if s.masker != nil {
		s.mask(nil, true)
	}
	if s.spool != nil {
		s.endLong(atEOF)
	}
	if s.skipping && s.emitsNewline(atEOF) {
		s.takeMasked(newline)
	}
	if len(s.pending) > 0 {
		out := emission.Get().(*[]byte)
		s.log.mu.Lock()
		*out = s.lines((*out)[:0], s.pending, atEOF)
		s.log.signal()
		s.log.mu.Unlock()
		s.pending = nil
		s.emit(out)
	}
	close(s.done)
}

// cut ends the capture of the stream while other processes still write to it.
func (s *stream) cut() {
	if s.file.SetReadDeadline(time.Unix(1, 0)) != nil { // Windows has none for pipes
		s.file.Close()
	}
}

// emit writes lines to the shared output and gives the buffer back. It may
// block and holds no lock.
func (s *stream) emit(out *[]byte) {
	if (len(*out) == 0 || s.forward(*out)) && cap(*out) <= keepEmission {
		emission.Put(out)
	}
}

// stopForwarding ends re-emission if err is not nil.
func (s *stream) stopForwarding(err error) {
	if err != nil {
		s.log.mu.Lock()
		defer s.log.mu.Unlock()
		s.outErr = err
	}
}

// result detaches the stream and returns what it holds, with notes.
func (s *stream) result() (Stream, []string) {
	s.log.mu.Lock()
	defer s.log.mu.Unlock()
	s.detached = true
	var notes []string
	if s.tooLong > 0 {
		lines := "lines"
		if s.tooLong == 1 {
			lines = "line"
		}
		note := fmt.Sprintf("%s: truncated %d %s longer than %d bytes", s.name, s.tooLong, lines, s.max)
		if s.verbatim {
			note += ", except in the forwarded output"
		}
		notes = append(notes, note)
	}
	if s.outErr != nil {
		notes = append(notes, fmt.Sprintf("%s: forwarding stopped: %v", s.name, withoutPath(s.outErr)))
	}
	if s.unforwarded {
		notes = append(notes, s.name+": not all lines were forwarded, because the agent's output was blocked")
	}
	text := s.retained.text()
	discarded := s.retained.discarded()
	s.retained = retention{}
	return Stream{Captured: s.captured, Text: text, Discarded: discarded}, notes
}

// withoutPath strips the operation and file name from an error of package os.
func withoutPath(err error) error {
	if p, ok := errors.AsType[*os.PathError](err); ok {
		return p.Err
	}
	return err
}

// expandPrefix fills in a stream prefix. Other text in braces stays: placeholders are checked
// when a configuration is loaded.
func expandPrefix(template, job, stream string) string {
	return strings.NewReplacer("{{", "{", "}}", "}", "{job_name}", job, "{stream_name}", stream).Replace(template)
}
