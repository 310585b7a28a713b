package httpapi

import (
	"context"
	"net/http"
	"net/url"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
)

func TestRequesterOf(t *testing.T) {
	for want, header := range map[string]http.Header{
		"HTTP API":     {"User-Agent": {"curl/8.0"}},
		"web UI":       {"Origin": {"http://127.0.0.1:8080"}},
		"command line": {"User-Agent": {api.CommandLine + "1.0"}},
	} {
		r := &http.Request{Header: header, URL: &url.URL{}}
		if got := requesterOf(r); got != want {
			t.Errorf("%v: %s, want %s", header, got, want)
		}
		r = r.WithContext(context.WithValue(t.Context(), tokenContext{}, &token{name: "ops"}))
		assert.Equal(t, want+" with token 'ops'", requesterOf(r), "requester with a token and the headers %v", header)
	}
}
