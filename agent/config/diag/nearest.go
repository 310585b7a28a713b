package diag

import (
	"strings"

	"github.com/agext/levenshtein"
)

// Nearest returns the candidate that most resembles a word, or "" if none is similar enough. Two words are similar if they
// differ only in case, in separators or by a few typing errors, or if one is a truncated form of the other.
func Nearest(word string, candidates []string) string {
	plain := PlainWord(word)
	if len(plain) > 100 {
		return "" // no name is that long
	}
	best, distance := "", min(len(plain), max(3, len(plain)/4+2)) // two letters may always be swapped
	for _, c := range candidates {
		p := PlainWord(c)
		if p == plain {
			return c
		}
		d := levenshtein.Distance(plain, p, nil)
		if short := min(len(p), len(plain)); short >= 4 && p[:short] == plain[:short] {
			d = min(d, 1)
		}
		if d < distance {
			best, distance = c, d
		}
	}
	return best
}

// DidYouMean returns a hint that names the nearest candidate, or fallback if none is near.
func DidYouMean(word string, candidates []string, fallback string) string {
	if near := Nearest(word, candidates); near != "" {
		return "did you mean " + near + "?"
	}
	return fallback
}

// separators removes word separators, which suggestions ignore.
var separators = strings.NewReplacer("_", "", "-", "", " ", "")

// PlainWord returns a word in lower case and without separators, as suggestions compare it.
func PlainWord(s string) string { return separators.Replace(strings.ToLower(s)) }
