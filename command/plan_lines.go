package command

import (
	"slices"
	"strconv"
	"strings"

	"github.com/pmezard/go-difflib/difflib"
)

const (
	// contextLines is how many unchanged lines a plan shows around a changed line.
	contextLines = 2
	// maxComparedLines limits the search for unchanged lines, which can take quadratic time.
	maxComparedLines = 2000
)

// escapedBreaks starts a new line after each escaped line break in a quoted text.
var escapedBreaks = strings.NewReplacer(`\\`, `\\`, `\n`, `\n`+"\n")

// linesOf splits a value of a key into lines. The built-in default has none.
func (k keyChange) linesOf(value *string) []string {
	if value == nil {
		return nil
	}
	text := *value
	// A command that is a list arrives in one line, such as [sh, -c, "a\nb"]. A shell's test has a space after "[".
	isArgumentList := k.Key == "command" && strings.HasPrefix(text, "[") && !strings.HasPrefix(text, "[ ") && strings.HasSuffix(text, "]")
	if isArgumentList {
		text = escapedBreaks.Replace(text)
	}
	return strings.Split(strings.TrimSuffix(text, "\n"), "\n")
}

func (k keyChange) hasSeveralLines() bool {
	return len(k.linesOf(k.Before)) > 1 || len(k.linesOf(k.After)) > 1
}

// printLineDifference prints the lines that a change removes and adds, and a few lines around them. The values are
// already masked.
func printLineDifference(e Env, k keyChange) {
	before, after := k.linesOf(k.Before), k.linesOf(k.After)
	if slices.Equal(before, after) {
		where := "the final line break"
		if *k.Before == *k.After {
			where = "a masked value"
		}
		e.printf("    %s: (changed in %s)\n", plain(k.Key), where)
		return
	}
	e.printf("    %s:\n", plain(k.Key))
	if min(len(before), len(after)) > maxComparedLines {
		printLines(e, "-", before)
		printLines(e, "+", after)
		return
	}
	for _, group := range difflib.NewMatcher(before, after).GetGroupedOpCodes(contextLines) {
		if first := group[0].J1; first > 0 {
			e.printf("      @ line %d\n", first+1)
		}
		for _, op := range group {
			if op.Tag == 'e' { // equal
				printLines(e, " ", after[op.J1:op.J2])
			} else {
				printLines(e, "-", before[op.I1:op.I2])
				printLines(e, "+", after[op.J1:op.J2])
			}
		}
	}
}

// printLines prints lines after a sign. It quotes a line that ends with white space, which would be invisible.
func printLines(e Env, sign string, lines []string) {
	for _, line := range lines {
		if strings.TrimRight(line, " \t") != line {
			line = strconv.Quote(line)
		}
		e.printf("      %s %s\n", sign, escapeControls(line))
	}
}
