package packed

import (
	"bytes"
	"compress/zlib"
	"encoding/ascii85"
	"errors"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/store"
)

func sample() Table {
	return Table{Header{Nonce: 1, Fence: 2, Floor: 3}, map[string][]byte{
		"": {0}, "a": {1}, "ab": {0, 0, 0, 0}, "\xff\x00": []byte("value"), strings.Repeat("a", store.MaxKey): {2},
	}}
}

// Later versions must keep reading this text.
func TestStoredText(t *testing.T) {
	const text = "1:Gar5n!(JB]\"JqMh6%XrPf3&_V_'ks??t;r?@/A1L!!!$!s'fMHA7T4[!@9bWZG`9]<'UE`!<<(g9'=V"
	got, err := Unpack(text)
	if err != nil || !reflect.DeepEqual(got, sample()) {
		t.Errorf("got %+v, %v", got, err)
	}
}

func TestUnpackNoticesDamage(t *testing.T) {
	text, _ := sample().Pack()
	for i := len(format); i < len(text); i++ {
		for _, damaged := range []string{text[:i], text[:i] + "~" + text[i+1:], text[:i] + string(text[i]^2) + text[i+1:]} {
			got, err := Unpack(damaged)
			if errors.Is(err, ErrFormat) {
				t.Errorf("Unpack(%q) mistakes the damage for an unknown format: %v", damaged, err)
			}
			if err == nil {
				assert.Equal(t, sample(), got, "table that was accepted from %q", damaged)
			}
		}
	}
	if _, err := Unpack("2:" + text[2:]); !errors.Is(err, ErrFormat) {
		t.Errorf("a later format: %v", err)
	}
}

// A table that compresses well is refused before it becomes unreadable.
func TestPlainSizeIsLimited(t *testing.T) {
	for key, value := range map[string][]byte{"a": make([]byte, maxPlain), strings.Repeat("a", store.MaxKey+1): {1}} {
		text, ok := Table{Values: map[string][]byte{key: value}}.Pack()
		if _, err := Unpack(text); ok || err == nil {
			t.Errorf("a key of %d bytes: Pack: %t, Unpack: %v", len(key), ok, err)
		}
	}
}

// The input is compressed first, so that it passes the checksum.
func FuzzUnpack(f *testing.F) {
	f.Add(append(make([]byte, 24), 2, 0, 1, 'a', 1, 1, 'b', 1, 7, 2, 8, 9))
	f.Add(append(make([]byte, 24), 1, 5, 0, 0))
	f.Add(append(make([]byte, 24), 0xff, 0xff, 0xff, 0x7f))
	f.Fuzz(func(t *testing.T, plain []byte) {
		_, _ = Unpack(string(plain))
		text := bytes.NewBufferString(format)
		encoder := ascii85.NewEncoder(text)
		w := zlib.NewWriter(encoder)
		w.Write(plain)
		w.Close()
		encoder.Close()
		table, err := Unpack(text.String())
		if err != nil {
			return
		}
		packed, _ := table.Pack()
		again, err := Unpack(packed)
		if err != nil {
			t.Fatalf("cannot unpack %+v after packing it: %v", table, err)
		}
		if again.Header != table.Header {
			t.Errorf("the header became %+v, want %+v", again.Header, table.Header)
		}
		if !maps.EqualFunc(again.Values, table.Values, slices.Equal) {
			t.Errorf("the values became %q, want %q", again.Values, table.Values)
		}
	})
}
