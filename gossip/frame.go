package gossip

import (
	"encoding/binary"
	"fmt"
	"io"
)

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
