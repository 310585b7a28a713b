package agentsim

import (
	"bytes"
	"context"
	"net"
	"net/netip"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/yacron2/yacron2/internal/timing"
)

const port = 7946

// network has the wires between the nodes. A cut wire holds data back, as TCP does until it gives up.
type network struct {
	latency time.Duration // one way

	mu        sync.Mutex
	listeners map[string]*listener
	cuts      map[[2]*node]int // faults in effect
	changed   chan struct{}    // closed when a cut ends
	delays    []*delay
}

// delay is added to the latency of all wires from a node, or to it.
type delay struct {
	from, to *node // one is nil
	by       time.Duration
	isQueue  bool // by is the capacity of a queue that a TCP upload keeps filling
}

// current returns the delay of data that is sent now. An upload backs off when its queue overflows, and then fills the
// queue again.
func (d *delay) current() time.Duration {
	const steps = 10 // one each second
	if !d.isQueue {
		return d.by
	}
	backOff := d.by * 3 / 10
	return d.by - backOff + backOff*time.Duration(1+time.Now().Unix()%steps)/steps
}

// slow adds delays.
func (n *network) slow(delays ...*delay) (heal func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.delays = append(n.delays, delays...)
	return func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.delays = slices.DeleteFunc(n.delays, func(d *delay) bool { return slices.Contains(delays, d) })
	}
}

// takes returns how long data that is sent now needs.
func (n *network) takes(from, to *node) time.Duration {
	n.mu.Lock()
	defer n.mu.Unlock()
	sum := n.latency
	for _, d := range n.delays {
		if d.from == from || d.to == to {
			sum += d.current()
		}
	}
	return sum
}

// cut cuts the wires between two groups of nodes.
func (n *network) cut(side, others []*node) (heal func()) {
	add := func(by int) {
		n.mu.Lock()
		defer n.mu.Unlock()
		for _, a := range side {
			for _, b := range others {
				n.cuts[[2]*node{a, b}] += by
				n.cuts[[2]*node{b, a}] += by
			}
		}
		close(n.changed)
		n.changed = make(chan struct{})
	}
	add(1)
	return func() { add(-1) }
}

// pass waits until a wire is whole, and reports whether that happened before done.
func (n *network) pass(from, to *node, done <-chan struct{}) bool {
	for {
		n.mu.Lock()
		whole, changed := n.cuts[[2]*node{from, to}] == 0, n.changed
		n.mu.Unlock()
		if whole {
			return true
		}
		select {
		case <-changed:
		case <-done:
			return false
		}
	}
}

type listener struct {
	*machine
	conns chan net.Conn
	open  context.Context
	close context.CancelFunc
}

// Bind implements agent.Machine.
func (m *machine) Bind(address string) (net.Listener, error) {
	l := &listener{machine: m, conns: make(chan net.Conn, 100)}
	l.open, l.close = context.WithCancel(m.alive)
	m.net.mu.Lock()
	defer m.net.mu.Unlock()
	if m.alive.Err() == nil {
		m.net.listeners[address] = l
	}
	return l, nil
}

func (l *listener) Addr() net.Addr { return net.TCPAddrFromAddrPort(l.address) }
func (l *listener) Close() error   { l.close(); return nil }

func (l *listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.open.Done():
		return nil, net.ErrClosed
	}
}

// Dial implements agent.Machine.
func (m *machine) Dial(ctx context.Context, _, address string) (net.Conn, error) {
	if address == webhook {
		m.awaitThaw()
		if err := ctx.Err(); err != nil {
			return nil, &net.OpError{Op: "dial", Net: "tcp", Err: err}
		}
		return m.receive(), nil
	}
	target := m.nodeAt(netip.MustParseAddrPort(address))
	roundTrip := m.net.takes(m.node, target) + m.net.takes(target, m.node)
	if timing.Sleep(ctx, roundTrip) != nil || !m.net.pass(m.node, target, ctx.Done()) {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: ctx.Err()}
	}
	m.net.mu.Lock()
	l := m.net.listeners[address]
	m.net.mu.Unlock()
	if l == nil || l.open.Err() != nil || m.alive.Err() != nil {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: syscall.ECONNREFUSED}
	}
	client, near := net.Pipe()
	server, far := net.Pipe()
	m.relay(near, far, l.node)
	l.relay(far, near, m.node)
	l.conns <- conn{server, l.address, m.address}
	return conn{client, m.address, l.address}, nil
}

// relay carries what a machine writes to another node, and then the end of the connection.
func (m *machine) relay(from, to net.Conn, target *node) {
	type packet struct {
		data []byte
		due  time.Time
	}
	wire := make(chan packet, 1000)
	stop := context.AfterFunc(m.alive, func() { from.Close() })
	go func() {
		defer stop()
		defer from.Close()
		defer close(wire)
		for buffer := make([]byte, 16<<10); ; {
			n, err := from.Read(buffer)
			if err != nil || m.alive.Err() != nil { // a crashed agent may write before from is closed
				return
			}
			wire <- packet{bytes.Clone(buffer[:n]), time.Now().Add(m.net.takes(m.node, target))}
		}
	}()
	go func() {
		defer to.Close()
		for p := range wire {
			if sleep(time.Until(p.due)); m.net.pass(m.node, target, m.over.Done()) {
				_, _ = to.Write(p.data) // fails if the other end is closed
			}
		}
		m.net.pass(m.node, target, m.over.Done())
	}()
}

type conn struct {
	net.Conn
	local, remote netip.AddrPort
}

func (c conn) LocalAddr() net.Addr  { return net.TCPAddrFromAddrPort(c.local) }
func (c conn) RemoteAddr() net.Addr { return net.TCPAddrFromAddrPort(c.remote) }

func sleep(d time.Duration) { time.Sleep(d) } //nolint:forbidigo // the clock of a bubble: this is how its time passes
