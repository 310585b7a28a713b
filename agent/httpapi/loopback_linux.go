package httpapi

import (
	"encoding/binary"
	"errors"
	"net/netip"

	"golang.org/x/sys/unix"
)

const loopbackClients = "root and its own account"

// trustsLoopbackClient reports whether the client's socket belongs to root or the agent's account.
func trustsLoopbackClient(client, server netip.AddrPort) bool {
	uid, err := tcpAccount(client, server)
	return err == nil && isOwner(uid)
}

// The structures of sock_diag(7). Ports and addresses are in network byte order.
type (
	diagSocketID struct {
		LocalPort, RemotePort [2]byte
		Local, Remote         [16]byte
		Interface             uint32
		Cookie                [2]uint32
	}
	diagRequest struct {
		Header           unix.NlMsghdr
		Family, Protocol uint8
		_                [2]byte
		States           uint32
		ID               diagSocketID
	}
	diagResponse struct {
		Header        unix.NlMsghdr
		Family, State uint8
		_             [2]byte
		ID            diagSocketID
		_             [3]uint32
		UID, Inode    uint32
	}
)

const (
	tcpEstablished = 1
	tcpFinWait1    = 4
	tcpFinWait2    = 5
	anyCookie      = ^uint32(0)
)

var errNoConnection = errors.New("the kernel does not report an open connection")

// tcpAccount asks the kernel who owns the socket that is connected from local to remote.
func tcpAccount(local, remote netip.AddrPort) (uint32, error) {
	request := diagRequest{Family: unix.AF_INET6, Protocol: unix.IPPROTO_TCP, States: 1 << tcpEstablished}
	request.Header = unix.NlMsghdr{Len: uint32(binary.Size(request)), Type: unix.SOCK_DIAG_BY_FAMILY, Flags: unix.NLM_F_REQUEST} //nolint:gosec // a small constant
	if local.Addr().Is4() {
		request.Family = unix.AF_INET
	}
	binary.BigEndian.PutUint16(request.ID.LocalPort[:], local.Port())
	binary.BigEndian.PutUint16(request.ID.RemotePort[:], remote.Port())
	copy(request.ID.Local[:], local.Addr().AsSlice())
	copy(request.ID.Remote[:], remote.Addr().AsSlice())
	request.ID.Cookie = [2]uint32{anyCookie, anyCookie}

	response, err := askKernel(request)
	if err != nil {
		return 0, err
	}
	// The kernel ignores States here. It reports a closed socket as root's, and a listener if no connection matches.
	// A socket that has only stopped sending has the same states as a closed one, but it still has an inode.
	isHalfClosed := (response.State == tcpFinWait1 || response.State == tcpFinWait2) && response.Inode != 0
	if response.State != tcpEstablished && !isHalfClosed {
		return 0, errNoConnection
	}
	return response.UID, nil
}

// askKernel sends one request. The kernel queues its response before the send returns, so nothing blocks.
func askKernel(request diagRequest) (response diagResponse, err error) {
	message, err := binary.Append(nil, binary.NativeEndian, request)
	if err != nil {
		return response, err
	}
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.NETLINK_SOCK_DIAG)
	if err != nil {
		return response, err
	}
	defer func() { _ = unix.Close(fd) }()
	if err := unix.Sendto(fd, message, 0, &unix.SockaddrNetlink{Family: unix.AF_NETLINK}); err != nil {
		return response, err
	}
	buffer := make([]byte, binary.Size(response)) // The attributes that follow are discarded.
	n, err := unix.Read(fd, buffer)
	if err != nil {
		return response, err
	}
	if _, err := binary.Decode(buffer[:n], binary.NativeEndian, &response); err != nil || response.Header.Type != unix.SOCK_DIAG_BY_FAMILY {
		return response, errNoConnection
	}
	return response, nil
}
