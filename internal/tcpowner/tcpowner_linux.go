package tcpowner

import (
	"encoding/binary"
	"errors"
	"net/netip"

	"golang.org/x/sys/unix"
)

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
	tcpListen      = 10
	anyCookie      = ^uint32(0)
)

var errNoSocket = errors.New("the kernel does not report such a socket")

// OfConnection returns the owner of the open socket that is connected from local to remote.
func OfConnection(local, remote netip.AddrPort) (uid uint32, err error) {
	response, err := askKernel(newRequest(local, remote))
	if err != nil {
		return 0, err
	}
	// The kernel reports a closed socket as root's, and a listener if no connection matches.
	// A socket that has only stopped sending has the same states as a closed one, but it still has an inode.
	isHalfClosed := (response.State == tcpFinWait1 || response.State == tcpFinWait2) && response.Inode != 0
	if response.State != tcpEstablished && !isHalfClosed {
		return 0, errNoSocket
	}
	return response.UID, nil
}

// OfListener returns the owner of the socket that accepts the connections to an address. OfConnection cannot replace it,
// because the kernel may report a connection as root's until the listener has accepted it.
func OfListener(address netip.AddrPort) (uid uint32, err error) {
	response, err := askKernel(newRequest(address, netip.AddrPort{}))
	if err != nil {
		return 0, err
	}
	if response.State != tcpListen {
		return 0, errNoSocket
	}
	return response.UID, nil
}

// newRequest returns the request for one socket. The kernel ignores States in such a request.
func newRequest(local, remote netip.AddrPort) diagRequest {
	request := diagRequest{Family: unix.AF_INET6, Protocol: unix.IPPROTO_TCP}
	request.Header = unix.NlMsghdr{Len: uint32(binary.Size(request)), Type: unix.SOCK_DIAG_BY_FAMILY, Flags: unix.NLM_F_REQUEST} //nolint:gosec // a small constant
	if local.Addr().Is4() {
		request.Family = unix.AF_INET
	}
	binary.BigEndian.PutUint16(request.ID.LocalPort[:], local.Port())
	binary.BigEndian.PutUint16(request.ID.RemotePort[:], remote.Port())
	copy(request.ID.Local[:], local.Addr().AsSlice())
	copy(request.ID.Remote[:], remote.Addr().AsSlice())
	request.ID.Cookie = [2]uint32{anyCookie, anyCookie}
	return request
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
		return response, errNoSocket
	}
	return response, nil
}
