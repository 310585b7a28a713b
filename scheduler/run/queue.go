package run

import (
	"bytes"
	"slices"
	"unsafe"
)

var newline = []byte{'\n'}

// lineQueue keeps the newest lines: at most maxLines, with at most maxBytes of text in all. It always
// keeps the newest one, whatever its length.
//
// Most lines of a large output are never read from the queue. push therefore adds and drops whole spans of lines, and
// the limits become exact only when the queue is read.
type lineQueue struct {
	maxLines, maxBytes int

	text    bytes.Buffer // each line with its newline
	spans   []span
	count   int // lines in text
	bytes   int // counted towards maxBytes
	dropped int // lines that were displaced; exact after trim
}

// span describes lines that were pushed together.
type span struct {
	at        int64
	stderr    bool
	shortened bool
	omitted   int // bytes of a single long line that count towards maxBytes, although the text lacks them

	count, size int // set by push; the size includes the newlines
}

// length returns how much the span counts towards maxBytes.
func (s span) length() int { return s.size - s.count + s.omitted }

// push appends one or more lines, which text has without the last newline. It returns their number.
func (q *lineQueue) push(text []byte, s span) int {
	s.count, s.size = 1+bytes.Count(text, newline), len(text)+1
	q.text.Grow(s.size)
	q.text.Write(text)
	q.text.Write(newline)
	q.spans = append(q.spans, s)
	q.count += s.count
	q.bytes += s.length()
	for len(q.spans) > 1 && (q.count-q.spans[0].count >= q.maxLines || q.bytes-q.spans[0].length() > q.maxBytes) {
		q.drop(q.spans[0].count, q.spans[0].size)
	}
	return s.count
}

// drop removes the oldest lines, which must belong to one span.
func (q *lineQueue) drop(count, size int) {
	first := &q.spans[0]
	q.bytes -= span{count: count, size: size, omitted: first.omitted}.length()
	q.count -= count
	q.dropped += count
	q.text.Next(size)
	first.count -= count
	first.size -= size
	if first.count == 0 {
		q.spans = q.spans[1:]
	}
}

// trim drops the oldest lines that exceed a limit, and returns the number of remaining lines.
func (q *lineQueue) trim() int {
	for q.count > 1 && (q.count > q.maxLines || q.bytes > q.maxBytes) {
		q.drop(1, bytes.IndexByte(q.text.Bytes(), '\n')+1)
	}
	return q.count
}

// lines returns copies of up to limit lines. It begins with the oldest of the last n lines.
func (q *lineQueue) lines(n, limit int) (lines []Line) {
	skip, rest := q.trim()-n, q.text.Bytes()
	for _, s := range q.spans {
		text := rest[:s.size-1]
		rest = rest[s.size:]
		if skip >= s.count {
			skip -= s.count
			continue
		}
		stream := StdoutName
		if s.stderr {
			stream = StderrName
		}
		for line := range bytes.SplitSeq(text, newline) {
			switch {
			case len(lines) == limit:
				return lines
			case skip > 0:
				skip--
			default:
				lines = append(lines, Line{Stream: stream, Text: string(line), At: s.at, Shortened: s.shortened})
			}
		}
	}
	return lines
}

// all returns copies of all lines, oldest first.
func (q *lineQueue) all() []Line { return q.lines(q.count, q.count) }

// compact frees the memory that the present lines do not need.
func (q *lineQueue) compact() {
	q.trim()
	q.text, q.spans = *bytes.NewBuffer(bytes.Clone(q.text.Bytes())), slices.Clone(q.spans)
}

// memory returns how many bytes the queue occupies.
func (q *lineQueue) memory() int { return q.text.Cap() + cap(q.spans)*int(unsafe.Sizeof(span{})) }
