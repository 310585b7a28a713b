package diag

import (
	"fmt"
	"strconv"
	"strings"
	"unicode"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/readfile"
)

// InvisibleHint is the hint for an invisible character.
const InvisibleHint = "replace it with a plain space, or remove it"

// invisibleNames has the invisible characters that are common in copied text.
var invisibleNames = map[rune]string{
	'\u00a0': "no-break space",
	'\u00ad': "soft hyphen",
	'\u200b': "zero-width space",
	'\u202f': "narrow no-break space",
	'\u3000': "ideographic space",
	'\ufeff': "byte order mark",
}

// FirstInvisible describes the first invisible character of a text, or returns "". It skips the joiners within emoji
// and the words of other scripts.
func FirstInvisible(text string) string {
	var previous rune
	for _, r := range text {
		joins := unicode.Is(unicode.Join_Control, r) && previous > unicode.MaxASCII
		previous = r
		if joins || !readfile.Invisible(r) {
			continue
		}
		if name, known := invisibleNames[r]; known {
			return fmt.Sprintf("the invisible character %U (%s)", r, name)
		}
		return fmt.Sprintf("the invisible character %U", r)
	}
	return ""
}

// HintInvisible returns the hint for a rejected line. It begins with an invisible character of the line, which is a
// likely cause.
func HintInvisible(line, hint string) string {
	name := FirstInvisible(line)
	if name == "" || hint == InvisibleHint {
		return hint
	}
	return strings.TrimSuffix("this line contains "+name+": "+InvisibleHint+"; "+hint, "; ")
}

// escapeControls writes the characters that a terminal would interpret as escape sequences. Messages contain paths and
// names from the files, and files under review must not be able to hide text.
func escapeControls(text string) string {
	var escaped strings.Builder
	for _, r := range text {
		if election.Misleads(r) && r != unicode.ReplacementChar {
			escaped.WriteString(strings.Trim(strconv.QuoteRuneToASCII(r), "'"))
		} else {
			escaped.WriteRune(r)
		}
	}
	return escaped.String()
}
