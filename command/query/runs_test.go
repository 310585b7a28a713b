package query

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestCSVText(t *testing.T) {
	for text, want := range map[string]string{
		"": "", "job-1": "job-1", "1+1": "1+1", "a;b": "a;b", "a;=1": "a;'=1", "-1": "'-1", "＝1": "'＝1", `"=1`: `'"=1`, "\u00a0+1": "'\u00a0+1", "\t@a": "' @a",
	} {
		assert.Equal(t, want, csvText(text), "the cell for %q", text)
	}
}
