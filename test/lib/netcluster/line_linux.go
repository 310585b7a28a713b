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

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// Line is the link of one host, with faults that affect the timing of packets in both directions. Many kernels lack
// netem, so this process relays the frames between the host's port and the bridge.
type Line struct {
	mu           sync.Mutex
	delay        time.Duration
	stalledUntil time.Time
	perByte      time.Duration
	queue        time.Duration // 0 without a limit
	overflowed   bool
}

// Delay holds back each packet for d.
func (l *Line) Delay(d time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.delay = d
}

// Stall holds back all packets until d from now, and then delivers them. It returns immediately.
func (l *Line) Stall(d time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.stalledUntil = time.Now().Add(d)
}

// Limit sets the speed in kbit/s. Packets that would wait for longer than queue are dropped.
func (l *Line) Limit(kilobits int, queue time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.perByte = 8 * time.Millisecond / time.Duration(kilobits)
	l.queue = queue
}

// Overflowed reports whether a packet was dropped because the queue was full.
func (l *Line) Overflowed() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.overflowed
}

// enqueue returns when a frame arrives, given the arrival of the previous frame in the same direction. ok is false if
// the frame is dropped.
func (l *Line) enqueue(size int, previous time.Time) (due time.Time, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	earliest := time.Now().Add(max(time.Until(l.stalledUntil), 0) + l.delay)
	wait := max(previous.Sub(earliest), 0)
	if l.queue > 0 && wait > l.queue {
		l.overflowed = true
		return time.Time{}, false
	}
	return earliest.Add(wait + time.Duration(size)*l.perByte), true
}

// Line passes the packets of a host through a new Line until the test ends. Call it at most once for each host.
func (n *Net) Line(name string) *Line {
	n.tb.Helper()
	i := slices.Index(n.hosts, n.Host(name))
	links := fmt.Sprintf("link add relay%d type veth peer name late%[1]d\nlink set relay%[1]d up\n"+
		"link set late%[1]d master switch up\n", i)
	testutil.Must(n.tb, run(links, "ip", "-netns", n.bridgeNamespace(), "-batch", "-"))
	// Without this setting, a frame can hold dozens of packets.
	testutil.Must(n.tb, run("", "ip", "-netns", n.Host(name).namespace, "link", "set", device, "gso_max_segs", "1"))
	l := new(Line)
	var relays sync.WaitGroup
	n.tb.Cleanup(relays.Wait)
	host, bridge := n.tap(fmt.Sprint("port", i)), n.tap(fmt.Sprint("relay", i))
	relays.Go(func() { l.relay(host, bridge) })
	relays.Go(func() { l.relay(bridge, host) })
	// The direct path ends last. Frames arrive twice until then, but a gap would look like a cut.
	testutil.Must(n.tb, run("", "ip", "-netns", n.bridgeNamespace(), "link", "set", fmt.Sprint("port", i), "nomaster"))
	return l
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

// relay passes on each frame when it is due, in order, until from is closed.
func (l *Line) relay(from, to *os.File) {
	type frame struct {
		data []byte
		due  time.Time
	}
	queue := make(chan frame, 4096)
	go func() {
		defer close(queue)
		var previous time.Time
		for buffer := make([]byte, 1<<17); ; {
			size, err := from.Read(buffer)
			if err != nil {
				return
			}
			if due, ok := l.enqueue(size, previous); ok {
				queue <- frame{slices.Clone(buffer[:size]), due}
				previous = due
			}
		}
	}()
	for f := range queue {
		<-time.After(time.Until(f.due))
		_, _ = to.Write(f.data) // a lost frame is sent again
	}
}
