package config

import (
	"bytes"
	"iter"
	"strings"

	"github.com/yacron2/yacron2/scheduler/schedule"
)

// blankComments replaces form feeds and vertical tabs in comments and blank lines with spaces.
func blankComments(text []byte) []byte {
	if !bytes.ContainsAny(text, "\f\v") {
		return text
	}
	out := bytes.Clone(text)
	for line := range bytes.Lines(out) {
		if body := bytes.TrimLeft(line, " \t\f\v\r\n"); len(body) == 0 || body[0] == '#' {
			for i, c := range line {
				if c == '\f' || c == '\v' {
					line[i] = ' '
				}
			}
		}
	}
	return out
}

// looksLikeCrontab detects a crontab by its first line that is neither blank nor a comment. Variable
// assignments count as a match if assignments is true, and are skipped otherwise.
func looksLikeCrontab(text []byte, assignments bool) bool {
	for line := range crontabLines(text) {
		if !crontabAssignment().MatchString(line) {
			return looksLikeEntry(line)
		} else if assignments {
			return true
		}
	}
	return false
}

// crontabLines lists the lines of a text that are neither blank nor comments.
func crontabLines(text []byte) iter.Seq[string] {
	return func(yield func(string) bool) {
		for line := range strings.Lines(string(unixLines(text))) {
			line = strings.Trim(line, " \t\r\n\f\v\ufeff")
			if line != "" && line[0] != '#' && !yield(line) {
				return
			}
		}
	}
}

func looksLikeEntry(line string) bool {
	if strings.HasPrefix(line, "@") {
		return true
	}
	fields := strings.Fields(strings.TrimPrefix(line, "-"))
	if len(fields) < 6 {
		return false
	}
	_, err := schedule.Parse(strings.Join(fields[:5], " "), schedule.DayMatchOr)
	return err == nil
}

// cutInput splits a command at its first bare %, as cron does, and turns \% into % before
// it. A backslash after another one escapes nothing: in \\% the % is bare. The cron of Debian
// also turns \\ into one backslash, cronie does not.
func cutInput(s string, debian bool) (command, input string, found bool) {
	var b strings.Builder
	for i := 0; i < len(s); i++ {
		switch {
		case s[i] == '%':
			return b.String(), s[i+1:], true
		case s[i] == '\\' && i+1 < len(s):
			i++
			if s[i] != '%' && !(debian && s[i] == '\\') {
				b.WriteByte('\\')
			}
		}
		b.WriteByte(s[i])
	}
	return b.String(), "", false
}

// inputText converts the text after the first unescaped % to standard input: each further % is a
// newline, and \% is a literal %.
func inputText(s string) string {
	if s == "" {
		return ""
	}
	text := strings.NewReplacer(`\%`, "%", "%", "\n").Replace(s)
	return strings.TrimSuffix(text, "\n") + "\n"
}
