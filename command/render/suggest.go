package render

import (
	"strconv"
	"strings"

	"github.com/agext/levenshtein"

	"github.com/yacron2/yacron2/internal/lists"
)

// Nearest returns the candidate with the smallest edit distance to word, or "" if that is more
// than a third of the word's length (and more than 2).
func Nearest(word string, candidates []string) string {
	best, least := "", max(2, len(word)/3)+1
	for _, candidate := range candidates {
		if d := levenshtein.Distance(word, candidate, nil); d < least {
			best, least = candidate, d
		}
	}
	return best
}

// DidYouMean returns a suggestion for the closest candidate, or "".
func DidYouMean(word string, candidates []string) string {
	if near := Nearest(word, candidates); near != "" {
		return Suggestion(near)
	}
	return ""
}

// Suggestion formats alternatives for the end of an error message. It returns "" if there are none.
func Suggestion(alternatives ...string) string {
	if len(alternatives) == 0 {
		return ""
	}
	return ", did you mean " + strings.Join(lists.Map(alternatives, strconv.Quote), " or ") + "?"
}
