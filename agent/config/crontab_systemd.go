package config

import (
	"slices"
	"strings"

	"github.com/yacron2/yacron2/internal/lazyregexp"
)

// systemdDir exists if and only if the machine was booted with systemd. See sd_booted(3).
const systemdDir = "/run/systemd/system"

// guardExitCode is the exit code of a test whose condition is false.
const guardExitCode = 1

// acceptSystemdGuards lets the entries succeed that leave their work to a systemd timer on this machine.
func (m *machineCrontabs) acceptSystemdGuards() {
	if len(m.host.Glob(systemdDir)) == 0 {
		return
	}
	for _, entry := range m.jobs {
		failsWhen := &entry.job.FailsWhen
		if stopsUnderSystemd(entry.job.Command.Line) && !slices.Contains(failsWhen.ExceptCodes, guardExitCode) {
			failsWhen.ExceptCodes = append(slices.Clone(failsWhen.ExceptCodes), guardExitCode)
			slices.Sort(failsWhen.ExceptCodes)
		}
	}
}

const (
	testCommand   = `(?:(?:/usr)?/bin/)?(?:test|\[\[?)`
	systemdExists = `-[de] ` + systemdDir + `/?`
)

var (
	// precondition matches a command that only examines the machine.
	precondition = lazyregexp.New(`^(?:! )?(?:` + testCommand + `|command -v|which) `)
	// systemdGuard matches a test that is false under systemd. The negation is either inside the test or before it.
	systemdGuard = lazyregexp.New(`^` + testCommand + ` (?:.* -a )?! ` + systemdExists + `(?: |$)` +
		`|^! ` + testCommand + ` ` + systemdExists + `(?: \]\]?)?$`)
	// literalText matches quoted text, an escaped character, a comment, or the operator of a redirection such as 2>&1.
	literalText = lazyregexp.New(`'[^']*'|"(?:[^"\\]|\\.)*"|\\.|\s#.*|[<>]&`)
	// compoundCommand matches a group of commands or an if statement.
	compoundCommand = lazyregexp.New(`\([^()]*\)|\{[^{}]*\}|\bif .*?; ?fi\b`)
)

// stopsUnderSystemd reports whether a command line certainly ends at a failed test if systemd is running, without
// having done any work. That is the case if the line is one chain of && in which only tests precede the guard. In all
// other lines, exit code 1 may come from a real failure.
func stopsUnderSystemd(line string) bool {
	if !strings.Contains(line, systemdDir) {
		return false
	}
	chain := strings.Split(outline(line), "&&")
	endsChain := func(command string) bool {
		return strings.ContainsAny(command, ";&") || strings.Contains(command, "||")
	}
	if slices.ContainsFunc(chain, endsChain) {
		return false
	}
	for _, command := range chain {
		command = strings.TrimSpace(command)
		if !precondition().MatchString(command) || strings.Contains(command, "|") {
			return false
		}
		if systemdGuard().MatchString(command) && !strings.Contains(command, " -o ") {
			return true
		}
	}
	return false
}

// outline returns the top level of a command line, with single spaces between its words. It replaces literal text and
// compound commands with a placeholder, but keeps the words of a guard, without their quotes.
func outline(line string) string {
	const placeholder, maxNesting = "…", 4
	line = literalText().ReplaceAllStringFunc(line, func(text string) string {
		if word := strings.Trim(text, `\'"`); word == "!" || strings.TrimSuffix(word, "/") == systemdDir {
			return word
		}
		return placeholder
	})
	line = strings.Join(strings.Fields(line), " ")
	for range maxNesting {
		line = compoundCommand().ReplaceAllString(line, placeholder)
	}
	return strings.TrimSuffix(line, ";")
}
