package run

import "slices"

// lineQueue keeps the newest lines: at most maxLines, with at most maxBytes of text in all. It always
// keeps the newest one, whatever its length.
type lineQueue[L interface{ length() int }] struct {
	maxLines, maxBytes int

	buf   []L // those before first were dropped
	first int
	bytes int
}

// lines returns the lines, oldest first. The slice is valid until the next change.
func (q *lineQueue[L]) lines() []L { return q.buf[q.first:] }

// push appends a line and returns how many old ones it displaced.
func (q *lineQueue[L]) push(line L) (dropped int) {
	if q.first > len(q.buf)/2 { // reuse the buffer
		q.buf, q.first = slices.Delete(q.buf, 0, q.first), 0
	}
	q.buf = append(q.buf, line)
	q.bytes += line.length()
	return q.trim()
}

// trim drops the oldest lines that exceed a limit, and returns their number.
func (q *lineQueue[L]) trim() (dropped int) {
	for ; len(q.lines()) > max(1, q.maxLines) || len(q.lines()) > 1 && q.bytes > q.maxBytes; dropped++ {
		q.bytes -= q.buf[q.first].length()
		clear(q.buf[q.first:][:1])
		q.first++
	}
	return dropped
}

// compact frees the memory that the present lines do not need.
func (q *lineQueue[L]) compact() { q.buf, q.first = slices.Clone(q.lines()), 0 }
