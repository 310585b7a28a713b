package run

import (
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// TestLineQueue compares the queue with a slice that drops its oldest elements.
func TestLineQueue(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		maxLines := rapid.IntRange(1, 40).Draw(t, "maxLines")
		maxBytes := rapid.IntRange(0, 300).Draw(t, "maxBytes")
		queue := lineQueue[Line]{maxLines: maxLines, maxBytes: maxBytes}
		var model []Line
		size := func() (n int) {
			for _, m := range model {
				n += len(m.Text)
			}
			return n
		}
		for i := range rapid.Int64Range(0, 400).Draw(t, "pushes") {
			line := Line{Text: rapid.StringMatching(`[a-z]{0,30}`).Draw(t, "text"), At: i}
			if rapid.IntRange(0, 19).Draw(t, "long") == 0 {
				line.Text = strings.Repeat("L", rapid.IntRange(31, 900).Draw(t, "length"))
			}
			dropped := queue.push(line)
			model = append(model, line)
			gone := 0
			for len(model) > 1 && (len(model) > maxLines || size() > maxBytes) {
				model = model[1:]
				gone++
			}
			if dropped != gone {
				t.Fatalf("dropped %d, want %d", dropped, gone)
			}
			if rapid.IntRange(0, 30).Draw(t, "compact") == 0 {
				queue.compact()
			}
			if got := queue.lines(); !slices.Equal(got, model) {
				t.Fatalf("queue %v, want %v", got, model)
			}
			if len(queue.buf) > 2*maxLines+2 {
				t.Fatalf("a buffer of %d lines for at most %d", len(queue.buf), maxLines)
			}
		}
	})
}
