package output

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"iter"
	"math"
	"os"
	"slices"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/run"
)

// Cursor is where a reader continues. The zero value is the beginning. Its JSON form is sent to other nodes.
type Cursor struct {
	Position
	// Part and Block are hints that speed up the search for Position. Wrong values are harmless.
	Part  int   `json:"part,omitempty"`
	Block int64 `json:"block,omitempty"`
}

// Page is consecutive output. Its JSON form is sent to other nodes.
type Page struct {
	From   Position `json:"from"` // where the first piece begins; later than the cursor if output is missing
	Pieces []Piece  `json:"pieces,omitempty"`
	Next   Cursor   `json:"next"`

	size int // an upper bound for the size of the JSON
}

// pageBytes bounds the JSON of a page, so that it fits into one message between nodes.
const pageBytes = 700 << 10

// Add appends a piece at a position. It returns false if the page is full, or if the piece does not directly follow
// the previous piece.
func (p *Page) Add(at Position, piece Piece) bool {
	size := 6*len(piece.Text) + 64 // with every byte escaped
	if len(p.Pieces) == 0 {
		p.From = at
	} else if at != p.Next.Position || p.size+size > pageBytes {
		return false
	}
	p.Pieces = append(p.Pieces, piece)
	p.size += size
	p.Next.Position = at.After(piece)
	return true
}

// Read returns a page of a run's output, starting at a cursor. The page is empty if no further output is stored yet.
// Damaged blocks are skipped.
func (s *Store) Read(job, id string, c Cursor) (Page, error) {
	page := Page{From: c.Position, Next: c}
	if s == nil || !validID(id) {
		return page, nil
	}
	if w := s.writer(id); w != nil {
		w.flushIdle()
	}
	p := s.paths(job, id)
	d := new(decoder)
	for _, n := range p.parts() {
		if n < c.Part {
			continue
		}
		f, err := p.open(n)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		} else if err != nil {
			return page, err
		}
		more := page.fill(d.blocks(f, id, c), n, c.Position)
		f.Close()
		if !more {
			break
		}
	}
	return page, nil
}

// fill adds the pieces of a part, starting at the position from. It reports whether the page can accept more pieces.
func (p *Page) fill(blocks iter.Seq2[*block, header], part int, from Position) bool {
	for b, h := range blocks {
		for at, piece := range b.pieces {
			if at.Compare(from) < 0 {
				continue
			}
			if !p.Add(at, piece) {
				return false
			}
			p.Next.Part, p.Next.Block = part, h.at
		}
	}
	return true
}

// partFile reads one part, which is either a whole file or a section of a daily file.
type partFile struct {
	io.ReaderAt
	io.Closer
}

// open opens part n. When a run ends, part 0 may be renamed or moved into a daily file, so open also looks there.
func (p runPaths) open(n int) (partFile, error) {
	return p.openWith(n, func(daily *os.File, id string) (header, bool) { return find(daily, id) })
}

// openWith is like open, with a function that replaces find.
func (p runPaths) openWith(n int, locate func(daily *os.File, id string) (header, bool)) (partFile, error) {
	f, err := os.Open(p.part(n))
	if n == 0 && errors.Is(err, fs.ErrNotExist) {
		f, err = os.Open(p.file(suffixSuccess))
	}
	if n > 0 || !errors.Is(err, fs.ErrNotExist) {
		return partFile{f, f}, err
	}
	for _, suffix := range []string{suffixOther, suffixSuccess} {
		f, err = os.Open(p.dailyFile(suffix))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		} else if err != nil {
			return partFile{}, err
		}
		if h, ok := locate(f, p.id); ok {
			return partFile{io.NewSectionReader(f, h.at, h.size), f}, nil
		}
		f.Close()
	}
	return partFile{}, fs.ErrNotExist
}

// find returns the header of a run's block in a daily file. It searches for the ID instead of following the headers,
// so that a damaged block does not hide later blocks.
func find(file io.ReaderAt, id string) (header, bool) {
	buffer := make([]byte, 64<<10)
	for at := int64(0); ; {
		n, err := file.ReadAt(buffer, at)
		if i := bytes.Index(buffer[:n], []byte(id)); i >= 0 {
			if h, ok := readHeader(file, at+int64(i)-idAt, id); ok {
				return h, true
			}
			at += int64(i) + 1
		} else if err != nil {
			return header{}, false
		} else {
			at += int64(n - idLength)
		}
	}
}

// blocks yields the blocks of a file, starting with the block that contains the cursor's position.
func (d *decoder) blocks(file io.ReaderAt, id string, c Cursor) iter.Seq2[*block, header] {
	return func(yield func(*block, header) bool) {
		h, ok := readHeader(file, c.Block, id)
		if !ok || h.from.Compare(c.Position) > 0 {
			h, ok = readHeader(file, 0, id)
		}
		for ok {
			next, more := readHeader(file, h.at+h.size, id)
			if !more || next.from.Compare(c.Position) > 0 {
				if b, err := d.decode(file, h); err == nil && !yield(b, h) {
					return
				}
			}
			h, ok = next, more
		}
	}
}

// Lines yields the stored lines of a run. For a line that was split into pieces, it yields only the last piece.
// Unreadable output is skipped.
func (s *Store) Lines(job, id string) iter.Seq[run.Line] {
	return func(yield func(run.Line) bool) {
		for page, _ := s.Read(job, id, Cursor{}); len(page.Pieces) > 0; page, _ = s.Read(job, id, page.Next) {
			for _, piece := range page.Pieces {
				if !piece.Partial && !yield(piece.Line) {
					return
				}
			}
		}
	}
}

// Last returns the last stored lines of a run, within the limits of the history. Unreadable output is skipped.
func (s *Store) Last(job, id string) (lines []run.Line) {
	if s == nil || !validID(id) {
		return nil
	}
	p := s.paths(job, id)
	c := Cursor{}
	for _, n := range p.parts() {
		if f, err := p.open(n); err == nil {
			for b := range new(decoder).blocks(f, id, Cursor{Line: math.MaxUint64}) {
				c.Line = b.from.Line - min(b.from.Line, history.OutputLines)
			}
			f.Close()
		}
	}
	for {
		page, _ := s.Read(job, id, c)
		if len(page.Pieces) == 0 {
			return lines
		}
		if page.From != c.Position {
			lines = nil
		}
		at := page.From
		for _, piece := range page.Pieces {
			if !piece.Partial { // Only the last piece of a long line is kept.
				piece.Shortened = at.Offset > 0
				lines = append(lines, piece.Line)
			}
			at = at.After(piece)
		}
		lines = history.LastOutput(lines)
		c = page.Next
	}
}

// Has reports whether any output of a run is stored.
func (s *Store) Has(job, id string) bool {
	if s == nil || !validID(id) {
		return false
	}
	p := s.paths(job, id)
	return slices.ContainsFunc(p.parts(), func(n int) bool {
		f, err := p.open(n)
		return err == nil && f.Close() == nil
	})
}
