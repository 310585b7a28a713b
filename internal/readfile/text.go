package readfile

import (
	"os"
	"strings"
	"unicode"

	textunicode "golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// UTF8 returns text without its byte-order mark, and converts it if the mark is that of UTF-16. Notepad and
// PowerShell write such files. Other bytes remain unchanged, even if they are not UTF-8.
func UTF8(text []byte) []byte {
	text, _, _ = transform.Bytes(textunicode.BOMOverride(transform.Nop), text) // It replaces what it cannot decode.
	return text
}

// Credential returns the text of a Trusted file with a secret, certificates or a key, converted by UTF8.
func Credential(path string) ([]byte, error) {
	text, err := Trusted(os.Open, path, MaxCredential)
	return UTF8(text), err
}

// Value returns the one value that a file holds, without the spaces and invisible characters around it.
func Value(text []byte) string {
	return strings.TrimFunc(string(UTF8(text)), func(r rune) bool { return unicode.IsSpace(r) || Invisible(r) })
}

// Invisible reports whether a character outside ASCII looks like a space or like nothing. Text that was copied from a
// web page often has some.
func Invisible(r rune) bool { return r > unicode.MaxASCII && unicode.In(r, unicode.Z, unicode.Cf) }
