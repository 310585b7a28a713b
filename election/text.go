package election

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// Misleads reports whether a character is forbidden in job names and other text that nodes exchange,
// because it breaks the line or reorders the surrounding text. Emoji joiners, no-break spaces and
// characters newer than Go's tables are allowed.
func Misleads(r rune) bool {
	if r < utf8.RuneSelf {
		return unicode.IsControl(r)
	}
	return r == unicode.ReplacementChar || unicode.In(r, unicode.Cc, unicode.Zl, unicode.Zp, unicode.Bidi_Control)
}

// Printable reports whether s is non-empty, valid UTF-8, within the given number of characters, and free of
// the characters that [Misleads] rejects.
func Printable(s string, most int) bool {
	return s != "" && utf8.RuneCountInString(s) <= most && !strings.ContainsFunc(s, Misleads)
}
