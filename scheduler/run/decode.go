package run

import "unicode/utf8"

// appendValid appends b to dst as valid UTF-8. Like most decoders, and unlike
// bytes.ToValidUTF8, it puts one U+FFFD for each maximal part of b that could have
// been the beginning of a rune, so that the number of replacement characters does
// not hide how much was broken.
func appendValid(dst, b []byte) []byte {
	for len(b) > 0 {
		r, n := utf8.DecodeRune(b)
		for r == utf8.RuneError && n < len(b) && !utf8.FullRune(b[:n+1]) {
			n++
		}
		dst, b = utf8.AppendRune(dst, r), b[n:]
	}
	return dst
}
