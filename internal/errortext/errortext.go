// Package errortext finds the line that explains a failure, and decides whether two error messages describe the same
// error. Messages are the same if they differ only in times, sizes, counts, IDs, temporary names or the name of their
// host. Exit and status codes are significant.
//
// The rules are heuristics. If they mistake one error for two, a person gets an unnecessary alert. If they mistake two
// errors for one, a person is not alerted, so ordinary words are never ignored.
package errortext

import (
	"slices"
	"strings"
	"unicode"
)

// placeholder replaces the parts of a message that vary.
const placeholder = "#"

// Pattern returns a text that is equal for the messages that describe the same error. The order of the lines, repeated
// lines and lines without words are ignored. host is the name of the host that has the error, or "".
func Pattern(host string, lines ...string) string {
	var patterns []string
	for _, line := range lines {
		if pattern := patternOfLine(withoutHost(line, host)); pattern != "" {
			patterns = append(patterns, pattern)
		}
	}
	slices.Sort(patterns)
	return strings.Join(slices.Compact(patterns), "\n")
}

// patternOfLine returns the words of a line, with one placeholder for each sequence of words that vary.
func patternOfLine(line string) string {
	var kept []string
	words := split(line)
	for i := range words {
		text := words.patternAt(i)
		continuesSequence := text == placeholder && len(kept) > 0 && kept[len(kept)-1] == placeholder
		if !continuesSequence {
			kept = append(kept, text)
		}
	}
	return strings.Join(kept, " ")
}

// withoutHost replaces the name of a host, with or without its domain, wherever the name is not part of a longer word.
func withoutHost(line, host string) string {
	short, _, _ := strings.Cut(host, ".")
	if isNumber(short) { // The host is an IP address.
		short = host
	}
	return replaceName(replaceName(line, host), short)
}

func replaceName(line, name string) string {
	if name == "" {
		return line
	}
	var out strings.Builder
	for {
		before, after, found := strings.Cut(line, name)
		out.WriteString(before)
		if !found {
			return out.String()
		}
		beginsWord := strings.TrimRightFunc(before, isWordCharacter) == before
		endsWord := strings.TrimLeftFunc(after, isWordCharacter) == after
		if beginsWord && endsWord {
			out.WriteString(placeholder)
		} else {
			out.WriteString(name)
		}
		line = after
	}
}

func isWordCharacter(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) || r == '#' }

// word is a sequence of letters and digits.
type word struct {
	text      string
	gap       string // the characters between the previous word and this one
	temporary bool   // the word is part of the name of a temporary file or directory
}

// words is a line. The last element has no text, and holds the characters after the last word.
type words []word

func split(line string) (all words) {
	for {
		rest := strings.TrimLeftFunc(line, func(r rune) bool { return !isWordCharacter(r) })
		next := strings.TrimLeftFunc(rest, isWordCharacter)
		w := word{gap: line[:len(line)-len(rest)], text: rest[:len(rest)-len(next)]}
		w.temporary = w.text != "" && all.at(len(all)-1).precedesTemporaryName(w.gap)
		all = append(all, w)
		if w.text == "" {
			return all
		}
		line = next
	}
}

// at returns an empty word for an index outside the line.
func (all words) at(i int) word {
	if i < 0 || i >= len(all) {
		return word{}
	}
	return all[i]
}

// patternAt returns the significant part of a word.
func (all words) patternAt(i int) string {
	w := all[i]
	followsNumber := beginsWithDigit(all.at(i-1).text) && !all.isCode(i-1)
	switch {
	case w.temporary:
		return placeholder
	case all.isCode(i):
		return w.text
	case beginsWithDigit(w.text), w.isRandom(), isDateWord(w.text), followsNumber && isUnit(w.text):
		return placeholder
	}
	return strings.TrimSuffix(withoutDigits(w.text), "s") // "1 file" is the same as "2 files".
}

// withoutDigits makes names such as "shard7" and "shard12" equal.
func withoutDigits(text string) string {
	return strings.Join(strings.FieldsFunc(text, unicode.IsDigit), "")
}

func beginsWithDigit(text string) bool { return text != "" && unicode.IsDigit(rune(text[0])) }

func isNumber(text string) bool { return consistsOf(text, digits) }

func consistsOf(text, characters string) bool {
	return text != "" && strings.Trim(text, characters) == ""
}
