package run

import (
	"fmt"
	"iter"
	"math"
	"strings"
)

const (
	// defaultSaveBytes is twice as much as the templates of reports get.
	defaultSaveBytes = 2 << 20
	// overflowBytes is how much is kept of the end of a stream that exceeds Spec.SaveBytes.
	overflowBytes = 512 << 10
	// pieceBytes is the size of a piece of retention.head. A single buffer of many megabytes would be copied each time
	// that it grows.
	pieceBytes = 256 << 10
)

// retainedLine is a line without its newline.
type retainedLine struct {
	text    string
	omitted int // bytes of a long line that text lacks
}

func (l retainedLine) length() int { return len(l.text) + l.omitted }

// retention keeps the beginning and the end of a stream.
type retention struct {
	headLines int      // still to be kept at the beginning
	headBytes int      // still to be kept at the beginning; the last line may exceed it
	head      [][]byte // in pieces of whole lines
	tail      lineQueue[retainedLine]
	discarded int
	open      bool // the last line had no newline
	whole     bool // the beginning keeps long lines whole
}

// newRetention takes the limits of a Spec.
func newRetention(saveLimit, saveBytes int) retention {
	head := saveLimit / 2
	r := retention{
		headLines: head,
		headBytes: defaultSaveBytes / 2,
		tail:      lineQueue[retainedLine]{maxLines: saveLimit - head, maxBytes: defaultSaveBytes / 2},
	}
	if saveBytes > 0 {
		// The beginning needs no limit of lines, because it takes no memory per line.
		r.headLines, r.headBytes, r.whole = math.MaxInt, saveBytes, true
		r.tail.maxBytes = overflowBytes
	}
	return r
}

// keepsWhole reports whether a long line of this size should be added without omitting its middle.
func (r *retention) keepsWhole(size int) bool {
	return r.whole && r.headLines > 0 && size <= r.headBytes
}

// add takes a line; terminated says whether it had a newline.
func (r *retention) add(line retainedLine, terminated bool) {
	r.open = !terminated
	if r.tail.maxLines <= 0 {
		r.discarded++
		return
	}
	if r.headLines > 0 && r.headBytes > 0 {
		r.headLines--
		r.headBytes -= line.length() + 1
		r.addToHead(line.text)
		return
	}
	r.discarded += r.tail.push(line)
}

func (r *retention) addToHead(text string) {
	if len(r.head) == 0 {
		r.head = [][]byte{nil}
	} else if len(r.head[len(r.head)-1])+len(text) >= pieceBytes {
		r.head = append(r.head, make([]byte, 0, max(pieceBytes, len(text)+1)))
	}
	piece := &r.head[len(r.head)-1]
	*piece = append(append(*piece, text...), '\n')
}

// text joins what was retained.
func (r *retention) text() string {
	tail := r.tail.lines()
	if len(r.head) == 0 && len(tail) == 0 {
		return ""
	}
	var b strings.Builder
	size := 64
	for _, piece := range r.head {
		size += len(piece)
	}
	for _, line := range tail {
		size += len(line.text) + 1
	}
	b.Grow(size)
	for _, piece := range r.head {
		b.Write(piece)
	}
	if r.discarded > 0 {
		fmt.Fprintf(&b, "[... %d lines dropped ...]\n", r.discarded)
	}
	for _, line := range tail {
		b.WriteString(line.text)
		b.WriteByte('\n')
	}
	if r.open {
		return strings.TrimSuffix(b.String(), "\n")
	}
	return b.String()
}

// Retain returns a Result with only the output that a run with the given limits of a Spec keeps of some lines. A stream
// without any counts as not captured.
func Retain(lines iter.Seq[Line], saveLimit, saveBytes int) *Result {
	stdout, stderr := newRetention(saveLimit, saveBytes), newRetention(saveLimit, saveBytes)
	for line := range lines {
		to := &stdout
		if line.Stream == StderrName {
			to = &stderr
		}
		to.add(retainedLine{text: line.Text}, true)
	}
	stream := func(text string) Stream { return Stream{Captured: text != "", Text: text} }
	return &Result{Stdout: stream(stdout.text()), Stderr: stream(stderr.text())}
}
