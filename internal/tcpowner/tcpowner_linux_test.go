package tcpowner

import (
	"net"
	"net/netip"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestOfListener(t *testing.T) {
	testutil.Root(t)
	const owner = 4321
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	require.NoError(t, err)
	defer listener.Close()
	raw, err := listener.SyscallConn()
	require.NoError(t, err)
	require.NoError(t, raw.Control(func(fd uintptr) { assert.NoError(t, unix.Fchown(int(fd), owner, -1)) }))

	uid, err := OfListener(netip.MustParseAddrPort(listener.Addr().String()))
	require.NoError(t, err)
	assert.Equal(t, uint32(owner), uid, "owner")
	_, err = OfListener(netip.MustParseAddrPort("127.0.0.1:0"))
	assert.ErrorIs(t, err, errNoSocket, "without a listener")
}
