package api

import (
	"bytes"
	"encoding/json"
	"slices"
	"unicode/utf16"
	"unicode/utf8"
)

// Marshal returns v as JSON in plain ASCII: other characters are written as \uXXXX,
// as surrogate pairs beyond the basic plane, so that no reader can take the text for
// another encoding.
func Marshal(v any) ([]byte, error) {
	data, err := encode(v)
	if err != nil {
		return nil, err
	}
	return ascii(data), nil
}

// encode is json.Marshal without HTML escaping.
func encode(v any) ([]byte, error) {
	var buf bytes.Buffer
	enc := json.NewEncoder(&buf)
	enc.SetEscapeHTML(false)
	if err := enc.Encode(v); err != nil {
		return nil, err
	}
	return bytes.TrimSuffix(buf.Bytes(), []byte("\n")), nil
}

// ascii escapes the non-ASCII characters of a JSON text. They occur inside strings
// only, and the encoder has made them valid UTF-8.
func ascii(data []byte) []byte {
	if !slices.ContainsFunc(data, func(c byte) bool { return c >= utf8.RuneSelf }) {
		return data
	}
	const hex = "0123456789abcdef"
	out := make([]byte, 0, len(data)+len(data)/4)
	var units [2]uint16
	for _, r := range string(data) {
		if r < utf8.RuneSelf {
			out = utf8.AppendRune(out, r)
			continue
		}
		for _, u := range utf16.AppendRune(units[:0], r) {
			out = append(out, '\\', 'u', hex[u>>12], hex[u>>8&0xf], hex[u>>4&0xf], hex[u&0xf])
		}
	}
	return out
}
