package crontab

import (
	"strings"

	"github.com/yacron2/yacron2/internal/lazyregexp"
)

// ShownEntry returns how much of a crontab's line messages may show: the schedule, and the
// word after it if that can only be a program or an account. Commands may hold passwords.
func ShownEntry(line string) string {
	begin := strings.TrimLeft(line, " \t-")
	rest := begin
	if strings.HasPrefix(rest, "@") {
		_, rest = cutWord(rest)
	} else {
		for {
			word, after := cutWord(rest)
			if !likeTimeField().MatchString(word) {
				break
			}
			rest = after
		}
	}
	word, after := cutWord(rest)
	if rest == begin || rest == "" || after == "" && plainWords().MatchString(word) {
		return line
	}
	shown := line[:len(line)-len(rest)]
	if plainWords().MatchString(word) {
		shown += word + " "
	}
	return shown + "…"
}

// plainWords matches words that hold no secret: names of programs and accounts.
var plainWords = lazyregexp.New(`^[A-Za-z_./][A-Za-z0-9_./-]*$`)

// setenv matches a crontab line that sets a variable in the syntax of a shell.
var setenv = lazyregexp.New(`^\s*(?:export|setenv|set|declare)\s+[^\s=]+[\s=]+`)

// VariableAt returns the offset of the value if a crontab line looks like an assignment, otherwise the
// line's length. A separator after five time fields or a nickname is part of a command.
func VariableAt(text string) int {
	if loc := setenv().FindStringIndex(text); loc != nil {
		return loc[1]
	}
	i := strings.IndexAny(text, "=:")
	if i < 0 {
		return len(text)
	}
	fields := strings.Fields(text[:i])
	isInCommand := len(fields) > 5 || (len(fields) > 1 && fields[0][0] == '@')
	isTimeZone := len(fields) == 1 && fields[0] == "CRON_TZ"
	if isInCommand || isTimeZone {
		return len(text)
	}
	return len(text) - len(strings.TrimLeft(text[i+1:], " \t"))
}
