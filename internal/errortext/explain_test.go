package errortext

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// In testdata/failures.txt, each example begins with "== NAME", and "=>" marks the line that explains the failure.
func TestExplanation(t *testing.T) {
	text, err := os.ReadFile("testdata/failures.txt")
	require.NoError(t, err)
	for _, example := range strings.Split("\n"+string(text), "\n== ")[1:] {
		name, output, _ := strings.Cut(example, "\n")
		t.Run(name, func(t *testing.T) {
			before, after, marked := strings.Cut("\n"+output, "\n=>")
			require.True(t, marked, "the example should mark a line")
			want, _, _ := strings.Cut(after, "\n")
			assert.Equal(t, strings.TrimSpace(want), Explanation(strings.Split(before+"\n"+after, "\n")))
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
