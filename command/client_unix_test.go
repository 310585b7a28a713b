//go:build unix

package command

import (
	"bytes"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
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
	env := map[string]string{envAddress: "unix://" + socket}
	run(t, env, "reload").expect(t, exitFailed, nil, []string{"got Bearer owner_secret"})
	env[envToken] = "other"
	run(t, env, "reload").expect(t, exitFailed, nil, []string{"got Bearer other"})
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
	env := map[string]string{envAddress: "unix://" + socket}
	run(t, env, "reload").expect(t, exitFailed, nil, []string{"got Bearer owner_secret"})
	run(t, env, "reload", "-token", "").expect(t, exitFailed, nil, []string{"the agent requires a token"})
}

// serveName starts an agent on a socket that refuses every request with its name.
func serveName(t *testing.T, socket, name string) {
	t.Helper()
	listener, err := net.Listen("unix", socket)
	require.NoError(t, err)
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "reached "+name, http.StatusInternalServerError)
	})}
	go server.Serve(listener)
	t.Cleanup(func() { server.Close() })
}

func TestCommandsFindTheAgent(t *testing.T) {
	dir := t.TempDir()
	own, packaged := filepath.Join(dir, "own"), filepath.Join(dir, "packaged")
	runWithSockets := func(args ...string) result {
		var out, err bytes.Buffer
		env := testEnv(nil, &out, &err)
		env.Account.Socket, env.Socket = own, packaged
		return result{Run(args, env), out.String(), err.String()}
	}
	c := &command{}
	c.Account.Socket, c.Socket = own, packaged
	assert.Empty(t, c.agentAddress(), "address without a socket")

	serveName(t, own, "own")
	runWithSockets("reload").expect(t, exitFailed, nil, []string{"reached own"})

	serveName(t, packaged, "packaged")
	runWithSockets("job", "list").expect(t, exitFailed, nil, []string{"warning: two agents are running", "reached own"})
	runWithSockets("reload").expect(t, exitMisuse, nil, []string{"choose one with -address", "-address unix://" + own, "-address unix://" + packaged})
	runWithSockets("reload", "-address", "unix://"+own).expect(t, exitFailed, nil, []string{"reached own"})

	if os.Geteuid() == 0 {
		require.NoError(t, os.Chown(own, 1, 1))
		assert.Equal(t, "unix://"+packaged, c.agentAddress(), "address if a different account owns the private socket")
	}
	require.NoError(t, os.Remove(own))
	runWithSockets("reload").expect(t, exitFailed, nil, []string{"reached packaged"})
}

// The error names the default port, although the agent may be running without its socket.
func TestUnreachableAgentNamesThePrivateSocket(t *testing.T) {
	unreachable := &api.UnreachableError{Address: api.DefaultAddress, Err: net.ErrClosed}
	c := &command{}
	c.Account.Socket = "/state/default.sock"
	assert.Contains(t, strings.Join(c.explain(unreachable).hints, "\n"), c.Account.Socket, "hints")
	c.address = api.DefaultAddress
	assert.NotContains(t, strings.Join(c.explain(unreachable).hints, "\n"), c.Account.Socket, "hints with -address")
}
