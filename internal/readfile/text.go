package readfile

import (
	"bytes"
	"encoding/binary"
	"strings"
	"unicode"
	"unicode/utf16"
)

// UTF8 returns text without its byte-order mark, and converts it if the mark is that of UTF-16. Notepad and
// PowerShell write such files.
func UTF8(text []byte) []byte { return bytes.TrimLeft(decodeUTF16(text), "\ufeff") }

// Credential returns the text of a regular file with a secret, certificates or a key, converted by UTF8.
func Credential(path string) ([]byte, error) {
	text, err := Regular(path, MaxCredential)
	return UTF8(text), err
}

// Value returns the one value that a file holds, without the spaces and invisible characters around it.
func Value(text []byte) string {
	return strings.TrimFunc(string(UTF8(text)), func(r rune) bool { return unicode.IsSpace(r) || Invisible(r) })
}

// Invisible reports whether a character outside ASCII looks like a space or like nothing. Text that was copied from a
// web page often has some.
func Invisible(r rune) bool { return r > unicode.MaxASCII && unicode.In(r, unicode.Z, unicode.Cf) }

// decodeUTF16 converts text with a UTF-16 byte-order mark to UTF-8. Other text is returned unchanged.
func decodeUTF16(text []byte) []byte {
	var order binary.ByteOrder
	switch {
	case len(text)%2 != 0:
		return text
	case bytes.HasPrefix(text, []byte{0xff, 0xfe}):
		order = binary.LittleEndian
	case bytes.HasPrefix(text, []byte{0xfe, 0xff}):
		order = binary.BigEndian
	default:
		return text
	}
	units := make([]uint16, 0, len(text)/2-1)
	for i := 2; i < len(text); i += 2 {
		units = append(units, order.Uint16(text[i:]))
	}
	return []byte(string(utf16.Decode(units)))
}
