package httpapi

import (
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// loopbackPair returns both ends of a TCP connection.
func loopbackPair(t *testing.T) (client *net.TCPConn, server net.Conn) {
	t.Helper()
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	require.NoError(t, err)
	defer l.Close()
	client, err = net.DialTCP("tcp", nil, l.Addr().(*net.TCPAddr))
	require.NoError(t, err)
	server, err = l.Accept()
	require.NoError(t, err)
	t.Cleanup(func() { client.Close(); server.Close() })
	return client, server
}

func TestOwnAccountNeedsNoTokenOnLoopback(t *testing.T) {
	for name, start := range map[string]func(*httptest.Server){"http": (*httptest.Server).Start, "https": (*httptest.Server).StartTLS} {
		server := httptest.NewUnstartedServer(nil)
		server.Config = guarded(nil).newHTTPServer()
		start(server)
		t.Cleanup(server.Close)
		r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, server.URL+"/reload", nil)
		require.NoError(t, err)
		response, err := server.Client().Do(r)
		require.NoError(t, err)
		response.Body.Close()
		assert.Equal(t, http.StatusNoContent, response.StatusCode, "status over %s", name)
	}
}

func TestOtherAccountIsNotTrusted(t *testing.T) {
	testutil.Root(t)
	client, server := loopbackPair(t)
	raw, err := client.SyscallConn()
	require.NoError(t, err)
	require.NoError(t, raw.Control(func(fd uintptr) { assert.NoError(t, unix.Fchown(int(fd), os.Geteuid()+1, -1)) }))
	assert.False(t, isTrustedLoopback(server), "the socket of a different account should not be trusted")
	require.NoError(t, client.CloseWrite())
	assert.False(t, isTrustedLoopback(server), "nor should that socket after it has stopped sending")
}

// The kernel reports root as the owner of a closed socket.
func TestClosedSocketIsNotTrusted(t *testing.T) {
	client, server := loopbackPair(t)
	require.True(t, isTrustedLoopback(server), "the open socket should be trusted")
	require.NoError(t, client.CloseWrite())
	assert.True(t, isTrustedLoopback(server), "a socket that has only stopped sending should be trusted")
	require.NoError(t, client.Close())
	assert.False(t, isTrustedLoopback(server), "the closed socket should not be trusted")
}
