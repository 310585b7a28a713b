package report

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/yacron2/yacron2/scheduler/run"
)

// maxText is how much output of each stream templates get, in bytes. Few servers accept
// more.
const maxText = 1 << 20

// plain returns the text without control sequences, and without its middle if it is
// too long.
func (o Output) plain() string { return shorten(run.StripEscapes(o.Text), maxText) }

// printable replaces control characters, some of which Mattermost cannot store, and bytes
// that are not UTF-8. Carriage returns become line feeds.
func printable(text string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r == '\r':
			return '\n'
		case r != '\n' && r != '\t' && unicode.IsControl(r):
			return utf8.RuneError
		}
		return r
	}, strings.ReplaceAll(text, "\r\n", "\n"))
}

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// SingleLine removes line breaks, escape sequences and control characters, so that text from a job or another node
// cannot pass for further lines of a message.
func SingleLine(text string) string {
	return strings.ReplaceAll(printable(unicodeLineBreaks.Replace(run.StripEscapes(text))), "\n", " ")
}

// unicodeLineBreaks turns the separators that some clients display as line breaks into line feeds.
var unicodeLineBreaks = strings.NewReplacer("\u2028", "\n", "\u2029", "\n")

// shorten replaces the middle of a text of more than limit bytes by a note.
func shorten(text string, limit int) string {
	if len(text) <= limit {
		return text
	}
	head := text[:limit/2]
	tail := lastBytes(text, limit/2)
	for len(head) > 0 && !utf8.RuneStart(text[len(head)]) {
		head = head[:len(head)-1]
	}
	return fmt.Sprintf("%s\n[... %d bytes left out ...]\n%s", head, len(text)-len(head)-len(tail), tail)
}

// lastBytes returns the end of a longer text: at most n bytes, and only whole characters.
func lastBytes(text string, n int) string {
	text = text[len(text)-n:]
	for text != "" && !utf8.RuneStart(text[0]) {
		text = text[1:]
	}
	return text
}

// shortener returns a text that is shortened to about limit bytes.
type shortener func(limit int) string

// shortener returns a function that shortens head+body, where body is the report's default body. A list of problems is
// shortened by omitting details, and any other text by removing its middle.
func (r *Report) shortener(head, body string) shortener {
	return func(limit int) string {
		if r.Problem == nil || r.Group == nil {
			return shorten(head+body, limit)
		}
		footer := "\n" + r.details()
		return head + printable(listText(r.Group, limit-len(head)-len(footer))+footer)
	}
}

// fit composes a message that contains as much of text as possible. It starts with limit bytes, and shortens the text
// until fits accepts the message.
func fit(text shortener, limit int, fits func(message string) bool, compose func(text string) string) string {
	for ; ; limit = limit * 9 / 10 {
		if message := compose(text(limit)); limit == 0 || fits(message) {
			return message
		}
	}
}

// first returns the first n characters of text.
func first(text string, n int) string {
	for i := range text {
		if n == 0 {
			return text[:i]
		}
		n--
	}
	return text
}
