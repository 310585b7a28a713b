package deploy

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestFileDifference(t *testing.T) {
	long := strings.Repeat("same\n", 3*maxComparedFileLines)
	for name, c := range map[string]struct {
		before, after string
		want          []string
	}{
		"one line":             {"a\n", "b\n", []string{"- a", "+ b"}},
		"deep in a long file":  {long + "a\n" + long, long + "b\n" + long, []string{"@ line 14999", "  same", "  same", "- a", "+ b", "  same", "  same"}},
		"a repeated line":      {"a\n", "a\na\n", []string{"  a", "+ a"}},
		"changes far apart":    {"a\n" + long + "a\n", "b\n" + long + "b\n", nil},
		"only a password":      {"curl https://u:old@h\n", "curl https://u:new@h\n", nil},
		"only the final break": {"a\n", "a", nil},
	} {
		assert.Equal(t, c.want, fileDifference([]byte(c.before), []byte(c.after)), name)
	}
}
