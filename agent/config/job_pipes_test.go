package config

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/scheduler/run"
)

func TestPipesOf(t *testing.T) {
	for want, lines := range map[run.Pipefail][]string{
		run.NoPipefail: {
			"a", "a || b", "grep -E 'a|b' f", `echo "a | b" \|`, "a # b | c", "case $1 in a|b) c;; esac", "a >| f", "cat <<END\na | b\nEND",
		},
		run.PipefailInPipeline: {"a | b", "a|b|c >f\n", "# comment\na |\n b;", "a | while read x; do b; done"},
		run.PipefailInScript: {
			"a | b; c", "a | b && c", "c\na | b", "x=$(a | b)", `echo "$(a | b)"`, "if a | b; then c; fi", "(a | b)",
			"a | b 'unclosed", "a | " + strings.Repeat("b", maxParsedCommand),
		},
	} {
		for _, line := range lines {
			got, _ := pipesOf(line)
			assert.Equal(t, want, got, "mode of %.40q", line)
		}
	}
}
