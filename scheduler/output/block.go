package output

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"io"
	"slices"
	"strings"
	"sync"

	"github.com/klauspost/compress/gzip" // It decompresses several times as fast as the standard library.

	"github.com/yacron2/yacron2/scheduler/run"
)

const (
	blockSize = 64 << 10 // bytes of text
	maxSpans  = 2048     // per block, so that they fit into a gzip header
)

// Position is a place in the output of a run.
type Position struct {
	Line   uint64 `json:"line"`             // how many lines precede it
	Offset uint64 `json:"offset,omitempty"` // how many bytes of its line precede it
}

// Compare orders positions like cmp.Compare.
func (p Position) Compare(other Position) int {
	return cmp.Or(cmp.Compare(p.Line, other.Line), cmp.Compare(p.Offset, other.Offset))
}

// Begun returns how many lines have begun before the position.
func (p Position) Begun() uint64 { return p.Line + min(p.Offset, 1) }

// Piece is a line, or a part of a long one. Its JSON form is sent to other nodes.
type Piece struct {
	run.Line
	Partial bool `json:"p,omitempty"` // the line continues in the next piece
}

// After returns the position that follows a piece at p.
func (p Position) After(piece Piece) Position {
	if piece.Partial {
		return Position{p.Line, p.Offset + uint64(len(piece.Text))}
	}
	return Position{Line: p.Line + 1}
}

// block holds consecutive pieces. Only the last piece can be partial.
type block struct {
	from  Position
	text  []byte // as it was printed
	spans []span
}

// span describes consecutive pieces of a block that have the same stream and time.
type span struct {
	pieces uint64
	stderr bool
	at     int64
}

// canAppend reports whether a text of a size can be appended to the block. end is where the block ends, and at is where the
// text begins.
func (b *block) canAppend(end, at Position, size int) bool {
	if len(b.spans) == 0 {
		return true
	}
	followsWholeLine := at == end && end.Offset == 0
	hasRoom := len(b.text)+size < blockSize && len(b.spans) < maxSpans
	return followsWholeLine && hasRoom
}

// add appends whole lines, or a piece of a line if partial is set. It returns the position that follows them.
func (b *block) add(at Position, batch run.Batch, partial bool) Position {
	if len(b.spans) == 0 {
		b.from = at
	}
	stderr := batch.Stream == run.StderrName
	if n := len(b.spans); n == 0 || b.spans[n-1].stderr != stderr || b.spans[n-1].at != batch.At {
		b.spans = append(b.spans, span{stderr: stderr, at: batch.At})
	}
	pieces := 1 + uint64(bytes.Count(batch.Text, []byte{'\n'})) //nolint:gosec // a count
	b.spans[len(b.spans)-1].pieces += pieces
	b.text = append(b.text, batch.Text...)
	if partial {
		return Position{at.Line, at.Offset + uint64(len(batch.Text))}
	}
	b.text = append(b.text, '\n')
	return Position{Line: at.Line + pieces}
}

// reset empties the block and keeps its buffers.
func (b *block) reset() { b.text, b.spans = b.text[:0], b.spans[:0] }

// pieces yields the pieces with their positions.
func (b *block) pieces(yield func(Position, Piece) bool) {
	at, rest := b.from, string(b.text)
	for _, s := range b.spans {
		for i := uint64(0); i < s.pieces && rest != ""; i++ {
			piece := Piece{Stream: run.StdoutName, At: s.at}
			ended := false
			piece.Text, rest, ended = strings.Cut(rest, "\n")
			piece.Partial = !ended
			if s.stderr {
				piece.Stream = run.StderrName
			}
			if !yield(at, piece) {
				return
			}
			at = at.After(piece)
		}
	}
}

// The extra field of a member follows the 12 bytes of the gzip header. It has one subfield:
//
//	"Y2" | its length (2) | run ID (32) | member size (4) | text size (4) | line (8) | offset (8) | spans
//
// Numbers are little-endian. A span is two varints: 2*pieces+stderr, and the time since the previous span.
const (
	idLength = 32

	extraAt    = 12
	idAt       = extraAt + 4
	sizeAt     = idAt + idLength
	textSizeAt = sizeAt + 4
	fromAt     = textSizeAt + 4
	headerSize = fromAt + 16

	maxMember = 4 * blockSize
)

// encoding is a pool of gzip writers with one level. The writers are shared, because each takes a megabyte.
type encoding struct {
	level   int
	writers sync.Pool
}

