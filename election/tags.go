package election

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// The maximum length in bytes of one tag, and of all of a node's tags joined by spaces. Peers reject longer
// ones.
const (
	MaxTagLength  = 64
	MaxTagsLength = 256
)

// ValidTag reports whether a node can have a tag.
func ValidTag(tag string) bool {
	if tag == "" || len(tag) > MaxTagLength || strings.HasPrefix(tag, "!") {
		return false
	}
	return utf8.ValidString(tag) && !strings.ContainsFunc(tag, func(r rune) bool { return !unicode.IsPrint(r) || r == ' ' })
}

// TagsFit reports whether the tags of a node are within MaxTagsLength.
func TagsFit(tags []string) bool { return len(strings.Join(tags, " ")) <= MaxTagsLength }
