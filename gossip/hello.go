package gossip

import (
	"crypto/rand"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/yacron2/yacron2/internal/version"
)

// The protocol versions that this build speaks. protocolMin is the protocolMax of the previous release.
const (
	protocolMin = 4
	protocolMax = 5
)

// errTooOld refuses a peer that is older than the previous release.
//
// For the store, a refusal is the same as a broken connection. The refused peer still counts toward the size of the
// cluster, so any two majorities overlap, even if nodes of the previous release connect to both sides.
var errTooOld = errors.New("it runs a version before " + version.Oldest + ": " + version.UpgradeStep)

// maxHello bounds the hello of a peer in bytes.
const maxHello = 4096

// instanceLen is the length of an instance ID in hex digits.
const instanceLen = 32

// NewInstanceID returns a random instance ID: 32 lower-case hex digits.
func NewInstanceID() string {
	var b [instanceLen / 2]byte
	rand.Read(b[:]) // never fails
	return hex.EncodeToString(b[:])
}

func validInstance(s string) bool {
	return len(s) == instanceLen && strings.Trim(s, "0123456789abcdef") == ""
}

// hello is the first message in each direction. The version range is inclusive; unknown fields are
// ignored.
type hello struct {
	ProtocolMin int    `json:"protocol_min"`
	ProtocolMax int    `json:"protocol_max"`
	Instance    string `json:"instance_id"`
	// TimedOut is set if the sender's previous session has timed out. A confined worker and a voter share one session,
	// so the other end may have seen only that the session was closed.
	TimedOut bool `json:"timed_out,omitempty"`
}

// hello returns this node's hello.
func (m *Manager) hello() hello {
	return hello{ProtocolMin: protocolMin, ProtocolMax: protocolMax, Instance: m.cfg.InstanceID}
}

// hello returns this node's hello for a session of the link.
func (l *link) hello() hello {
	h := l.m.hello()
	h.TimedOut = l.duplex() && l.outages.timedOut()
	return h
}

// writeHello sends h as a 16-bit big-endian length and its JSON.
func writeHello(w io.Writer, h hello) error {
	body, err := json.Marshal(h)
	if err != nil {
		return err
	}
	_, err = w.Write(appendFrame[uint16](nil, body))
	return err
}

// readHello reads the hello of the other end and nothing beyond it.
func readHello(r io.Reader) (hello, error) {
	body, err := readFrame[uint16](r, "hello", maxHello)
	if err != nil {
		return hello{}, err
	}
	var h hello
	if err := json.Unmarshal(body, &h); err != nil {
		return hello{}, fmt.Errorf("hello: %w", err)
	}
	if !validInstance(h.Instance) {
		return hello{}, errors.New("hello: no valid instance id")
	}
	if h.ProtocolMin < 1 || h.ProtocolMax < h.ProtocolMin {
		return hello{}, fmt.Errorf("hello: invalid protocol version range %d to %d", h.ProtocolMin, h.ProtocolMax)
	}
	return h, nil
}

// checkProtocol returns an error unless this node can work with the sender of the hello.
func (h hello) checkProtocol() error {
	switch {
	case h.ProtocolMax < protocolMin:
		return errTooOld
	case h.ProtocolMin > protocolMax:
		return fmt.Errorf("no common protocol version: this node supports %d to %d, the peer %d to %d",
			protocolMin, protocolMax, h.ProtocolMin, h.ProtocolMax)
	}
	return nil
}

// exchangeHellos returns the hello of the other end. The accepting end writes first: if the
// dialling end did, the alert that rejects its certificate could be lost.
func exchangeHellos(conn io.ReadWriter, ours hello, outgoing bool) (hello, error) {
	if !outgoing {
		if err := writeHello(conn, ours); err != nil {
			return hello{}, fmt.Errorf("hello: %w", err)
		}
	}
	theirs, err := readHello(conn)
	if err != nil {
		return hello{}, fmt.Errorf("read hello: %w", err)
	}
	if outgoing {
		if err := writeHello(conn, ours); err != nil {
			return hello{}, fmt.Errorf("hello: %w", err)
		}
	}
	return theirs, theirs.checkProtocol()
}

// appendFrame appends body after its length, a big-endian N. The length must fit into an N.
func appendFrame[N uint16 | uint32](b, body []byte) []byte {
	b, _ = binary.Append(b, binary.BigEndian, N(len(body))) // cannot fail for integers
	return append(b, body...)
}

// readFrame reads one frame of 1 to limit bytes and nothing beyond it. what names it in errors.
func readFrame[N uint16 | uint32](r io.Reader, what string, limit N) ([]byte, error) {
	var n N
	if err := binary.Read(r, binary.BigEndian, &n); err != nil {
		return nil, err
	}
	if n == 0 || n > limit {
		return nil, fmt.Errorf("%s of %d bytes: at most %d are allowed", what, n, limit)
	}
	body := make([]byte, n)
	_, err := io.ReadFull(r, body)
	return body, err
}
