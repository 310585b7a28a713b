package shelltext

import (
	"maps"
	"path"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"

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

// RequiredVariables returns the sorted names of the variables that a text reads, but neither assigns nor gives a default.
// A $ that the shell does not expand, as in single quotes, does not count unless the text cannot be parsed.
func RequiredVariables(text string) []string {
	if !strings.Contains(text, "$") {
		return nil
	}
	if s, err := parse(text); err == nil {
		text = s.withoutLiteralDollars()
	}
	return MentionedVariables(text)
}

// withoutLiteralDollars returns the text with a space for each $ that has no special meaning.
func (s *script) withoutLiteralDollars() string {
	text := []byte(s.text)
	syntax.Walk(s.file, func(n syntax.Node) bool {
		switch n := n.(type) {
		case *syntax.Stmt:
			return !runsItsArguments(s.wordsOf(n.Cmd))
		case *syntax.SglQuoted, *syntax.Lit, *syntax.Comment:
			literal := text[n.Pos().Offset():min(n.End().Offset(), uint(len(text)))]
			copy(literal, strings.ReplaceAll(string(literal), "$", " "))
		}
		return true
	})
	return string(text)
}

// wrappers are programs that start a command on this host, with the variables of their caller.
var wrappers = []string{"chronic", "env", "find", "flock", "ionice", "nice", "nohup", "runuser", "setsid", "su", "time", "timeout", "xargs"}

// runsItsArguments reports whether a command runs quoted text as shell code, with the variables of its caller.
func runsItsArguments(words []string) bool {
	program := startedProgram(words)
	if slices.Contains(wrappers, path.Base(program)) {
		return slices.Contains(words, "-c")
	}
	return program == "trap" || program == "eval" || IsShell(program)
}

// IsShell reports whether a program is one of the common shells whose syntax is based on POSIX.
func IsShell(program string) bool {
	return slices.Contains([]string{"sh", "ash", "bash", "dash", "ksh", "zsh"}, path.Base(program))
}

// MentionedVariables is like RequiredVariables for a text that only contains shell code, such as the arguments of a program.
// It searches the text without parsing it, so quotes do not hide a variable. Lines of comment do not count.
func MentionedVariables(text string) []string {
	text = commentLine().ReplaceAllString(text, "")
	read, provided := variablesIn(text)
	for _, m := range assignment().FindAllStringSubmatch(text, -1) {
		if inValue, _ := variablesIn(m[2]); !slices.Contains(inValue, m[1]) { // NAME=$NAME only passes the variable on.
			provided = append(provided, m[1])
		}
	}
	for _, m := range assigningCommand().FindAllStringSubmatch(text, -1) {
		provided = append(provided, strings.Fields(m[1]+m[2])...)
	}
	required := make(map[string]bool)
	for _, name := range read {
		required[name] = true
	}
	for _, name := range provided {
		delete(required, name)
	}
	return slices.Sorted(maps.Keys(required))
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
