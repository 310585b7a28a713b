package jobspec

import (
	"slices"
	"strings"

	"github.com/yacron2/yacron2/internal/lazyregexp"
)

var (
	// commentLine matches a line that has only a comment.
	commentLine = lazyregexp.New(`(?m)^[ \t]*#.*`)
	// variableRead matches $NAME, and ${NAME with the operator that follows if that handles an unset variable.
	variableRead = lazyregexp.New(`\$(\w+)|\$\{#?(\w+)(:?[-=+])?`)
	// assignment matches NAME=value.
	assignment = lazyregexp.New(`(?:^|[\s;&|("'])(\w+)=((?:"[^"]*"|[^\s;&|])*)`)
	// assigningCommand matches for and read, with the words that follow.
	assigningCommand = lazyregexp.New(`\b(?:for[ \t]+(\w+)|read[ \t]([\w \t-]+))`)
)

// RequiredVariables returns the sorted names of the variables that the command reads, but neither assigns nor gives a
// default. It searches the text without parsing it, so quotes do not hide a variable. Lines of comment do not count.
func (c Command) RequiredVariables() []string {
	text := commentLine().ReplaceAllString(c.text(), "")
	required, provided := variablesIn(text)
	for _, m := range assignment().FindAllStringSubmatch(text, -1) {
		if read, _ := variablesIn(m[2]); !slices.Contains(read, m[1]) { // NAME=$NAME only passes the variable on.
			provided = append(provided, m[1])
		}
	}
	for _, m := range assigningCommand().FindAllStringSubmatch(text, -1) {
		provided = append(provided, strings.Fields(m[1]+m[2])...)
	}
	required = slices.DeleteFunc(required, func(name string) bool { return slices.Contains(provided, name) })
	slices.Sort(required)
	return slices.Compact(required)
}

// variablesIn returns the variables that a text reads without a default, and with one.
func variablesIn(text string) (plain, withDefault []string) {
	for _, m := range variableRead().FindAllStringSubmatch(text, -1) {
		if m[3] == "" {
			plain = append(plain, m[1]+m[2])
		} else {
			withDefault = append(withDefault, m[2])
		}
	}
	return plain, withDefault
}
