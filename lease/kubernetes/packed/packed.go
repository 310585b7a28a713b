// Package packed encodes the states of all jobs as the text of one Kubernetes annotation, and decides which
// writes fit within the size limit. Start with [Table], the decoded content of the annotation.
package packed

import (
	"bytes"
	"compress/zlib"
	"encoding/ascii85"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/store"
)

const (
	// format is the prefix of the text. The rest is a zlib stream in ASCII85, which contains the header, the sorted
	// keys and then their values. Each key omits the prefix that it shares with the previous key.
	format = "1:"
	// maxPlain and maxKeys limit the memory that Unpack allocates.
	maxPlain = 32 << 20
	maxKeys  = 100_000
)

// ErrFormat means that a later version wrote the text, which therefore must not be replaced.
var ErrFormat = errors.New("it was written by a later version")

// Header is stored with the values. This package does not interpret it.
type Header struct {
	Nonce        uint64 // differs from write to write
	Fence, Floor int64  // Unix seconds
}

// Table is the content of the annotation.
type Table struct {
	Header
	Values map[string][]byte // never contains an empty value
}

// Pack encodes a table as text. It returns false if Unpack would reject the text as too large.
func (t Table) Pack() (string, bool) {
	keys := slices.Sorted(maps.Keys(t.Values))
	plain, _ := binary.Append(nil, binary.BigEndian, t.Header) // fails only for types without a fixed size
	plain = binary.AppendUvarint(plain, uint64(len(keys)))
	last, longest := "", 0
	for _, key := range keys {
		longest = max(longest, len(key))
		shared := 0
		for shared < min(len(key), len(last)) && key[shared] == last[shared] {
			shared++
		}
		plain = appendField(binary.AppendUvarint(plain, uint64(shared)), key[shared:])
		last = key
	}
	names := len(plain)
	for _, key := range keys {
		plain = appendField(plain, t.Values[key])
	}
	text := bytes.NewBufferString(format)
	encoder := ascii85.NewEncoder(text)
	w := zlib.NewWriter(encoder)
	// Writing to memory cannot fail. Flush gives keys and values their own Huffman codes.
	_, _ = w.Write(plain[:names])
	_ = w.Flush()
	_, _ = w.Write(plain[names:])
	_, _ = w.Close(), encoder.Close()
	return text.String(), len(plain) <= maxPlain && len(keys) <= maxKeys && longest <= store.MaxKey
}

func appendField[T string | []byte](b []byte, field T) []byte {
	return append(binary.AppendUvarint(b, uint64(len(field))), field...)
}

// Unpack is the inverse of Pack. An empty text is an empty table. Any error but ErrFormat means that the text
// is damaged.
func Unpack(text string) (t Table, err error) {
	body := strings.TrimPrefix(text, format)
	switch {
	case text == "":
		return Table{}, nil
	case hasLaterFormat(text):
		return Table{}, ErrFormat
	}
	var plain []byte
	r, err := zlib.NewReader(ascii85.NewDecoder(strings.NewReader(body)))
	if err == nil {
		plain, err = io.ReadAll(io.LimitReader(r, maxPlain+1))
	}
	if err != nil {
		return Table{}, fmt.Errorf("corrupt states: %w", err)
	}
	n, err := binary.Decode(plain, binary.BigEndian, &t.Header)
	in := reader{data: plain[n:], failed: err != nil || len(plain) > maxPlain}
	keys := make([]string, in.number(min(maxKeys, len(plain))))
	last := ""
	for i := range keys {
		shared := in.number(len(last))
		last = last[:shared] + string(in.field(store.MaxKey))
		keys[i] = last
		if len(last) > store.MaxKey {
			in.failed = true
		}
	}
	t.Values = make(map[string][]byte, len(keys))
	for _, key := range keys {
		t.Values[key] = in.field(maxPlain)
	}
	if in.failed || len(in.data) > 0 {
		return Table{}, errors.New("corrupt states: invalid lengths")
	}
	return t, nil
}

// hasLaterFormat reports whether text begins with a format from "2:" to "9:".
func hasLaterFormat(text string) bool {
	if len(text) < 2 || text[1] != ':' {
		return false
	}
	return text[0] > '1' && text[0] <= '9'
}

// reader returns only zero values after its first failure.
type reader struct {
	data   []byte
	failed bool
}

func (r *reader) number(most int) int {
	x, n := binary.Uvarint(r.data)
	r.failed = r.failed || n <= 0 || x > uint64(most) //nolint:gosec // most is not negative
	if r.failed {
		return 0
	}
	r.data = r.data[n:]
	return int(x) //nolint:gosec // at most most
}

func (r *reader) field(most int) (field []byte) {
	n := r.number(most)
	r.failed = r.failed || n > len(r.data)
	if !r.failed {
		field = r.data[:n:n]
		r.data = r.data[n:]
	}
	return field
}
