// Package shell writes command lines that a user can paste into a POSIX shell.
package shell

import (
	"slices"
	"strings"
)

// safe has the characters that need no quotes.
const safe = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-+=./:,@%"

// Join returns a command line, with quotes around the arguments that need them.
func Join(args ...string) string {
	quoted := make([]string, len(args))
	for i, arg := range args {
		quoted[i] = arg
		if arg == "" || strings.ContainsFunc(arg, func(r rune) bool { return !strings.ContainsRune(safe, r) }) {
			quoted[i] = "'" + strings.ReplaceAll(arg, "'", `'\''`) + "'"
		}
	}
	return strings.Join(quoted, " ")
}

// Command returns the line of a yacron2 command, such as "job logs", with one argument. An argument that looks like an
// option is placed after "--".
func Command(command, argument string, options ...string) string {
	return CommandWith(command, []string{argument}, options...)
}

// CommandWith is like Command, for any number of arguments.
func CommandWith(command string, arguments []string, options ...string) string {
	words := slices.Concat(arguments, options)
	if slices.ContainsFunc(arguments, LooksLikeOption) {
		words = slices.Concat(options, []string{"--"}, arguments)
	}
	return Join(slices.Concat([]string{"yacron2"}, strings.Fields(command), words)...)
}

// LooksLikeOption reports whether an argument must follow "--".
func LooksLikeOption(argument string) bool { return strings.HasPrefix(argument, "-") }
