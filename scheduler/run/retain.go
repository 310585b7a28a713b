package run

import (
	"fmt"
	"strings"
)

// retainedBytes bounds the text retained of one stream. It is far above what the
// default of 4,096 lines needs for lines of ordinary length, and keeps a flood of
// lines of megabytes from taking all memory.
const retainedBytes = 32 << 20

// retention keeps the beginning and the end of a stream.
type retention struct {
	headLines int // still to be kept at the beginning
	head      []byte
	tail      lineQueue
	discarded int
	open      bool // the last line had no newline
}

func newRetention(saveLimit int) retention {
	head := saveLimit / 2
	return retention{
		headLines: head,
		tail:      lineQueue{maxLines: saveLimit - head, maxBytes: retainedBytes / 2},
	}
}

// add takes a line without its newline; terminated says whether it had one.
func (r *retention) add(line string, terminated bool) {
	r.open = !terminated
	if r.tail.maxLines <= 0 {
		r.discarded++
		return
	}
	if r.headLines > 0 && len(r.head)+len(line) < retainedBytes/2 {
		r.headLines--
		r.head = append(append(r.head, line...), '\n')
		return
	}
	r.headLines = 0 // the beginning ends at the first line that did not fit
	r.discarded += r.tail.push(Line{Text: line})
}

// text joins what was retained.
func (r *retention) text() string {
	tail := r.tail.lines()
	if len(r.head) == 0 && len(tail) == 0 {
		return ""
	}
	var b strings.Builder
	b.Grow(len(r.head) + r.tail.bytes + len(tail) + 64)
	b.Write(r.head)
	if r.discarded > 0 {
		fmt.Fprintf(&b, "[... %d lines dropped ...]\n", r.discarded)
	}
	for _, line := range tail {
		b.WriteString(line.Text)
		b.WriteByte('\n')
	}
	if r.open {
		return strings.TrimSuffix(b.String(), "\n")
	}
	return b.String()
}
