package election

import "unicode"

// Misleads reports whether a character is forbidden in a job's name or other text that nodes exchange,
// because it breaks the line or changes the order of the text around it. Joiners within emoji, no-break
// spaces, and characters newer than Go's tables do neither.
func Misleads(r rune) bool {
	return r == unicode.ReplacementChar || unicode.In(r, unicode.Cc, unicode.Zl, unicode.Zp, unicode.Bidi_Control)
}
