package gossip

import (
	"bytes"
	"encoding/binary"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/memberlist"
)

// transport carries memberlist's packets and streams over the sessions. It routes by the node name in an address, which
// is an instance ID or the tag of an open stream. It never opens a connection itself, because the links do that.
type transport struct {
	self     string
	registry *registry
	count    func(name ...string)

	tagged sync.Map // tag → open *memberStream

	packets  chan *memberlist.Packet
	streams  chan net.Conn
	done     chan struct{}
	lastPing atomic.Uint32 // the sequence number of memberlist's newest ping
}

var _ memberlist.NodeAwareTransport = (*transport)(nil)

func newTransport(self string, r *registry, count func(name ...string)) *transport {
	return &transport{
		self: self, registry: r, count: count,
		packets: make(chan *memberlist.Packet), streams: make(chan net.Conn), done: make(chan struct{}),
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
	// Noted even if it cannot be sent: memberlist still waits for an answer.
	for _, m := range messages(b) {
		var ping sequenced
		if m[0] == msgPing && codec.NewDecoderBytes(m[1:], msgpack).Decode(&ping) == nil {
			t.lastPing.Store(ping.SeqNo)
		}
	}
	select {
	case <-t.done:
		return time.Time{}, errStopped // memberlist does not attribute this error to the peer
	default:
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

// deliver passes a packet of a session to memberlist, unless it is malformed.
func (t *transport) deliver(instance string, packet []byte) {
	if messages(packet) == nil {
		return
	}
	select {
	case t.packets <- &memberlist.Packet{Buf: packet, From: labelAddr(instance), Timestamp: time.Now()}:
	case <-t.done:
	}
}

// DialTimeout always fails, like WriteTo.
func (t *transport) DialTimeout(string, time.Duration) (net.Conn, error) {
	return nil, errNoRoute("address has no instance ID")
}

// DialAddressTimeout opens a stream to an instance, or returns the open stream whose tag is the name in the address.
func (t *transport) DialAddressTimeout(a memberlist.Address, _ time.Duration) (net.Conn, error) {
	if stream, ok := t.tagged.Load(a.Name); ok {
		return borrowedStream{stream.(*memberStream)}, nil
	}
	s := t.registry.route(a.Name)
	if s == nil {
		return nil, errNoRoute("no session to this instance")
	}
	stream, err := s.begin(kindMemberlist)
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: err}
	}
	return t.newStream(stream, true, nil), nil
}

// StreamCh delivers the streams from which memberlist has to read a message.
func (t *transport) StreamCh() <-chan net.Conn { return t.streams }

// deliverStream passes a stream to memberlist, which handles one message from it and then closes it.
func (t *transport) deliverStream(stream *memberStream) {
	select {
	case t.streams <- stream:
	case <-t.done:
		stream.Close()
	}
}

// msgpack is the encoding of memberlist's messages.
var msgpack = new(codec.MsgpackHandle)

// sequenced holds the sequence number that matches an ack to its ping.
type sequenced struct{ SeqNo uint32 }

// recentPings is more than the pings that memberlist normally waits for at a time: its own probe, and those
// that it forwards for other members.
const recentPings = 32

// Shutdown refuses further packets. memberlist calls it once, while it still reads packets.
//
// memberlist neither cancels nor awaits a probe that is in progress, so the goroutine of the probe would outlive
// Manager.Stop by seconds. An acknowledgement is the only way to end a probe early, so Shutdown acknowledges the recent
// pings locally. Nothing is sent to the peers.
func (t *transport) Shutdown() error {
	close(t.done)
	last := t.lastPing.Load()
	for i := range uint32(recentPings) {
		ack := bytes.NewBuffer([]byte{msgAck})
		if err := codec.NewEncoder(ack, msgpack).Encode(sequenced{last - i}); err != nil {
			return err
		}
		t.packets <- &memberlist.Packet{Buf: ack.Bytes(), From: labelAddr(t.self), Timestamp: time.Now()}
	}
	return nil
}

// The message types of memberlist that this package uses. The others (compressed and encrypted messages,
// labels) are refused, because some of them make memberlist allocate what a peer asks for.
const (
	msgPing         = 0
	msgIndirectPing = 1
	msgAck          = 2
	msgSuspect      = 3
	msgAlive        = 4
	msgDead         = 5
	msgPushPull     = 6
	msgCompound     = 7
	msgUser         = 8
	msgNack         = 11
	msgChecksum     = 12
	msgError        = 13
)

// messages returns the messages of a packet, which may be a compound of several: a count,
// their lengths (16 bits), and their bytes. It returns nil if the packet is malformed or has a
// message of a type that this package does not use.
func messages(b []byte) [][]byte {
	if len(b) >= 5 && b[0] == msgChecksum {
		b = b[5:]
	}
	if len(b) == 0 {
		return nil
	}
	list := [][]byte{b}
	if b[0] == msgCompound {
		if len(b) < 2 || len(b) < 2+2*int(b[1]) {
			return nil
		}
		lengths, rest := b[2:], b[2+2*int(b[1]):]
		list = make([][]byte, b[1])
		for i := range list {
			size := int(binary.BigEndian.Uint16(lengths[2*i:]))
			if size == 0 || size > len(rest) {
				return nil
			}
			list[i], rest = rest[:size], rest[size:]
		}
	}
	for _, m := range list {
		switch m[0] {
		case msgPing, msgIndirectPing, msgAck, msgSuspect, msgAlive, msgDead, msgUser, msgNack:
		default:
			return nil
		}
	}
	return list
}
