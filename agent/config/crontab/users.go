package crontab

import (
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/lazyregexp"
)

// userName matches account names, including forms such as Debian-exim and first.last.
var userName = lazyregexp.New(`^[A-Za-z_][A-Za-z0-9_.-]{0,31}\$?$`)

// Common accounts in system crontabs. Those in onlyUser are never program names.
var (
	onlyUser  = lazyregexp.New(`^(?:root|nobody|www-data|Debian-.+|systemd-(?:network|resolve|timesync|coredump|oom))$`)
	knownUser = lazyregexp.New(`^(?:daemon|apache|nginx|postgres|mysql|redis)$`)
)

// shellWord matches commands that are part of the shell itself.
var shellWord = lazyregexp.New(`^(?:\.|:|\[|\[\[|!|\{|\(.*|alias|bg|break|case|cd|command|continue|echo|eval|exec|exit|export|false|for|function|if|kill|let|local|printf|pwd|read|readonly|return|set|shift|source|test|time|times|trap|true|type|typeset|ulimit|umask|unset|until|wait|while)$`)

// wrapperProgram matches programs whose first argument is often another program.
var wrapperProgram = lazyregexp.New(`^(?:(?:ba|da|k|mk|z|c|tc|fi|a)?sh|python[0-9.]*|perl|php[0-9.]*|ruby|node|java|busybox|` +
	`nice|ionice|chrt|taskset|env|sudo|doas|su|runuser|gosu|su-exec|setpriv|chroot|timeout|chronic|cronic|flock|lockf|setlock|` +
	`nohup|setsid|stdbuf|unbuffer|script|logger|run-one|run-parts|systemd-[a-z]+|docker|podman|kubectl|nsenter|unshare|xvfb-run|` +
	`ssh|make|npm|npx|yarn|pnpm|bundle|rake|poetry|uv|cronitor|sentry-cli|newrelic-cron|which|man|whereis)$`)

// firstWord classifies the first word of a command.
type firstWord uint8

const (
	aProgram     firstWord = iota // certainly
	maybeProgram                  // one of this machine, or unknown
	maybeUser                     // an account of this machine, or one that is missing
	aUser                         // certainly
)

// detectUsers detects a user column, as in /etc/crontab. The text takes precedence over local
// accounts, so that all nodes of a cluster read the file alike.
func (r *reader) detectUsers() {
	var found [aUser + 1]int
	for i := range r.entries {
		e := &r.entries[i]
		e.first = r.firstWord(e)
		found[e.first]++
	}
	switch {
	case found[aUser]+found[maybeUser] == 0:
	case found[aProgram] == 0:
		if found[aUser] == 0 {
			e := &r.entries[slices.IndexFunc(r.entries, func(e Entry) bool { return e.first == maybeUser })]
			word, _ := cutWord(e.command)
			r.Out.Note(e.CommandAt, "user", diag.Quote(word)+" is treated as the account to run the job as, as in /etc/crontab",
				"if it is a program, write its absolute path")
		}
		r.takeUsers(aProgram)
	case found[aUser] == 0: // some entries certainly have no user column, so assume that none has
		for _, e := range r.entries {
			if word, _ := cutWord(e.command); e.first == maybeUser {
				r.Out.Note(e.CommandAt, "command", diag.Quote(word)+" is not a program on this machine, but is run as the command, because other entries in this file have no user column",
					"to run the job as another account, write it in a YAML or HCL file with the key user")
			}
		}
	default:
		e := &r.entries[slices.IndexFunc(r.entries, func(e Entry) bool { return e.first < maybeUser })]
		r.Out.Warn(e.CommandAt, "user", "this entry has no user column, unlike others in this file: it runs as the agent's account",
			"write the account between the time fields and the command in all entries, or in none")
		r.takeUsers(maybeUser)
	}
	for i := range r.entries {
		r.adviseAmbiguousWord(&r.entries[i])
	}
}

