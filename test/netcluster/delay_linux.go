package netcluster

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/yacron2/yacron2/test/testutil"
)

// Delay holds back each packet to and from a host for d, until the test ends. Many kernels lack netem, so this
// process relays the frames between the host's port and the bridge.
func (n *Net) Delay(name string, d time.Duration) {
	n.tb.Helper()
	i := slices.Index(n.hosts, n.Host(name))
	links := fmt.Sprintf("link add relay%d type veth peer name late%[1]d\nlink set relay%[1]d up\n"+
		"link set late%[1]d master switch up\n", i)
	testutil.Must(n.tb, run(links, "ip", "-netns", n.bridgeNamespace(), "-batch", "-"))
	var relays sync.WaitGroup
	n.tb.Cleanup(relays.Wait)
	host, bridge := n.tap(fmt.Sprint("port", i)), n.tap(fmt.Sprint("relay", i))
	relays.Go(func() { relay(host, bridge, d) })
	relays.Go(func() { relay(bridge, host, d) })
	// The direct path ends last. Frames arrive twice until then, but a gap would look like a cut.
	testutil.Must(n.tb, run("", "ip", "-netns", n.bridgeNamespace(), "link", "set", fmt.Sprint("port", i), "nomaster"))
}

// tap returns a socket that reads and writes the frames of a link in the namespace of the bridge.
func (n *Net) tap(link string) (socket *os.File) {
	n.tb.Helper()
	open := func() error {
		device, err := net.InterfaceByName(link)
		if err != nil {
			return err
		}
		fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_RAW|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
		if err != nil {
			return err
		}
		socket = os.NewFile(uintptr(fd), link)
		n.tb.Cleanup(func() { socket.Close() })
		// The extra header keeps offloaded checksums and segments valid.
		return errors.Join(unix.SetsockoptInt(fd, unix.SOL_PACKET, unix.PACKET_VNET_HDR, 1),
			unix.SetsockoptInt(fd, unix.SOL_PACKET, unix.PACKET_IGNORE_OUTGOING, 1),
			unix.Bind(fd, &unix.SockaddrLinklayer{Ifindex: device.Index, Protocol: allProtocols}))
	}
	testutil.Must(n.tb, inNamespace(n.bridgeNamespace(), open))
	return socket
}

// allProtocols is ETH_P_ALL in network byte order.
var allProtocols = binary.NativeEndian.Uint16([]byte{0, unix.ETH_P_ALL})

// relay passes on each frame after d, in order, until from is closed.
func relay(from, to *os.File, d time.Duration) {
	type frame struct {
		data []byte
		due  time.Time
	}
	queue := make(chan frame, 4096)
	go func() {
		defer close(queue)
		for buffer := make([]byte, 1<<17); ; {
			size, err := from.Read(buffer)
			if err != nil {
				return
			}
			queue <- frame{slices.Clone(buffer[:size]), time.Now().Add(d)}
		}
	}()
	for f := range queue {
		<-time.After(time.Until(f.due))
		_, _ = to.Write(f.data) // a lost frame is sent again
	}
}
