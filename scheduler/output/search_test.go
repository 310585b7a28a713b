package output

import (
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/run"
)

// hits returns the texts that a search finds in a run.
func hits(tb testing.TB, s *Search, id string) (texts []string) {
	s.Run(tb.Context(), "job", id, func(line run.Line) { texts = append(texts, line.Text) })
	return texts
}

func TestSearchIgnoresCaseAndSpansPieces(t *testing.T) {
	s := open(t, t.TempDir(), 1<<30)
	w := s.Create("job", runID(1))
	add := func(line uint64, text string, partial bool) {
		w.Record(line, run.Batch{Stream: run.StdoutName, Text: []byte(text), At: 1}, partial)
		w.flushIdle()
	}
	add(0, "no äpfel here?\näp\nfel", false)
	add(3, strings.Repeat("x", 5000)+"ÄP", true)
	add(3, "FEL, äpfel", true)
	add(3, " and more äpfel", false)
	add(4, strings.Repeat("x", 5000)+"Äpfel"+strings.Repeat("y", 5000), false)
	w.Finish(true)

	found := hits(t, s.NewSearch("Äpfel"), runID(1))
	require.Len(t, found, 3, "one hit for each matching line")
	assert.Equal(t, "no äpfel here?", found[0])
	assert.Contains(t, found[1], "xÄPFEL")
	assert.Contains(t, found[2], "xÄpfely")
	assert.Len(t, found[2], maxHit)
	assert.Len(t, hits(t, s.NewSearch(""), runID(1)), 5, "all lines")
}

func TestAppendLower(t *testing.T) {
	var all []byte
	for r := range rune(0x500) {
		all = utf8.AppendRune(all, r)
	}
	for start := range 8 {
		assert.Equal(t, strings.ToLower(string(all[start:])), string(appendLower(nil, all[start:])), "from byte %d", start)
	}
}

func TestSearchOfADailyFileThatChanges(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir, 1<<20)
	for n := range 10 {
		w := s.Create("job", runID(n))
		record(w, 0, n, 100)
		w.Finish(true)
	}
	search := s.NewSearch("LINE")
	assert.Len(t, hits(t, search, runID(9)), 10, "lines of the last run")

	path := files(dir)[0]
	data, err := os.ReadFile(path)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(path, data[20:], 0o600)) // damages the first run, and moves the others
	for n := 8; n > 0; n-- {
		assert.Len(t, hits(t, search, runID(n)), n+1, "lines of run %d", n)
	}
	assert.Empty(t, hits(t, search, runID(0)), "lines of the damaged run")
}

func BenchmarkSearch(b *testing.B) {
	s := open(b, b.TempDir(), 1<<30)
	w, random, size := s.Create("job", runID(1)), rand.New(rand.NewPCG(1, 2)), 0
	for n := uint64(0); size < 20<<20; n++ {
		line := fmt.Appendf(nil, "2026-03-01T12:%02d:%02d.%03dZ INFO Exported order %d of customer %x in %d µs",
			n/6000%60, n/100%60, n%1000, n, random.Uint32(), random.IntN(5000))
		w.Record(n, run.Batch{Stream: run.StdoutName, Text: line, At: int64(n / 100)}, false)
		size += len(line) + 1
	}
	w.Finish(true)
	require.NotEmpty(b, hits(b, s.NewSearch("order 100000 of"), runID(1)))
	b.SetBytes(int64(size))
	for b.Loop() {
		hits(b, s.NewSearch("deadlock"), runID(1))
	}
}
