package run

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// chunksOf returns the cuts with which a full pipe delivers the input.
func chunksOf(input string) []int { return slices.Repeat([]int{chunkSize}, len(input)/chunkSize) }

func TestLongLines(t *testing.T) {
	long := "<" + strings.Repeat("x", longLine-1) + ">" // the shortest long line
	ends := func(n int) string {
		return fmt.Sprintf("%s[... %d bytes left out ...]%s", long[:n], len(long)-2*n, long[len(long)-n:])
	}
	kept, logged, whole := ends(retainedEnd), ends(loggedEnd), long[1:]
	for name, c := range map[string]struct {
		limit, saveLimit           int
		input, forwarded, retained string
		logged                     []string
	}{
		"between others":                {0, 10, "a\n" + long + "\nb\n", "j:a\nj:" + long + "\nj:b\n", "a\n" + kept + "\nb\n", []string{"a", logged, "b"}},
		"unterminated":                  {0, 10, long, "j:" + long + "\n", kept, []string{logged}},
		"not long":                      {0, 10, whole + "\n", "j:" + whole + "\n", whole + "\n", []string{whole}},
		"at the limit":                  {len(long), 10, long + "\n", "j:" + long + "\n", kept + "\n", []string{logged}},
		"above the limit":               {len(long) + 1, 10, long + "€" + long + "\nb\n", "j:" + long + "\nj:b\n", kept + "\nb\n", []string{logged, "b"}},
		"above the limit, but not long": {longLine, 10, whole + "x\nb\n", "j:" + whole + "\nj:b\n", whole + "\nb\n", []string{whole, "b"}},
		"saveLimit":                     {0, 1, long + "\nb\n", "j:" + long + "\nj:b\n", "[... 1 lines dropped ...]\nb\n", []string{logged, "b"}},
		"three": {
			0, 10, strings.Repeat(long+"\n", 3), strings.Repeat("j:"+long+"\n", 3),
			kept + "\n[... 1 lines dropped ...]\n" + kept + "\n", []string{logged, logged, logged},
		},
	} {
		t.Run(name, func(t *testing.T) {
			spec := Spec{StreamPrefix: "j:", MaxLineLength: c.limit, SaveLimit: c.saveLimit, TempDir: t.TempDir()}
			s, log, forwarded := feedStream(spec, StderrName, []byte(c.input), chunksOf(c.input))
			if forwarded != c.forwarded {
				t.Errorf("forwarded %d bytes, want %d", len(forwarded), len(c.forwarded))
			}
			got, notes := s.result()
			if got.Text != c.retained || (len(notes) == 1) != strings.HasPrefix(name, "above the limit") {
				t.Errorf("retained %d bytes, want %d; notes %q", len(got.Text), len(c.retained), notes)
			}
			if lines := log.Last(10); !slices.EqualFunc(lines, c.logged, func(l Line, text string) bool { return l.Text == text }) {
				t.Errorf("logged %.20v, want %.20q", lines, c.logged)
			}
			left, err := os.ReadDir(spec.TempDir)
			require.NoError(t, err)
			assert.Empty(t, left, "remaining temporary files")
			assert.Nil(t, s.spool, "the spool should be released")
		})
	}
}

// recordedText is a Recorder that joins what it gets.
type recordedText struct {
	Recorder
	strings.Builder
}

func (r *recordedText) Record(_ uint64, batch Batch, _ bool) { r.Write(batch.Text) }

