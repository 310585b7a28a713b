package base

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/assert"
)

// Systems that cannot tell the owner of a listener use this check.
func TestCheckIsAgent(t *testing.T) {
	for answer, isAgent := range map[string]bool{`{"ok": true}`: true, `{"ok": false, "reason": "stopping"}`: true, `{}`: false, "<html>": false} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, answer) }))
		err := checkIsAgent(t.Context(), server.URL)
		assert.Equal(t, isAgent, err == nil, "whether %s comes from an agent; error: %v", answer, err)
		server.Close()
	}
}
