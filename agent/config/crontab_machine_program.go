package config

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/internal/lazyregexp"
)

var (
	// commandEnd matches what separates the commands of a line for a shell.
	commandEnd = lazyregexp.New(`[;&|(){}\n]+`)
	// plainProgram matches program names that are safe to show. Other words may be secrets.
	plainProgram = lazyregexp.New(`^[A-Za-z0-9_./][A-Za-z0-9_.+/-]{0,63}$`)
	// preparation matches setup commands before the main one. keyword matches prefixes of a command.
	preparation = lazyregexp.New(`^(?:\[|\[\[|:|\.|cd|command|export|set|sleep|test|true|ulimit|umask|which)$`)
	keyword     = lazyregexp.New(`^(?:!|if|then|else|exec|nice|ionice|nohup|time|[A-Za-z_][A-Za-z0-9_]*=.*|-.*|[0-9]+)$`)
	// unquotedWord matches a word without quotes. It continues across escaped characters, backticks (\x60) and braces.
	unquotedWord = lazyregexp.New(`(?:\\.|\x60[^\x60]*\x60?|\$\{[^}]*\}?|[^\s;&|()])+`)
	// innerSeparator matches a character of commandEnd that is part of a word for a shell.
	innerSeparator = lazyregexp.New(`\\[;&|(){}]|[^$]\{`)
)

// unknownProgram is the result of programOf if no word of a command is safe to show.
const unknownProgram = "job"

// programOf guesses the main program of a command line. All nodes show the result, so it is never a part of the value
// of a variable or an argument. The values are removed only if necessary, because another guess would rename the job.
func programOf(command string) string {
	command, _, _ = strings.Cut(command, `"`) // nothing is looked for in quoted text
	command, _, _ = strings.Cut(command, `'`)
	program := firstProgram(command)
	valueHasProgram := func(word string) bool {
		return hasValue(word) && strings.Contains(variableReference().ReplaceAllString(word, ""), program)
	}
	if program != "" && slices.ContainsFunc(unquotedWord().FindAllString(command, -1), valueHasProgram) {
		program = firstProgram(withoutValues(command))
	}
	return filepath.Base(cmp.Or(program, unknownProgram))
}

// hasValue reports whether a word is an assignment, an option, or an argument that commandEnd would split.
func hasValue(word string) bool {
	return strings.Contains(word, "=") || strings.HasPrefix(word, "-") || innerSeparator().MatchString(word)
}

// withoutValues replaces the words with values in a command line by a dash.
func withoutValues(command string) string {
	return unquotedWord().ReplaceAllStringFunc(command, func(word string) string {
		if hasValue(word) {
			return "-"
		}
		return word
	})
}

// firstProgram returns the first word that looks like a program and is no preparation, or "".
func firstProgram(command string) string {
	for _, part := range commandEnd().Split(command, -1) {
		words := strings.Fields(part)
		for _, word := range words {
			if keyword().MatchString(word) {
				continue
			}
			if filepath.Base(word) == "run-parts" {
				word = words[len(words)-1] // the folder is more descriptive, such as cron.daily
			}
			if plainProgram().MatchString(word) && !preparation().MatchString(word) {
				return word
			}
			break
		}
	}
	return ""
}