func TestLongLinesOfStandardOutputAreForwardedUnchanged(t *testing.T) {
	// Each byte of the line could continue a character.
	line := strings.Repeat("\x80", longLine+1)
	for name, c := range map[string]struct {
		limit int
		input string
	}{
		"terminated":             {0, line + "\n"},
		"unterminated":           {0, line},
		"limit within a rune":    {len(line) + 1, line + "€" + line + "\n"},
		"limit in the last line": {len(line), line + line},
	} {
		t.Run(name, func(t *testing.T) {
			var recorded recordedText
			spec := Spec{MaxLineLength: c.limit, SaveLimit: 10, TempDir: t.TempDir(), Recorder: &recorded}
			s, log, forwarded := feedAll(spec, []byte(c.input), chunksOf(c.input))
			kept, _ := s.result()
			if forwarded != c.input { // The texts are too long to print.
				t.Errorf("forwarded %d bytes, want the unchanged input of %d bytes", len(forwarded), len(c.input))
			}
			assert.Equal(t, len(line), strings.Count(recorded.String(), "\ufffd"), "replaced bytes in the recorded line")
			assert.True(t, utf8.ValidString(kept.Text), "the retained text should be UTF-8")
			assert.True(t, utf8.ValidString(log.Last(1)[0].Text), "the logged line should be UTF-8")
		})
	}
}

func TestLongLineBecomesTextForReportsAndOnStandardError(t *testing.T) {
	input := strings.Repeat("x", longLine) + "\xfc\n"
	spec := Spec{SaveLimit: 10, SaveBytes: 2 * longLine, TempDir: t.TempDir()}
	s, _, forwarded := feedStream(spec, StderrName, []byte(input), chunksOf(input))
	kept, _ := s.result()
	assert.Equal(t, "\ufffd\n", strings.TrimLeft(forwarded, "x"), "end of the forwarded line")
	assert.Equal(t, "\ufffd\n", strings.TrimLeft(kept.Text, "x"), "end of the retained line")
}

// However a line is split, and whenever its file fails, the spool holds the same bytes.
func TestSpool(t *testing.T) {
	dir := t.TempDir()
	rapid.Check(t, func(t *rapid.T) {
		input := []byte(strings.Join(rapid.SliceOf(rapid.SampledFrom([]string{"a", "€", "😀", "\xff", "\xf0\x9f", "\xe2", "\x82"})).Draw(t, "input"), ""))
		want := input
		s := newSpool(dir)
		defer s.close()
		for _, n := range rapid.SliceOf(rapid.IntRange(-1, 9)).Draw(t, "cuts") {
			if n < 0 {
				s.err = os.ErrPermission
			}
			n = max(0, min(n, len(input)))
			s.add(input[:n], false)
			input = input[n:]
		}
		s.add(input, true)
		from := rapid.IntRange(0, len(want)).Draw(t, "from")
		got := make([]byte, rapid.IntRange(0, len(want)-from).Draw(t, "length"))
		require.NoError(t, s.read(got, from))
		require.Equal(t, len(want), s.size(), "size of the spool")
		require.Equal(t, string(want[from:from+len(got)]), string(got), "bytes at offset %d", from)
	})
}

func TestLongLineWithoutTemporaryFile(t *testing.T) {
	missing := filepath.Join(t.TempDir(), "missing")
	t.Setenv("TMPDIR", missing)
	input := strings.Repeat("€", longLine) + "\n"
	s, _, forwarded := feedAll(Spec{SaveLimit: 1, TempDir: missing}, []byte(input), chunksOf(input))
	got, _ := s.result()
	// The texts are too long to print.
	if forwarded != input {
		t.Errorf("forwarded %d bytes, want the unchanged input of %d bytes", len(forwarded), len(input))
	}
	for _, edge := range []string{"€[... ", " ...]€"} {
		if !strings.Contains(got.Text, edge) {
			t.Errorf("the retained text of %d bytes lacks %q", len(got.Text), edge)
		}
	}
}

// Unfinished and retained lines take little memory.
func TestLongLinesTakeLittleMemory(t *testing.T) {
	live := func() int64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return int64(m.HeapAlloc)
	}
	spec := Spec{SaveLimit: 4096, Stdout: discard{}, TempDir: t.TempDir()}
	s := newStream(&spec, 0, newProcess(&spec))
	defer s.finish()
	chunk, before := bytes.Repeat([]byte("x"), chunkSize), live()
	for range 5 {
		s.take([]byte("\n"))
		for range 10 << 20 / chunkSize {
			s.take(chunk)
		}
	}
	if grown := live() - before; grown > 2<<20 {
		t.Errorf("the stream holds %d bytes", grown)
	}
}
