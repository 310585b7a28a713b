//go:build linux || darwin || freebsd

package httpapi

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
)

func TestScopeAdmin(t *testing.T) {
	ok := func(response, *http.Request) error { return nil }
	routes := router{
		{method: http.MethodPost, pattern: "/admin", handler: ok, scope: scopeAdmin},
		{method: http.MethodPost, pattern: "/operate", handler: ok},
	}
	dir, err := os.MkdirTemp("", "s") // the path of a socket must be short
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(dir)
	socket := filepath.Join(dir, "s")
	tokens := append([]token{newToken("chief", "boss", scopeAdmin)}, someTokens...)
	const own, other, tcp = "own account", "other account", "tcp"
	for _, tt := range []struct {
		tokens            []token
		from, path, token string
		proxied           bool
		want              int
	}{
		{nil, own, "/admin", "", false, 200},
		{nil, own, "/admin", "", true, 403},
		{nil, other, "/admin", "", false, 403},
		{nil, other, "/operate", "", false, 200},
		{nil, tcp, "/admin", "", false, 403},
		{tokens, own, "/admin", "", false, 200},
		{tokens, own, "/admin", "", true, 401},
		{tokens, own, "/admin", "schlüssel", false, 403},
		{tokens, own, "/operate", "", false, 401},
		{tokens, other, "/admin", "", false, 401},
		{tokens, tcp, "/admin", "look", false, 403},
		{tokens, tcp, "/admin", "schlüssel", false, 403},
		{tokens, tcp, "/admin", "boss", false, 200},
		{tokens, tcp, "/operate", "boss", false, 200},
	} {
		s := guarded(tt.tokens)
		s.routes, s.api = routes, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if err := routes.serve(response{ResponseWriter: w}, r); err != nil {
				response{ResponseWriter: w}.fail(r, err)
			}
		})
		server := httptest.NewUnstartedServer(nil)
		server.Config = s.newHTTPServer()
		switch tt.from {
		case own:
			server.Listener.Close()
			if server.Listener, err = net.Listen("unix", socket); err != nil {
				t.Fatal(err)
			}
		case other:
			server.Config.ConnContext = func(ctx context.Context, _ net.Conn) context.Context {
				ctx = context.WithValue(ctx, loopbackContext{}, true) // as on a socket that the account may open
				return context.WithValue(ctx, accountContext{}, uint32(os.Geteuid()+1))
			}
		}
		server.Start()
		address := server.Listener.Addr()
		client := &http.Transport{DisableKeepAlives: true, DialContext: func(context.Context, string, string) (net.Conn, error) {
			return net.Dial(address.Network(), address.String())
		}}
		r, _ := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://localhost"+tt.path, nil)
		if tt.token != "" {
			r.Header.Set("Authorization", "Bearer "+tt.token)
		}
		if tt.proxied {
			r.Header.Set("X-Forwarded-For", "192.0.2.1")
		}
		answer, err := client.RoundTrip(r)
		if err != nil {
			t.Fatal(err)
		}
		answer.Body.Close()
		server.Close()
		if answer.StatusCode != tt.want {
			t.Errorf("%d tokens, %s (proxied: %v), %s with %q: status %d, want %d", len(tt.tokens), tt.from, tt.proxied, tt.path, tt.token, answer.StatusCode, tt.want)
		}
	}
}
