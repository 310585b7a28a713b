package run

import (
	"bytes"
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

// retention keeps the beginning and the end of a stream.
type retention struct {
	headLines int      // still to be kept at the beginning
	headBytes int      // still to be kept at the beginning; the last line may exceed it
	head      [][]byte // in pieces of whole lines
	tail      lineQueue
	open      bool // the last line had no newline
	whole     bool // the beginning keeps long lines whole
}

// newRetention takes the limits of a Spec.
func newRetention(saveLimit, saveBytes int) retention {
	head := saveLimit / 2
	r := retention{
		headLines: head,
		headBytes: defaultSaveBytes / 2,
		tail:      lineQueue{maxLines: saveLimit - head, maxBytes: defaultSaveBytes / 2},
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

// add takes one or more lines, which text has without the last newline. terminated says whether there was such a newline.
func (r *retention) add(text []byte, terminated bool) { r.addLong(text, 0, terminated) }

// addLong is like add. omitted is the number of bytes that text lacks if it is a single long line.
func (r *retention) addLong(text []byte, omitted int, terminated bool) {
	r.open = !terminated
	if r.tail.maxLines <= 0 {
		r.tail.dropped += 1 + bytes.Count(text, newline)
		return
	}
	for r.headLines > 0 && r.headBytes > 0 {
		line, rest, more := bytes.Cut(text, newline)
		r.headLines--
		r.headBytes -= len(line) + omitted + 1
		r.addToHead(line)
		if !more {
			return
		}
		text = rest
	}
	r.tail.push(text, span{omitted: omitted})
}

// discarded returns the number of lines between the beginning and the end.
func (r *retention) discarded() int {
	r.tail.trim()
	return r.tail.dropped
}

func (r *retention) addToHead(text []byte) {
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
	discarded := r.discarded()
	tail := r.tail.text.Bytes()
	if len(r.head) == 0 && len(tail) == 0 {
		return ""
	}
	var b strings.Builder
	size := 64 + len(tail)
	for _, piece := range r.head {
		size += len(piece)
	}
	b.Grow(size)
	for _, piece := range r.head {
		b.Write(piece)
	}
	if discarded > 0 {
		fmt.Fprintf(&b, "[... %d lines dropped ...]\n", discarded)
	}
	b.Write(tail)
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
		to.add([]byte(line.Text), true)
	}
	stream := func(text string) Stream { return Stream{Captured: text != "", Text: text} }
	return &Result{Stdout: stream(stdout.text()), Stderr: stream(stderr.text())}
}
