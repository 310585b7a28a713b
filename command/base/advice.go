package base

import (
	"slices"

	"github.com/yacron2/yacron2/internal/lazyregexp"
	"github.com/yacron2/yacron2/internal/shell"
)

// This file adds the user's -address to advised commands, which would otherwise reach the local agent. It works on the
// finished text, because agents write most advice, and they do not know the address at which they were reached.

var (
	// quotedOrCommand matches a quoted text, such as the name of a job, or else the program's name and up to two words.
	quotedOrCommand = lazyregexp.New(`\B'[^']*'|\B"[^"]*"|(?:^|[\s` + "`" + `])yacron2 ([a-z]+)( [a-z]+\b)?`)
	// hostBefore and hostAfter match the words around a command that name the host on which to type it.
	hostBefore = lazyregexp.New(`\bon (?:\S+|a voter|each remaining node)(?::|, run:?) ?$`)
	hostAfter  = lazyregexp.New(`^[^:;,.\n]* (?:there|on (?:a|another|that) [a-z]+)\b`)
	// needsNoAddress matches the rest of a command that only prints its help, or that already has the option.
	needsNoAddress = lazyregexp.New(`^ -help\b|^[^;\n]* -address `)
	urlPassword    = lazyregexp.New(`^((?:\w+://)?[^/:@]*):[^/]*@`)
)

// adviseAddress makes Addressed add the address, if it is on the command line. A variable also applies to the next command.
func (c *Command) adviseAddress() {
	if c.Flags.Given("address") && c.Address != "" {
		c.addressOption = shell.Join("-address", urlPassword().ReplaceAllString(c.Address, "$1@"))
	}
}

// Addressed returns advice in which each command that talks to an agent has the user's -address. It does not change a
// command that is to be typed on a different host. Notef calls it; advice on standard output needs an explicit call,
// because the output and the definitions of jobs must not be changed.
func (e *Env) Addressed(advice string) string {
	if e.addressOption == "" {
		return advice
	}
	result := advice
	for _, match := range slices.Backward(quotedOrCommand().FindAllStringSubmatchIndex(advice, -1)) {
		start, name, wordEnd, end := match[0], match[2], match[3], match[1]
		if name < 0 {
			continue
		}
		if !slices.Contains(e.AgentCommands, advice[name:end]) {
			end = wordEnd // The second word is an argument.
		}
		before, after := advice[:start], advice[end:]
		isForOtherHost := hostBefore().MatchString(before) || hostAfter().MatchString(after)
		if slices.Contains(e.AgentCommands, advice[name:end]) && !isForOtherHost && !needsNoAddress().MatchString(after) {
			result = result[:end] + " " + e.addressOption + result[end:]
		}
	}
	return result
}
