package run

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// TestLineQueue compares the queue with a slice that drops its oldest elements.
func TestLineQueue(t *testing.T) {
	lengths := rapid.SampledFrom([]int{0, 0, 1, 2, 5, 10, 20, 30, 200, 900})
	texts := rapid.Map(lengths, func(n int) string { return strings.Repeat("x", n) })
	rapid.Check(t, func(t *rapid.T) {
		maxLines := rapid.IntRange(1, 40).Draw(t, "maxLines")
		maxBytes := rapid.IntRange(0, 300).Draw(t, "maxBytes")
		queue := lineQueue{maxLines: maxLines, maxBytes: maxBytes}
		var model []Line
		size := func() (n int) {
			for _, m := range model {
				n += len(m.Text)
			}
			return n
		}
		dropped := 0
		for at := range rapid.Int64Range(0, 100).Draw(t, "pushes") {
			batch := rapid.SliceOfN(texts, 1, 6).Draw(t, "batch")
			require.Equal(t, len(batch), queue.push([]byte(strings.Join(batch, "\n")), span{at: at}), "pushed lines")
			for _, text := range batch {
				model = append(model, Line{Stream: StdoutName, Text: text, At: at})
			}
			for ; len(model) > 1 && (len(model) > maxLines || size() > maxBytes); dropped++ {
				model = model[1:]
			}
			spare := queue.spans[0]
			require.LessOrEqual(t, queue.count-spare.count, maxLines, "lines after the oldest span")
			require.LessOrEqual(t, queue.bytes-spare.length(), maxBytes, "bytes after the oldest span")

			switch rapid.IntRange(0, 4).Draw(t, "event") {
			case 0:
				queue.compact()
			case 1:
				n, limit := rapid.IntRange(0, len(model)).Draw(t, "n"), rapid.IntRange(0, 9).Draw(t, "limit")
				if got, want := queue.lines(n, limit), model[len(model)-n:][:min(n, limit)]; !slices.Equal(got, want) {
					t.Fatalf("lines %v, want %v", got, want)
				}
			}
		}
		require.Equal(t, model, queue.all(), "lines")
		require.Equal(t, dropped, queue.dropped, "dropped lines")
	})
}