// adviseAmbiguousWord reports an entry whose first word is run as a program, although an account has the same name. It
// warns if the next word can only be the beginning of a command.
func (r *reader) adviseAmbiguousWord(e *Entry) {
	word, rest := cutWord(e.command)
	if e.User != nil || e.first != maybeProgram || !r.mayBeProgram(e, word) {
		return
	}
	const hint = "for the account, write the job in a YAML or HCL file with the key user; for the program, write its absolute path"
	message := diag.Quote(word) + " is both an account and a program: it is run as the program, under the agent's account"
	next, _ := cutWord(rest)
	commandFollows := next == "cd" || next == "[" || next == "[["
	switch {
	case commandFollows && r.Machine.IsLogin(word):
		r.Out.Warn(e.CommandAt, "user", message, hint)
	case r.Machine.IsLocalLogin(word): // Most entries get here, and must not wait for a directory.
		r.Out.Note(e.CommandAt, "user", message, hint)
	}
}

// firstWord classifies the first word of an entry's command.
func (r *reader) firstWord(e *Entry) firstWord {
	word, rest := cutWord(e.command)
	if onlyUser().MatchString(word) {
		return aUser
	}
	shell := e.Settings.Get("SHELL")
	if !userName().MatchString(word) || shellWord().MatchString(word) || rest == "" || strings.ContainsRune(`-<>|&;"'$=`, rune(rest[0])) ||
		shell != nil && shell.Text != "" && !isPOSIXShell(shell.Text) || e.Settings.Get("BASH_ENV") != nil || e.Settings.Get("ENV") != nil {
		return aProgram
	}
	if r.mayBeProgram(e, word) {
		return maybeProgram
	}
	if knownUser().MatchString(word) {
		return maybeUser
	}
	if r.Machine.HasAccount(word) {
		return maybeUser
	}
	// The word is neither a local program nor an account. If a command follows, it is probably an account.
	next, _ := cutWord(rest)
	if shellWord().MatchString(next) || r.isProgram(e, next) || programPath().MatchString(next) {
		return maybeUser
	}
	return maybeProgram
}

// programPath matches absolute paths that are typical of programs.
var programPath = lazyregexp.New(`^/(?:.*/)?(?:s?bin|libexec)/[^/]+$|^/.*\.(?:sh|pl|py|php|rb)$`)

// mayBeProgram is like isProgram, but also accepts common programs that this machine lacks.
func (r *reader) mayBeProgram(e *Entry, word string) bool {
	return r.isProgram(e, word) || wrapperProgram().MatchString(word)
}

// isProgram reports whether a word names a program in the PATH of an entry or of the agent.
func (r *reader) isProgram(e *Entry, word string) bool {
	for _, dir := range filepath.SplitList(e.Settings.Str("PATH")) {
		if filepath.IsAbs(dir) && !strings.Contains(word, "/") && r.Machine.Executable(filepath.Join(dir, word)) {
			return true
		}
	}
	return r.Machine.Executable(word)
}

// takeUsers splits the user column off the entries whose first word is at least as likely an account as least.
func (r *reader) takeUsers(least firstWord) {
	kept := r.entries[:0]
	for _, e := range r.entries {
		word, rest := cutWord(e.command)
		switch {
		case e.first < least:
			kept = append(kept, e)
		case !userName().MatchString(word) && !(r.Kind == SystemFile && r.Machine.IsLogin(word)):
			r.fail(e.CommandAt, "this entry has no user column", "write the account between the time fields and the command, as in /etc/crontab")
		case rest == "":
			r.noCommand(e.CommandAt, diag.Quote(word)+" is read as the account: write five time fields, the account and the command")
		default:
			e.User = &tree.Node{Pos: e.CommandAt, Text: word}
			e.CommandAt = e.CommandAt.Moved(len(e.command) - len(rest))
			e.command = rest
			kept = append(kept, e)
		}
	}
	r.entries = kept
}

func isPOSIXShell(shell string) bool {
	return slices.Contains([]string{"sh", "ash", "bash", "busybox", "dash", "ksh", "ksh93", "mksh", "yash", "zsh", "rbash"}, path.Base(shell))
}
