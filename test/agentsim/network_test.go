package agentsim

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/test/lib/simnet"
)

const port = 7946

// network has the wires between the nodes.
type network struct {
	latency time.Duration // one way
	cuts    simnet.Cuts[*node]

	mu        sync.Mutex
	listeners map[string]*listener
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
	eachWire := func(change func(from, to *node)) {
		for _, a := range side {
			for _, b := range others {
				change(a, b)
				change(b, a)
			}
		}
	}
	eachWire(n.cuts.Cut)
	return func() { eachWire(n.cuts.Heal) }
}

type listener struct {
	*simnet.Listener
	on *machine
}

// Bind implements agent.Machine.
func (m *machine) Bind(address string) (net.Listener, error) {
	l := &listener{simnet.Listen(m.alive, m.address), m}
	m.net.mu.Lock()
	defer m.net.mu.Unlock()
	if m.alive.Err() == nil {
		m.net.listeners[address] = l
	}
	return l, nil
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
	if timing.Sleep(ctx, roundTrip) != nil || !m.net.cuts.Pass(m.node, target, ctx.Done()) {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: ctx.Err()}
	}
	m.net.mu.Lock()
	l := m.net.listeners[address]
	m.net.mu.Unlock()
	if l == nil || !l.IsOpen() || m.alive.Err() != nil {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: syscall.ECONNREFUSED}
	}
	m.dials.Add(1)
	return countedConn{l.Connect(m.endTowards(l.on.node), l.on.endTowards(m.node)), &m.bytesRead}, nil
}

// countedConn counts the bytes that are read from a connection.
type countedConn struct {
	net.Conn
	count *atomic.Int64
}

func (c countedConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.count.Add(int64(n))
	return n, err
}

// endTowards returns the machine's end of a connection with another node.
func (m *machine) endTowards(target *node) simnet.End {
	return simnet.End{
		Address: m.address,
		Alive:   m.alive,
		Latency: func() time.Duration { return m.net.takes(m.node, target) },
		Pass:    func() bool { return m.net.cuts.Pass(m.node, target, m.over.Done()) },
	}
}

func sleep(d time.Duration) { time.Sleep(d) } //nolint:forbidigo // the clock of a bubble: this is how its time passes
