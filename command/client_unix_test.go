//go:build unix

package command

import (
	"net"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestOwnerTokenIsTheDefault(t *testing.T) {
	socket := filepath.Join(t.TempDir(), "s")
	listener, err := net.Listen("unix", socket)
	testutil.Must(t, err)
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		http.Error(w, "got "+r.Header.Get("Authorization"), http.StatusInternalServerError)
	})}
	go server.Serve(listener)
	defer server.Close()
	testutil.Must(t, os.WriteFile(socket+".token", []byte("owner_secret\n"), 0o600))
	env := map[string]string{base.EnvAddress: "unix://" + socket}
	run(t, env, "reload").expect(t, base.ExitFailed, nil, []string{"got Bearer owner_secret"})
	env[base.EnvToken] = "other"
	run(t, env, "reload").expect(t, base.ExitFailed, nil, []string{"got Bearer other"})
}

// The agent loads its first token by itself, between the start of the command and its request.
func TestReloadFindsANewOwnerToken(t *testing.T) {
	socket := filepath.Join(t.TempDir(), "s")
	listener, err := net.Listen("unix", socket)
	testutil.Must(t, err)
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if header := r.Header.Get("Authorization"); header != "" {
			http.Error(w, "got "+header, http.StatusInternalServerError)
			return
		}
		if err := os.WriteFile(socket+".token", []byte("owner_secret\n"), 0o600); err != nil {
			t.Error(err)
		}
		w.WriteHeader(http.StatusUnauthorized)
	})}
	go server.Serve(listener)
	defer server.Close()
	env := map[string]string{base.EnvAddress: "unix://" + socket}
	run(t, env, "reload").expect(t, base.ExitFailed, nil, []string{"got Bearer owner_secret"})
	run(t, env, "reload", "-token", "").expect(t, base.ExitFailed, nil, []string{"the agent requires a token"})
}