var (
	compressed   = &encoding{level: gzip.BestSpeed}
	uncompressed = &encoding{level: gzip.NoCompression}
)

// member returns a text as a gzip member with an extra field.
func (e *encoding) member(text, extra []byte) []byte {
	z, ok := e.writers.Get().(*gzip.Writer)
	if !ok {
		z, _ = gzip.NewWriterLevel(nil, e.level) // the level is valid
	}
	defer e.writers.Put(z)
	var out bytes.Buffer
	z.Reset(&out)
	z.Extra = extra
	_, _ = z.Write(text) // a buffer does not fail
	_ = z.Close()
	return out.Bytes()
}

// encode returns the block as a gzip member.
//
//nolint:gosec // blockSize and maxSpans bound the sizes
func (b *block) encode(id string, e *encoding) []byte {
	le := binary.LittleEndian
	extra := append([]byte("Y2\x00\x00"), id...)
	extra = le.AppendUint32(extra, 0) // The member size is filled in below.
	extra = le.AppendUint32(extra, uint32(len(b.text)))
	extra = le.AppendUint64(extra, b.from.Line)
	extra = le.AppendUint64(extra, b.from.Offset)
	var at int64
	for _, s := range b.spans {
		count := 2 * s.pieces
		if s.stderr {
			count++
		}
		extra = binary.AppendVarint(binary.AppendUvarint(extra, count), s.at-at)
		at = s.at
	}
	le.PutUint16(extra[2:], uint16(len(extra)-4))

	member := e.member(b.text, extra)
	le.PutUint32(member[sizeAt:], uint32(len(member)))
	return member
}

// header describes a stored block.
type header struct {
	at, size int64 // the offset and length of the gzip member in its file
	text     int64 // the size of the uncompressed text
	from     Position
}

var errDamaged = errors.New("the block is damaged")

// readHeader reads the header at an offset. It returns false if no block of the given run begins there.
func readHeader(file io.ReaderAt, at int64, id string) (header, bool) {
	h, owner, ok := readAnyHeader(file, at)
	return h, ok && owner == id
}

// readAnyHeader reads the header and the run ID at an offset. It returns false if no block begins there.
func readAnyHeader(file io.ReaderAt, at int64) (h header, id string, ok bool) {
	var b [headerSize]byte
	if _, err := file.ReadAt(b[:], at); err != nil || string(b[:2]) != "\x1f\x8b" {
		return header{}, "", false
	}
	le := binary.LittleEndian
	h = header{
		at:   at,
		size: int64(le.Uint32(b[sizeAt:])),
		text: int64(le.Uint32(b[textSizeAt:])),
		from: Position{Line: le.Uint64(b[fromAt:]), Offset: le.Uint64(b[fromAt+8:])},
	}
	id = string(b[idAt:sizeAt])
	validSizes := h.size > headerSize && h.size <= maxMember && h.text <= blockSize
	return h, id, validID(id) && validSizes
}

// decoder reads blocks. The zero value is ready to use.
type decoder struct {
	z      gzip.Reader
	member []byte
}

// decode reads a block and verifies its checksum.
func (d *decoder) decode(file io.ReaderAt, h header) (*block, error) {
	d.member = slices.Grow(d.member[:0], int(h.size))[:h.size]
	if _, err := file.ReadAt(d.member, h.at); err != nil {
		return nil, err
	}
	if err := d.z.Reset(bytes.NewReader(d.member)); err != nil {
		return nil, err
	}
	d.z.Multistream(false)
	b := &block{from: h.from, text: make([]byte, h.text)}
	if _, err := io.ReadFull(&d.z, b.text); err != nil {
		return nil, err
	}
	n, err := d.z.Read(make([]byte, 1)) // gzip verifies the checksum at the end of the member.
	endsCleanly := n == 0 && errors.Is(err, io.EOF)
	if !endsCleanly || len(d.z.Extra) < headerSize-extraAt {
		return nil, errDamaged
	}
	spans := bytes.NewReader(d.z.Extra[headerSize-extraAt:])
	for at := int64(0); spans.Len() > 0; {
		count, errCount := binary.ReadUvarint(spans)
		change, errChange := binary.ReadVarint(spans)
		if errCount != nil || errChange != nil {
			return nil, errDamaged
		}
		at += change
		b.spans = append(b.spans, span{count / 2, count%2 == 1, at})
	}
	return b, nil
}
