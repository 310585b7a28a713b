package config

import "strings"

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

// inputText returns the lines that cron makes of what follows the first bare %: each
// further % ends a line, and \% is the character.
func inputText(s string) string {
	if s == "" {
		return ""
	}
	text := strings.NewReplacer(`\%`, "%", "%", "\n").Replace(s)
	return strings.TrimSuffix(text, "\n") + "\n"
}
