package gossip

import (
	"bytes"
	"errors"
	"net"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"
)

// transport carries memberlist's packets and streams over the sessions. It routes by
// the name in an address: an instance id, or the label of a configured peer. It never
// dials; sessions are opened by the links alone.
type transport struct {
	self     string
	registry *registry
	count    func(name ...string)

	exchanges sync.Map // link label → the *memberStream that the link has opened for a push/pull

	probes  *probes
	packets chan *memberlist.Packet
	streams chan net.Conn
	done    chan struct{}
	once    sync.Once
}

var _ memberlist.NodeAwareTransport = (*transport)(nil)

func newTransport(self string, r *registry, count func(name ...string)) *transport {
	return &transport{
		self: self, registry: r, count: count,
		probes:  newProbes(len(r.table.rows)),
		packets: make(chan *memberlist.Packet, 512),
		streams: make(chan net.Conn),
		done:    make(chan struct{}),
	}
}

// errNoRoute returns an error type that memberlist attributes to the peer. With other types it would never
// mark the member as failed.
func errNoRoute(why string) error {
	return &net.OpError{Op: "write", Net: "tcp", Err: errors.New(why)}
}

// FinalAdvertiseAddr returns the label of this node.
func (t *transport) FinalAdvertiseAddr(string, int) (net.IP, int, error) {
	return labelIP(t.self), labelPort, nil
}

// WriteTo always fails: routing needs a node name.
func (t *transport) WriteTo([]byte, string) (time.Time, error) {
	return time.Time{}, errNoRoute("address has no instance ID")
}

// WriteToAddress queues the packet on a session to the named instance. Packets may get
// lost: a full queue drops them.
func (t *transport) WriteToAddress(b []byte, a memberlist.Address) (time.Time, error) {
	if len(b) > maxPacket {
		return time.Time{}, errors.New("the packet is too long")
	}
	// Tracked even if it cannot be sent: memberlist still waits for an answer.
	if !t.probes.outgoing(b, time.Now()) {
		return time.Time{}, errStopped // memberlist does not attribute this error to the peer
	}
	s := t.registry.route(a.Name)
	if s == nil {
		return time.Time{}, errNoRoute("no session to this instance")
	}
	if !s.send(bytes.Clone(b)) { // memberlist may use its buffer again
		t.count("packet", "dropped")
	}
	return time.Now(), nil
}

// PacketCh delivers the packets of all sessions.
func (t *transport) PacketCh() <-chan *memberlist.Packet { return t.packets }

// deliver passes a packet of a session to memberlist, or drops it.
func (t *transport) deliver(instance string, packet []byte) {
	if m := messages(packet); m == nil || !t.probes.incoming(m) {
		return
	}
	select {
	case t.packets <- &memberlist.Packet{Buf: packet, From: labelAddr(instance), Timestamp: time.Now()}:
	default:
	}
}

// DialTimeout always fails, like WriteTo.
func (t *transport) DialTimeout(string, time.Duration) (net.Conn, error) {
	return nil, errNoRoute("address has no instance ID")
}

// DialAddressTimeout opens a stream to an instance. For the label of a link, it returns the stream that
// the link has opened.
func (t *transport) DialAddressTimeout(a memberlist.Address, _ time.Duration) (net.Conn, error) {
	if stream, ok := t.exchanges.LoadAndDelete(a.Name); ok {
		return stream.(*memberStream), nil
	}
	s := t.registry.route(a.Name)
	if s == nil {
		return nil, errNoRoute("no session to this instance")
	}
	stream, err := s.open(kindMemberlist)
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: err}
	}
	return &memberStream{muxStream: stream, answer: true}, nil
}

// StreamCh delivers the streams that peers open.
func (t *transport) StreamCh() <-chan net.Conn { return t.streams }

// deliverStream passes a stream of a peer to memberlist, which closes it.
func (t *transport) deliverStream(stream *muxStream) {
	select {
	case t.streams <- &memberStream{muxStream: stream}:
	case <-t.done:
		stream.Close()
	}
}

// Shutdown ends the delivery of streams. The sessions are not memberlist's to close.
func (t *transport) Shutdown() error {
	t.once.Do(func() { close(t.done) })
	return nil
}
