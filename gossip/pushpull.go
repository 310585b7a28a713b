package gossip

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/hashicorp/go-msgpack/v2/codec"
)

// The limits of a push.
const (
	maxStateBytes = 256 << 10 // delegate state, as sent and as received
	maxPushNodes  = 4096      // members; memberlist allocates before it reads
	maxPushHeader = 1024      // bytes
)

// linkLabel begins the name under which a link passes its stream to memberlist. No instance ID begins so.
const linkLabel = "peer-"

// fetch runs a push/pull and returns the state that was read on its stream.
func (l *link) fetch() (state, error) {
	opened, err := l.session.begin(kindMemberlist)
	if err != nil {
		return state{}, err
	}
	defer opened.Close()
	stream, label := &memberStream{muxStream: opened, answer: true}, linkLabel+strconv.Itoa(l.number)
	l.m.transport.exchanges.Store(label, stream)
	// Join is memberlist's only way to start a push/pull. It requires an address, which the transport ignores.
	const address = "0.0.0.0:1"
	if _, err := l.m.members.Join([]string{label + "/" + address}); err != nil {
		_, cause, _ := strings.Cut(err.Error(), address+": ")
		return state{}, l.session.explain(cmp.Or(stream.err, errors.New(cmp.Or(strings.TrimSpace(cause), err.Error()))))
	}
	data, err := cutState(stream.kept.Bytes())
	if err != nil {
		return state{}, err
	}
	return decodeState(data)
}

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
	out := binary.BigEndian.AppendUint32(slices.Clip(state), uint32(len(state))) //nolint:gosec // far below 4 GiB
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
