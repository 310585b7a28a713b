package realstore

import (
	"bytes"
	"encoding/binary"
	"sync/atomic"
)

// preface is the HTTP/2 client connection preface.
const preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"

const (
	frameHeader = 9 // bytes
	dataFrame   = 0 // type
)

// frameCounter counts the non-empty DATA frames from the client of an HTTP/2 connection. gRPC sends
// one per small message. It counts nothing for other protocols.
type frameCounter struct {
	count *atomic.Uint64

	started bool   // the preface was read
	foreign bool   // the connection is not HTTP/2
	head    []byte // partial preface or frame header
	skip    int    // remaining payload bytes of the current frame
}

// feed processes the next bytes of the stream.
func (c *frameCounter) feed(data []byte) {
	for len(data) > 0 && !c.foreign {
		if n := min(c.skip, len(data)); n > 0 {
			c.skip -= n
			data = data[n:]
			continue
		}
		want := frameHeader
		if !c.started {
			want = len(preface)
		}
		n := min(want-len(c.head), len(data))
		c.head, data = append(c.head, data[:n]...), data[n:]
		if len(c.head) < want {
			return
		}
		c.take()
	}
}

// take processes a complete preface or frame header.
func (c *frameCounter) take() {
	if !c.started {
		c.started, c.foreign = true, !bytes.Equal(c.head, []byte(preface))
	} else {
		length := binary.BigEndian.Uint32(append([]byte{0}, c.head[:3]...))
		c.skip = int(length)
		if c.head[3] == dataFrame && length > 0 {
			c.count.Add(1)
		}
	}
	c.head = c.head[:0]
}
