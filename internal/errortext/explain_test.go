package errortext

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// In testdata/failures.txt, each example begins with "== NAME", and "=>" marks the lines that explain the failure.
// A line is on standard error, unless it begins with "1>" after the mark.
func TestExplanation(t *testing.T) {
	text, err := os.ReadFile("testdata/failures.txt")
	require.NoError(t, err)
	for _, example := range strings.Split("\n"+string(text), "\n== ")[1:] {
		name, output, _ := strings.Cut(example, "\n")
		t.Run(name, func(t *testing.T) {
			var stdout, stderr, want []string
			for line := range strings.SplitSeq(output, "\n") {
				line, isMarked := strings.CutPrefix(line, "=>")
				line, isStdout := strings.CutPrefix(line, "1>")
				if isStdout {
					stdout = append(stdout, line)
				} else {
					stderr = append(stderr, line)
				}
				switch {
				case isMarked && len(want) == 0:
					want = append(want, strings.TrimSpace(strings.TrimPrefix(line, "│")))
				case isMarked: // A joined line loses its time stamp.
					want = append(want, strings.TrimLeft(line, "0123456789: "))
				}
			}
			require.NotEmpty(t, want, "the example should mark a line")
			assert.Equal(t, strings.Join(want, " "), ExplanationOfStreams(stdout, stderr))
		})
	}
}

func TestExplanationOmitsAProgressMeter(t *testing.T) {
	const meter = "  0     0    0     0    0     0      0      0 --:--:-- --:--:-- --:--:--     0"
	const message = "curl: (6) Could not resolve host: api.example.org"
	assert.Equal(t, message, Explanation([]string{"\r" + meter + "\r" + meter + message}))
}

func TestExplanationOfBlankOutput(t *testing.T) {
	assert.Empty(t, Explanation(nil), "no lines")
	assert.Empty(t, Explanation([]string{"", " \t"}), "blank lines")
}
