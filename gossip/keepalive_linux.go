package gossip

import (
	"crypto/tls"
	"net"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// unacknowledged returns the time since the last acknowledgement while TCP is retransmitting, and its estimate of
// the round-trip time. Both are zero otherwise. TCP_USER_TIMEOUT would also end the connection to a busy peer
// whose receive buffer is full.
func unacknowledged(conn net.Conn) (unheard, roundTrip time.Duration) {
	if c, ok := conn.(*tls.Conn); ok {
		conn = c.NetConn()
	}
	socket, ok := conn.(syscall.Conn)
	if !ok {
		return 0, 0
	}
	if raw, err := socket.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { // it fails only after Close
			info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO)
			if err == nil && info.Retransmits > 0 {
				unheard, roundTrip = time.Duration(info.Last_ack_recv)*time.Millisecond, time.Duration(info.Rtt)*time.Microsecond
			}
		})
	}
	return unheard, roundTrip
}
