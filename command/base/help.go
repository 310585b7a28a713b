package base

import (
	"flag"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/command/render"
)

// Help returns how to call the command, what it does, and its options.
func (c *Command) Help() string {
	var own, shared string
	c.Flags.VisitAll(func(f *flag.Flag) {
		value, usage := flag.UnquoteUsage(f)
		text := "\n  -" + f.Name + render.Prefixed("=", value) + "\n" + wrap(usage, "      ")
		if slices.Contains(connectionFlags, f.Name) {
			shared += text
		} else {
			own += text
		}
	})
	text := "Usage: yacron2 " + c.Name + render.Prefixed(" ", c.usage) + "\n\n" + c.Examples + strings.Trim(c.text, "\n") + "\n"
	return strings.TrimRight(text+render.Prefixed("\nOptions:\n", own)+render.Prefixed("\nConnection:\n", shared), "\n")
}

const helpWidth = 80

// wrap breaks text into indented lines.
func wrap(text, indent string) string {
	var lines []string
	for word := range strings.FieldsSeq(text) {
		if last := len(lines) - 1; last >= 0 && len(lines[last])+1+len(word) <= helpWidth {
			lines[last] += " " + word
		} else {
			lines = append(lines, indent+word)
		}
	}
	return strings.Join(lines, "\n") + "\n"
}
