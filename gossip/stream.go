package gossip

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/yamux"
)

// The bounds of one stream.
const (
	maxStreamBytes = 512 << 10 // read from a stream, all in all
	maxStateBytes  = 256 << 10 // delegate state, as sent and as received
	maxPushNodes   = 4096      // members in one push; memberlist allocates before it reads
	maxPushHeader  = 1024      // bytes of the header of a push
)

var errStreamTooLong = errors.New("the peer exceeded the stream size limit")

// muxStream is a stream of a session with a budget of bytes to be read.
type muxStream struct {
	*yamux.Stream
	calls   *calls // of its session
	budget  int64
	release func() // called by each Close
}

// Read reads within the budget.
func (s *muxStream) Read(b []byte) (int, error) {
	if s.budget <= 0 {
		return 0, errStreamTooLong
	}
	if int64(len(b)) > s.budget {
		b = b[:s.budget]
	}
	if !s.calls.enter() {
		return 0, io.EOF
	}
	defer s.calls.leave()
	n, err := s.Stream.Read(b)
	s.budget -= int64(n)
	return n, err
}

// Write writes unless the session is over.
func (s *muxStream) Write(b []byte) (int, error) {
	if s.calls.ended() {
		return 0, yamux.ErrStreamClosed
	}
	return s.Stream.Write(b)
}

// Close closes this end and releases the stream's slot.
func (s *muxStream) Close() error {
	err := s.Stream.Close()
	s.calls.remove(s)
	s.release()
	return err
}

// The message types of memberlist that may open a stream or answer on one. All others
// (compressed and encrypted messages, user messages, labels) are not used here, and
// some of them make memberlist allocate what a peer asks for.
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

// memberStream validates the header of a stream before memberlist reads it, and records the bytes read.
type memberStream struct {
	*muxStream
	answer bool // this node opened it and reads the answer

	r    io.Reader    // nil before the check
	err  error        // of the check
	kept bytes.Buffer // everything read, if answer is set
}

// Read delivers the stream after its beginning has passed the check.
func (s *memberStream) Read(b []byte) (int, error) {
	if s.r == nil {
		var header bytes.Buffer
		s.err = s.check(io.TeeReader(s.muxStream, &header))
		s.r = io.MultiReader(&header, s.muxStream)
		if s.answer {
			s.r = io.TeeReader(s.r, &s.kept)
		}
	}
	if s.err != nil {
		return 0, s.err
	}
	return s.r.Read(b)
}

// check reads the message type and, of a push, the header with its sizes.
func (s *memberStream) check(r io.Reader) error {
	var kind [1]byte
	if _, err := io.ReadFull(r, kind[:]); err != nil {
		return err
	}
	switch kind[0] {
	case msgPushPull:
		return checkPushHeader(io.LimitReader(r, maxPushHeader))
	case msgPing:
		if s.answer {
			return errors.New("the peer answered with a ping")
		}
		return nil
	case msgAck, msgError:
		if !s.answer {
			return errors.New("the peer opened a stream with an answer")
		}
		return nil
	default:
		return fmt.Errorf("the peer sent a message of type %d on a stream", kind[0])
	}
}

// checkPushHeader decodes the header of a push as memberlist will, and refuses sizes
// above the limits.
func checkPushHeader(r io.Reader) error {
	var header struct {
		Nodes        int
		UserStateLen int
		Join         bool
	}
	if err := codec.NewDecoder(r, &codec.MsgpackHandle{}).Decode(&header); err != nil {
		return fmt.Errorf("malformed push header: %w", err)
	}
	if header.Nodes < 0 || header.Nodes > maxPushNodes {
		return fmt.Errorf("a push of %d members: at most %d are allowed", header.Nodes, maxPushNodes)
	}
	if header.UserStateLen < 0 || header.UserStateLen > maxStateBytes+trailerLen {
		return fmt.Errorf("a state of %d bytes: at most %d are allowed", header.UserStateLen, maxStateBytes)
	}
	return nil
}

// The delegate state follows memberlist's variable-length part of a push. It ends in a trailer, its length
// (32 bits) and a marker, so that it can be found from the end of the stream.
const (
	trailerLen  = 8
	trailerMark = "Y2s1"
)

// appendTrailer returns state with its trailer.
func appendTrailer(state []byte) []byte {
	out := make([]byte, 0, len(state)+trailerLen)
	out = append(out, state...)
	out = binary.BigEndian.AppendUint32(out, uint32(len(state))) //nolint:gosec // far below 4 GiB
	return append(out, trailerMark...)
}

// cutState returns the delegate state at the end of a stream's bytes.
func cutState(stream []byte) ([]byte, error) {
	if len(stream) < trailerLen || string(stream[len(stream)-4:]) != trailerMark {
		return nil, errors.New("the response has no state")
	}
	body := stream[:len(stream)-trailerLen]
	n := binary.BigEndian.Uint32(stream[len(body):])
	if n > maxStateBytes || int(n) > len(body) {
		return nil, fmt.Errorf("the response declares a state of %d bytes", n)
	}
	return body[len(body)-int(n):], nil
}

// messages returns the messages of a packet, which may be a compound of several: a count,
// their lengths (16 bits), and they. It returns nil if the packet is malformed or has a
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
