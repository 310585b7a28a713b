package deploy

import (
	"slices"
	"strconv"
	"strings"

	"github.com/pmezard/go-difflib/difflib"

	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/lists"
)

const (
	// contextLines is how many unchanged lines a plan shows around a changed line.
	contextLines = 2
	// maxComparedLines limits the search for unchanged lines, which can take quadratic time.
	maxComparedLines = 2000
	// maxComparedFileLines limits the part of a file from its first to its last change.
	maxComparedFileLines = 5000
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
	return splitLines(text)
}

func splitLines(text string) []string { return strings.Split(strings.TrimSuffix(text, "\n"), "\n") }

func (k keyChange) hasSeveralLines() bool {
	return len(k.linesOf(k.Before)) > 1 || len(k.linesOf(k.After)) > 1
}

// printLineDifference prints the lines that a change removes and adds, and a few lines around them. The values are
// already masked.
func printLineDifference(e base.Env, k keyChange) {
	before, after := k.linesOf(k.Before), k.linesOf(k.After)
	if slices.Equal(before, after) {
		where := "the final line break"
		if *k.Before == *k.After {
			where = "a masked value"
		}
		e.Printf("    %s: (changed in %s)\n", render.Plain(k.Key), where)
		return
	}
	if min(len(before), len(after)) > maxComparedLines {
		printDifference(e, k.Key, append(signed("-", before), signed("+", after)...))
		return
	}
	printDifference(e, k.Key, lineDifference(before, after, 0))
}

func printDifference(e base.Env, key string, lines []string) {
	e.Printf("    %s:\n", render.Plain(key))
	for _, line := range lines {
		e.Printf("      %s\n", render.EscapeControls(line))
	}
}

// lineDifference returns the removed and added lines with their signs, and a few lines around them. skipped is the number
// of lines that precede both lists.
func lineDifference(before, after []string, skipped int) (lines []string) {
	for _, group := range difflib.NewMatcher(before, after).GetGroupedOpCodes(contextLines) {
		if first := skipped + group[0].J1; first > 0 {
			lines = append(lines, "@ line "+strconv.Itoa(first+1))
		}
		for _, op := range group {
			if op.Tag == 'e' { // equal
				lines = append(lines, signed(" ", after[op.J1:op.J2])...)
			} else {
				lines = append(lines, signed("-", before[op.I1:op.I2])...)
				lines = append(lines, signed("+", after[op.J1:op.J2])...)
			}
		}
	}
	return lines
}

// signed puts a sign before lines. It quotes a line that ends with white space, which would be invisible.
func signed(sign string, lines []string) []string {
	return lists.Map(lines, func(line string) string {
		if strings.TrimRight(line, " \t") != line {
			line = strconv.Quote(line)
		}
		return sign + " " + line
	})
}
