package command

import (
	"net"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/status"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestTokenGoesOnlyToATrustedDefaultListener(t *testing.T) {
	testutil.Root(t)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		http.Error(w, "got ["+r.Header.Get("Authorization")+"]", http.StatusInternalServerError)
	}))
	defer server.Close()
	m := newMachine(t)
	m.TCPAddress, m.env[base.EnvToken] = server.URL, "secret"
	m.run("reload").expect(t, base.ExitFailed, nil, []string{"got [Bearer secret]"})

	listener, err := server.Listener.(*net.TCPListener).SyscallConn()
	require.NoError(t, err)
	require.NoError(t, listener.Control(func(fd uintptr) { assert.NoError(t, unix.Fchown(int(fd), 1, -1)) }))
	withheld := []string{"the token was not sent to " + server.URL + ", because a different account listens there", "-address"}
	m.run("reload").expect(t, base.ExitFailed, nil, withheld)
	m.run("status").expect(t, status.ExitTrouble, nil, withheld)

	m.run("reload", "-address", server.URL).expect(t, base.ExitFailed, nil, []string{"got [Bearer secret]"})
	m.run("reload", "-token", "").expect(t, base.ExitFailed, nil, []string{"got []"})
}
