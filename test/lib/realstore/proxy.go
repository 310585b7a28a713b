package realstore

import (
	"net"
	"net/url"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// Proxy forwards TCP connections to a store, counts the traffic and injects network faults.
type Proxy struct {
	scheme, target string
	listener       net.Listener
	wg             sync.WaitGroup

	bytesUp, bytesDown, messages, connections atomic.Uint64
	delay, perByte                            atomic.Int64 // durations, for each direction

	mu     sync.Mutex // guards what follows
	closed bool
	cut    bool
	up     gate // to the store
	down   gate // from it
	links  map[*link]bool
}

// Traffic is what has passed a proxy so far.
type Traffic struct {
	Connections uint64
	// Messages is the gRPC messages that clients have sent, if their connections are not
	// encrypted.
	Messages           uint64
	BytesUp, BytesDown uint64 // TCP payload, including TLS overhead
}

// Sub returns what has passed since an earlier moment.
func (t Traffic) Sub(before Traffic) Traffic {
	return Traffic{
		Connections: t.Connections - before.Connections, Messages: t.Messages - before.Messages,
		BytesUp: t.BytesUp - before.BytesUp, BytesDown: t.BytesDown - before.BytesDown,
	}
}

// gate is a channel that is closed while bytes may pass.
type gate chan struct{}

func openGate() gate {
	g := make(gate)
	close(g)
	return g
}

// link is a client connection and its connection to the store.
type link struct {
	client, store net.Conn
	ended         chan struct{} // closed by end
	once          sync.Once
	stranded      atomic.Bool // set by Strand
}

// end closes both connections, with a TCP reset if reset is set.
func (l *link) end(reset bool) {
	l.once.Do(func() {
		close(l.ended)
		for _, c := range []net.Conn{l.client, l.store} {
			if t, ok := c.(*net.TCPConn); ok && reset {
				_ = t.SetLinger(0) // if it fails, the peer sees an orderly end
			}
			c.Close()
		}
	})
}

// NewProxy puts a proxy in front of the store at a URL. It ends with the test.
func NewProxy(tb testing.TB, store string) *Proxy {
	tb.Helper()
	u, err := url.Parse(store)
	testutil.Must(tb, err)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	testutil.Must(tb, err)
	p := &Proxy{scheme: u.Scheme, target: u.Host, listener: l, up: openGate(), down: openGate(), links: map[*link]bool{}}
	p.wg.Go(p.accept)
	tb.Cleanup(p.close)
	return p
}

// URL returns the address at which clients reach the store through the proxy.
func (p *Proxy) URL() string { return p.scheme + "://" + p.listener.Addr().String() }

// Traffic returns what has passed so far.
func (p *Proxy) Traffic() Traffic {
	return Traffic{Connections: p.connections.Load(), Messages: p.messages.Load(),
		BytesUp: p.bytesUp.Load(), BytesDown: p.bytesDown.Load()}
}

// Cut resets all connections and every new one.
func (p *Proxy) Cut() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.cut = true
	p.reset()
}

// Reset resets all connections; new ones pass.
func (p *Proxy) Reset() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.reset()
}

func (p *Proxy) reset() {
	for l := range p.links {
		l.end(true)
	}
}

// Block holds all data in both directions until Heal. Existing and new connections stay open.
func (p *Proxy) Block() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.up, p.down = shut(p.up), shut(p.down)
}

// Strand permanently blocks existing connections without closing them. New ones work.
func (p *Proxy) Strand() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for l := range p.links {
		l.stranded.Store(true)
	}
}

// BlockAnswers forwards requests and holds the responses.
func (p *Proxy) BlockAnswers() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.down = shut(p.down)
}

// Slow adds a round trip time, and limits each direction of each connection to a rate. 0 ends either.
func (p *Proxy) Slow(roundTrip time.Duration, bytesPerSecond int64) {
	p.delay.Store(int64(roundTrip / 2))
	if p.perByte.Store(0); bytesPerSecond > 0 {
		p.perByte.Store(int64(time.Second) / bytesPerSecond)
	}
}

// Heal ends Cut, Block and BlockAnswers.
func (p *Proxy) Heal() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.cut = false
	open(p.up)
	open(p.down)
}

// shut returns a gate that blocks.
func shut(g gate) gate {
	select {
	case <-g:
		return make(gate)
	default:
		return g
	}
}

func open(g gate) {
	select {
	case <-g:
	default:
		close(g)
	}
}

// accept runs until the listener is closed.
func (p *Proxy) accept() {
	for {
		client, err := p.listener.Accept()
		if err != nil {
			return
		}
		p.wg.Go(func() { p.serve(client) })
	}
}

func (p *Proxy) serve(client net.Conn) {
	p.connections.Add(1)
	store, err := net.Dial("tcp", p.target)
	if err != nil {
		// Imitate a store that is down.
		store = client
	}
	l := &link{client: client, store: store, ended: make(chan struct{})}
	if err != nil || !p.add(l) {
		l.end(true)
		return
	}
	defer p.remove(l)
	frames := &frameCounter{count: &p.messages}
	var wg sync.WaitGroup
	wg.Go(func() { p.pass(l, client, store, &p.bytesUp, frames.feed) })
	wg.Go(func() { p.pass(l, store, client, &p.bytesDown, func([]byte) {}) })
	wg.Wait()
}

// add registers a link. It returns false if the proxy is cut or closed.
func (p *Proxy) add(l *link) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed || p.cut {
		return false
	}
	p.links[l] = true
	return true
}

func (p *Proxy) remove(l *link) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.links, l)
}

// pass copies one direction of a link. When it ends, both are closed: no store protocol uses
// half-closed connections.
func (p *Proxy) pass(l *link, from, to net.Conn, count *atomic.Uint64, observe func([]byte)) {
	defer l.end(false)
	for c := range p.receive(l, from) {
		select {
		case <-time.After(time.Until(c.due)):
		case <-l.ended:
			return
		}
		if !p.await(l, to == l.store) {
			return
		}
		count.Add(uint64(len(c.data)))
		observe(c.data)
		if _, err := to.Write(c.data); err != nil {
			return
		}
	}
}

// chunk is data with the time at which it may be forwarded.
type chunk struct {
	data []byte
	due  time.Time
}

// receive reads ahead of the forwarding, so that the delays of chunks do not add up.
func (p *Proxy) receive(l *link, from net.Conn) <-chan chunk {
	chunks := make(chan chunk, 256)
	p.wg.Go(func() {
		defer close(chunks)
		var sent time.Time
		for buf := make([]byte, 64<<10); ; {
			n, err := from.Read(buf)
			if n > 0 {
				sent = time.Now().Add(max(0, time.Until(sent)) + time.Duration(int64(n)*p.perByte.Load()))
				select {
				case chunks <- chunk{slices.Clone(buf[:n]), sent.Add(time.Duration(p.delay.Load()))}:
				case <-l.ended:
					return
				}
			}
			if err != nil {
				return
			}
		}
	})
	return chunks
}

// await waits until data may be forwarded. It returns false if the link was closed.
func (p *Proxy) await(l *link, up bool) bool {
	p.mu.Lock()
	g := p.down
	if up {
		g = p.up
	}
	p.mu.Unlock()
	if l.stranded.Load() {
		g = nil
	}
	select {
	case <-g:
		return true
	case <-l.ended:
		return false
	}
}

func (p *Proxy) close() {
	p.listener.Close()
	p.mu.Lock()
	p.closed = true
	p.reset()
	p.mu.Unlock()
	p.wg.Wait()
}
