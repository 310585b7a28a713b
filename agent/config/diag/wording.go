package diag

import (
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Quote returns text for a message: quoted, shortened, without control characters.
func Quote(text string) string {
	const most = 60
	if utf8.RuneCountInString(text) > most {
		text = string([]rune(text)[:most]) + "…"
	}
	return strconv.Quote(text)
}

// FirstFew lists the first few values for a message, and counts the others.
func FirstFew(values []string) string {
	const most = 5
	if more := len(values) - most; more > 0 {
		values = append(values[:most:most], strconv.Itoa(more)+" more")
	}
	return AndList(values)
}

// PlainKey reports whether text looks like a key, right or wrong. The equivalent regular
// expression would take 1.4 MB of every agent's memory.
func PlainKey(text string) bool {
	for i, r := range text {
		if r != '_' && !unicode.IsLetter(r) && (i == 0 || r != '.' && r != '-' && !unicode.IsNumber(r)) {
			return false
		}
	}
	return text != "" && utf8.RuneCountInString(text) <= 64
}

// OrList joins values to "a, b or c".
func OrList(values []string) string { return joined(values, " or ") }

// AndList joins values to "a, b and c".
func AndList(values []string) string { return joined(values, " and ") }

func joined(values []string, last string) string {
	n := len(values) - 1
	if n < 1 {
		return strings.Join(values, "")
	}
	return strings.Join(values[:n], ", ") + last + values[n]
}
