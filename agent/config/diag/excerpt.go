package diag

import (
	"strings"

	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/election"
)

// A Masker returns a line of a file in which possible secrets are replaced, and the new index of the character at caret.
type Masker func(src *tree.Source, line, caret int) ([]rune, int)

// Masked stands for a text that may be secret.
const Masked = "***"

// Excerpts are cut to this many characters around the caret.
const (
	excerptBefore = 80
	excerptAfter  = 60
)

// Excerpt returns a line as it may be shown, with secrets masked, control characters
// replaced and the rest of long lines cut off, and how many of its characters stand
// before the given column. It returns -1 if the column is not within the line.
func Excerpt(s *tree.Source, line, column int, mask Masker) (string, int) {
	if strings.TrimSpace(s.Line(line)) == "" {
		return "", -1
	}
	runes, caret := mask(s, line, column-1)
	for i, r := range runes {
		if r != '\t' && election.Misleads(r) {
			runes[i] = '\ufffd'
		}
	}
	caret = min(caret, len(runes))
	if from := caret - excerptBefore; caret > 0 && from > 0 {
		runes = append([]rune("…"), runes[from:]...)
		caret = caret - from + 1
	}
	if to := max(caret, 0) + excerptAfter; to < len(runes) {
		runes = append(runes[:to:to], '…')
	}
	return strings.TrimRight(string(runes), " \t"), caret
}
