package gossip

import (
	"bytes"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/memberlist"
)

// The limits on a message that arrives on a stream. memberlist allocates the sizes in a header before it reads the
// rest, and its own limits are far higher.
const (
	maxStateBytes  = 1536 << 10 // of the delegate state, which lists up to 1,024 members
	maxPushNodes   = 4096
	maxHeaderBytes = 1024
)

// smallStateBytes limits a state that lists up to MaxPeers peers, and the states on the session of a confined worker.
const smallStateBytes = 256 << 10

// tagLen is the length of the tag of a memberStream.
const tagLen = 32

// memberStream is a stream of a session, in the form in which the transport passes it to memberlist.
//
// memberlist does not tell its delegate where a payload came from, so any member could send a state in the name of
// another. Each stream therefore has a random tag, which it appends to the payload while memberlist reads it. The
// delegate passes the payload to transport.untag to find the stream, and with it the authenticated peer. Tags are
// never sent, so a peer cannot use the tag of a different stream.
type memberStream struct {
	*muxStream
	tag    string
	opener bool   // this node opened the stream, and reads the answer
	fetch  *fetch // takes the peer's state; nil unless a link opened the stream

	message io.Reader // what memberlist reads; nil until the header has been checked
	err     error     // why the header was rejected

	closed chan struct{}
	forget func() // unregisters the tag and closes closed, once
}

// newStream wraps a stream, and registers its tag until the stream is closed.
func (t *transport) newStream(stream *muxStream, opener bool, f *fetch) *memberStream {
	var random [tagLen / 2]byte
	rand.Read(random[:]) // never fails
	s := &memberStream{muxStream: stream, tag: hex.EncodeToString(random[:]), opener: opener, fetch: f, closed: make(chan struct{})}
	s.forget = sync.OnceFunc(func() {
		t.tagged.Delete(s.tag)
		close(s.closed)
	})
	t.tagged.Store(s.tag, s)
	return s
}

// untag splits what the delegate has received into the stream on which it arrived and the peer's payload. The stream
// is nil for a packet, and for a state that a peer has pushed on its own initiative.
func (t *transport) untag(received []byte) (*memberStream, []byte) {
	if end := len(received) - tagLen; end >= 0 {
		if s, ok := t.tagged.Load(string(received[end:])); ok {
			return s.(*memberStream), received[:end]
		}
	}
	return nil, received
}

// destination returns the node to which memberlist must send in order to use this stream.
func (s *memberStream) destination() *memberlist.Node {
	return &memberlist.Node{Name: s.tag, Addr: labelIP(s.session.instance), Port: labelPort}
}

// Read delivers the peer's message, provided that its header is valid.
func (s *memberStream) Read(b []byte) (int, error) {
	if s.message == nil && s.err == nil {
		s.message, s.err = s.openMessage()
	}
	if s.err != nil {
		return 0, s.err
	}
	return s.message.Read(b)
}

// Close closes the stream and unregisters its tag.
func (s *memberStream) Close() error {
	defer s.forget()
	return s.muxStream.Close()
}

// openMessage checks the type of the peer's message, and returns a reader of the whole message.
func (s *memberStream) openMessage() (io.Reader, error) {
	kind := make([]byte, 1)
	if _, err := io.ReadFull(s.muxStream, kind); err != nil {
		return nil, err
	}
	switch kind[0] {
	case msgPushPull, msgUser:
		return s.openPayload(kind[0])
	case msgPing:
		if s.opener {
			return nil, errors.New("the peer answered with a ping")
		}
	case msgAck, msgError:
		if !s.opener {
			return nil, errors.New("the peer began a stream with a response instead of a request")
		}
	default:
		return nil, fmt.Errorf("the peer sent a message of type %d on a stream", kind[0])
	}
	return io.MultiReader(bytes.NewReader(kind), s.muxStream), nil
}

// openPayload returns a reader of a message that ends with a payload for the delegate, followed by the tag.
//
// The header of a push does not give its total length, but a peer closes the stream after it has answered a push/pull,
// so the tag follows the last byte. The push that begins a push/pull stays untagged, so the delegate ignores its state.
func (s *memberStream) openPayload(kind byte) (io.Reader, error) {
	header, err := readStreamHeader(s.muxStream)
	if err != nil {
		return nil, err
	}
	body, tag := io.Reader(s.muxStream), s.tag
	if kind == msgUser {
		body = io.LimitReader(body, int64(header.UserMsgLen))
	} else if !s.opener {
		tag = ""
	}
	header.UserStateLen += len(tag)
	header.UserMsgLen += len(tag)

	start := bytes.NewBuffer([]byte{kind})
	if err := codec.NewEncoder(start, msgpack).Encode(header); err != nil {
		return nil, err
	}
	return io.MultiReader(start, body, strings.NewReader(tag)), nil
}

// streamHeader combines memberlist's headers of a push and of a user message. memberlist ignores the fields that do
// not belong to the type of the message.
type streamHeader struct {
	Nodes        int
	UserStateLen int
	Join         bool

	UserMsgLen int
}

// readStreamHeader decodes a header, and rejects sizes above the limits.
func readStreamHeader(r io.Reader) (h streamHeader, err error) {
	if err := codec.NewDecoder(io.LimitReader(r, maxHeaderBytes), msgpack).Decode(&h); err != nil {
		return h, fmt.Errorf("malformed message header: %w", err)
	}
	switch {
	case h.Nodes < 0 || h.Nodes > maxPushNodes:
		return h, fmt.Errorf("the peer sent a list of %d members: at most %d are allowed", h.Nodes, maxPushNodes)
	case h.UserStateLen < 0 || h.UserStateLen > maxStateBytes:
		return h, fmt.Errorf("a state of %d bytes: at most %d are allowed", h.UserStateLen, maxStateBytes)
	case h.UserMsgLen < 0 || h.UserMsgLen > maxStateBytes:
		return h, fmt.Errorf("a message of %d bytes: at most %d are allowed", h.UserMsgLen, maxStateBytes)
	}
	return h, nil
}

// borrowedStream is a memberStream that memberlist uses for sending, while its owner remains responsible for closing it.
type borrowedStream struct{ *memberStream }

// Close closes only the sending side, so that the answer can still be read.
func (s borrowedStream) Close() error { return s.Stream.Close() }
