package output

import (
	"bytes"
	"context"
	"encoding/binary"
	"io"
	"os"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/yacron2/yacron2/scheduler/run"
)

// maxHit is how many bytes of a matching line a search returns.
const maxHit = 1000

// Search finds the lines that contain a text, ignoring case, in the output of many runs. It is fastest if it gets the runs
// in the order of their starts, or in the reverse order. It is not safe for concurrent use.
type Search struct {
	store   *Store
	text    []byte // in lower case
	lower   []byte // a buffer
	decoder decoder

	// Without an index, each short run would read its daily file from the beginning.
	day     string                       // the date of the indexed files
	indexes map[string]map[string]header // by path and run ID
}

// NewSearch returns a search for a text. Every line contains the empty text. s may be nil.
func (s *Store) NewSearch(text string) *Search {
	return &Search{store: s, text: appendLower(nil, []byte(text))}
}

// Match reports whether a line contains the text. Of a long line, it returns only the part around the match.
func (s *Search) Match(line run.Line) (run.Line, bool) {
	at := s.index([]byte(line.Text))
	if at < 0 {
		return line, false
	}
	start := max(0, min(at-maxHit/4, len(line.Text)-maxHit))
	end := min(start+maxHit, len(line.Text))
	line.Shortened = line.Shortened || end-start < len(line.Text)
	line.Text = strings.Clone(strings.ToValidUTF8(line.Text[start:end], "")) // The copy frees the rest of the block.
	return line, true
}

// index returns where the text begins in the lower-case form of some output, or -1.
func (s *Search) index(output []byte) int {
	s.lower = appendLower(s.lower[:0], output)
	return bytes.Index(s.lower, s.text)
}

// appendLower is like bytes.ToLower, but much faster for text that is mostly ASCII, which it converts eight bytes at a time.
func appendLower(lower, text []byte) []byte {
	const eachByte, highBits = 0x0101010101010101, 0x8080808080808080
	for len(text) > 0 {
		if len(text) >= 8 {
			if word := binary.LittleEndian.Uint64(text); word&highBits == 0 {
				// These sums set the high bit of each byte that is at least A, and of each that is above Z.
				fromA, aboveZ := word+(0x80-'A')*eachByte, word+(0x7f-'Z')*eachByte
				isUpper := fromA &^ aboveZ & highBits
				lower, text = binary.LittleEndian.AppendUint64(lower, word|isUpper>>2), text[8:]
				continue
			}
		}
		r, size := utf8.DecodeRune(text)
		lower, text = utf8.AppendRune(lower, unicode.ToLower(r)), text[size:]
	}
	return lower
}

// Run calls hit for each matching line in the stored output of a run, oldest first. It returns how many lines it has read,
// and stops early if ctx ends. Unreadable output is skipped.
func (s *Search) Run(ctx context.Context, job, id string, hit func(run.Line)) (lines uint64) {
	if s.store == nil || !validID(id) {
		return 0
	}
	if w := s.store.writer(id); w != nil {
		w.flushIdle()
	}
	p := s.store.paths(job, id)
	if day := startOf(id).UTC().Format(time.DateOnly); day != s.day {
		s.day, s.indexes = day, map[string]map[string]header{}
	}
	scan := runScan{search: s, hit: hit}
	for _, n := range p.parts() {
		f, err := p.openWith(n, s.locate)
		if err != nil {
			continue
		}
		for b := range s.decoder.blocks(f, id, Cursor{}) {
			if ctx.Err() != nil {
				break
			}
			scan.read(b)
		}
		f.Close()
	}
	return scan.lines
}

// locate is like find, but reads each daily file only once.
func (s *Search) locate(file *os.File, id string) (header, bool) {
	index, isIndexed := s.indexes[file.Name()]
	if !isIndexed {
		index = indexOf(file)
		s.indexes[file.Name()] = index
	}
	known, ok := index[id]
	if !ok {
		return header{}, false
	}
	if h, ok := readHeader(file, known.at, id); ok {
		return h, true
	}
	delete(s.indexes, file.Name()) // The file has been trimmed meanwhile.
	return find(file, id)
}

// indexOf returns the headers of a daily file by run ID.
func indexOf(file *os.File) map[string]header {
	index := map[string]header{}
	size, _ := file.Seek(0, io.SeekEnd) // An error leaves the index empty.
	for at := int64(0); at < size; {
		h, id, ok := readAnyHeader(file, at)
		if !ok {
			at++ // After damage, the next block can begin anywhere.
			continue
		}
		index[id] = h
		at += h.size
	}
	return index
}

// runScan searches the consecutive blocks of one run.
type runScan struct {
	search *Search
	hit    func(run.Line)
	lines  uint64 // how many lines were read

	// These describe a line that continues in the next block.
	next       Position // where it continues
	end        string   // its last bytes, so that a match can span two blocks
	hasMatched bool
}

func (r *runScan) read(b *block) {
	r.lines += uint64(bytes.Count(b.text, []byte{'\n'})) //nolint:gosec // a count
	hasWholeLines := b.from.Offset == 0 && bytes.HasSuffix(b.text, []byte{'\n'})
	if hasWholeLines && r.search.index(b.text) < 0 {
		return // Nearly all blocks take this shortcut.
	}
	for at, piece := range b.pieces {
		if continuesLine := at.Offset > 0 && at == r.next; !continuesLine {
			r.end, r.hasMatched = "", false
		}
		line := piece.Line
		line.Text, line.Shortened = r.end+line.Text, piece.Partial || at.Offset > 0
		if match, ok := r.search.Match(line); ok && !r.hasMatched {
			r.hasMatched = true
			r.hit(match)
		}
		r.next, r.end = at.After(piece), line.Text[max(0, len(line.Text)-utf8.UTFMax*len(r.search.text)):]
	}
}
