//go:build linux || darwin || freebsd

package httpapi

import (
	"context"
	"net/http"
	"net/http/httptest"
	"os"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/ownertoken"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/safefile"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// onSocket returns a request of an account on a unix socket.
func onSocket(uid int, header http.Header) *http.Request {
	r := httptest.NewRequestWithContext(context.WithValue(context.Background(), accountContext{}, uint32(uid)), "POST", "/reload", nil)
	r.RemoteAddr, r.Header = "@", header
	return r
}

func TestOwnerToken(t *testing.T) {
	t.Chdir(t.TempDir())
	testutil.Must(t, os.WriteFile("other", []byte("a password"), 0o600))
	testutil.Must(t, os.Symlink("other", "s.token"))
	if got := ownertoken.Read("s"); got != "" {
		t.Errorf("a command would send %q", got)
	}
	testutil.Must(t, os.WriteFile("other", []byte("owner_planted"), 0o600))

	s, settings := guarded(nil), Settings{tokens: someTokens, listen: []config.Listener{{Scheme: "unix", Address: "s"}}}
	defer s.Stop(t.Context())
	testutil.Must(t, s.Apply(settings))
	bearer := "Bearer " + ownertoken.Read("s")
	testutil.Must(t, s.Apply(settings))
	if !safefile.IsPrivate("s.token") {
		t.Error("other accounts can use the file")
	}
	own := os.Geteuid()
	for name, tt := range map[string]struct {
		uid    int
		header http.Header
		want   int
	}{
		"a command":         {own, http.Header{"Authorization": {bearer}}, 204},
		"a proxy":           {own, http.Header{}, 401},
		"a planted token":   {own, http.Header{"Authorization": {"Bearer owner_planted"}}, 401},
		"a forwarded token": {own, http.Header{"Authorization": {bearer}, "Via": {"1.1 proxy"}}, 401},
		"another account":   {own + 1, http.Header{"Authorization": {bearer}}, 401},
	} {
		w := httptest.NewRecorder()
		s.ServeHTTP(w, onSocket(tt.uid, tt.header))
		if w.Code != tt.want {
			t.Errorf("%s: got %d, want %d", name, w.Code, tt.want)
		}
	}
	if code := ask(s, "GET", "/jobs", map[string]string{"Authorization": bearer}).StatusCode; code != 401 {
		t.Errorf("over TCP: %d", code)
	}
}

func TestRootSendsNoTokenOfAnotherAgent(t *testing.T) {
	testutil.Root(t)
	t.Chdir(t.TempDir())
	_, err := provideOwnerToken("own")
	testutil.Must(t, err)
	testutil.Must(t, os.Symlink("own.token", "foreign.token"))
	testutil.Must(t, os.Lchown("foreign.token", 1, 1))
	if ownertoken.Read("foreign") != "" {
		t.Error("a command would send root's token to the socket of another account")
	}
}

func TestActionNamesAccountDespiteHeaders(t *testing.T) {
	for _, header := range forwardingHeaders {
		r := onSocket(0, http.Header{header: {"192.0.2.1"}})
		if a := byActor(r, api.Action{}); a.Who != "root" || a.Auth != "socket" {
			t.Errorf("with %s: %+v", header, a)
		}
		if a := byActor(withToken(r, &someTokens[1]), api.Action{}); a.Who != "operator" || a.Address != "root" {
			t.Errorf("with %s and a token: %+v", header, a)
		}
	}
}

// A command sends the owner token whenever its file exists, even if the API no longer has any tokens.
func TestStaleOwnerTokenWorksOnlyOnAnOpenAPI(t *testing.T) {
	status := func(tokens []token) int {
		s := guarded(tokens)
		s.routes = router{{method: http.MethodPost, pattern: "/reload", scope: scopeAdmin}}
		s.api = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			assert.Equal(t, scopeAdmin, tokenOf(r).scope, "scope of the accepted request")
		})
		w := httptest.NewRecorder()
		s.ServeHTTP(w, onSocket(os.Geteuid(), http.Header{"Authorization": {"Bearer " + ownertoken.Prefix + "stale"}}))
		return w.Code
	}
	assert.Equal(t, http.StatusOK, status(nil), "status on an API without tokens")
	assert.Equal(t, http.StatusUnauthorized, status(someTokens), "status on an API with tokens")
}
