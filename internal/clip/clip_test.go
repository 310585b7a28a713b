package clip

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestText(t *testing.T) {
	for limit, want := range []string{"…", "a…", "a…", "aé…", "aéb", "aéb"} {
		assert.Equal(t, want, Text("aéb", limit, "…"), "limit of %d bytes", limit)
	}
}
