// Package clip limits the length of texts.
package clip

import "strings"

// Text returns a text of at most limit bytes unchanged. Of a longer text, it returns the whole characters within the first
// limit bytes, followed by mark.
func Text(text string, limit int, mark string) string {
	if len(text) <= limit {
		return text
	}
	return strings.ToValidUTF8(text[:limit], "") + mark
}
