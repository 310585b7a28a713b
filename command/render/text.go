package render

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/yacron2/yacron2/api"
)

// Pairs prints a name and a value per line, aligned.
func Pairs(w io.Writer, rows [][2]string) {
	tw := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, row := range rows {
		_, _ = fmt.Fprintf(tw, "%s\t%s\n", row[0], Plain(row[1]))
	}
	_ = tw.Flush()
}

// LabelledLines returns a row of Pairs for each line of a text, with the label in the first. An empty text has none.
func LabelledLines(label, text string) (rows [][2]string) {
	for line := range strings.Lines(text) {
		rows = append(rows, [2]string{Plain(label), strings.TrimSuffix(line, "\n")})
		label = ""
	}
	return rows
}

// Prefixed returns text after a prefix, or "" if text is empty.
func Prefixed[T ~string](prefix string, text T) string {
	return If(text != "", prefix+string(text))
}

// If returns text if a condition holds, and otherwise "".
func If(condition bool, text string) string {
	if condition {
		return text
	}
	return ""
}

// Join joins the texts that are not empty.
func Join(separator string, texts ...string) string {
	return strings.Join(slices.DeleteFunc(texts, func(text string) bool { return text == "" }), separator)
}

// Plain returns text in one line with control sequences escaped: names and errors come from
// other machines.
func Plain(text string) string {
	return EscapeControls(strings.ReplaceAll(strings.ReplaceAll(text, "\n", " "), "\t", " "))
}

// EscapeControls escapes control sequences except tabs.
func EscapeControls(text string) string {
	if !strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r > '~' }) {
		return text
	}
	var b strings.Builder
	for _, r := range text {
		if r != '\t' && unprintable(r) {
			b.WriteString(strings.Trim(strconv.QuoteRuneToASCII(r), "'"))
		} else {
			b.WriteRune(r)
		}
	}
	return b.String()
}

// unprintable reports whether a terminal may interpret r. All kinds of spaces, and the joiners
// of emoji and letters, are printable: names contain them.
func unprintable(r rune) bool {
	const nonJoiner, joiner = '\u200c', '\u200d'
	return r == unicode.ReplacementChar || !unicode.IsPrint(r) && !unicode.Is(unicode.Zs, r) && r != nonJoiner && r != joiner
}

// ASCIIControls escapes DEL and U+0080 to U+009F, which JSON allows in strings and terminals
// interpret.
func ASCIIControls(data []byte) []byte {
	var out []byte
	for _, r := range string(data) {
		if r >= 0x7f && unicode.IsControl(r) {
			out = fmt.Appendf(out, `\u%04x`, r)
		} else {
			out = utf8.AppendRune(out, r)
		}
	}
	return out
}

// Ago says how long before now an instant was, truncated to the largest unit; "" for the zero instant.
func Ago(t, now time.Time) string {
	switch d := now.Sub(t); {
	case t.IsZero():
		return ""
	case d < time.Second:
		return "now"
	case d < 2*time.Minute:
		return fmt.Sprintf("%ds ago", d/time.Second)
	case d < 2*time.Hour:
		return fmt.Sprintf("%dm ago", d/time.Minute)
	case d < 48*time.Hour:
		return fmt.Sprintf("%dh ago", d/time.Hour)
	default:
		return fmt.Sprintf("%dd ago", d/(24*time.Hour))
	}
}

// Instant writes an instant in UTC to the second, "" for none.
func Instant(i api.Instant) string {
	if i.IsZero() {
		return ""
	}
	return i.UTC().Format(InstantLayout)
}

// Span formats a range of firings, or a single one.
func Span(first, last api.Instant) string {
	if first.IsZero() || first.Equal(last.Time) {
		return Instant(last)
	}
	return Instant(first) + " to " + Instant(last)
}

// Seconds formats an API duration for display; "" for none.
func Seconds(seconds *float64) string {
	if seconds == nil {
		return ""
	}
	d := time.Duration(*seconds * float64(time.Second))
	switch {
	case d < time.Second:
		d = d.Round(time.Millisecond)
	case d < time.Minute:
		d = d.Round(100 * time.Millisecond)
	default:
		d = d.Round(time.Second)
	}
	return d.String()
}

// Count writes a number with its noun, in the plural unless it is one.
func Count(n int, noun string) string { return fmt.Sprintf("%d %s%s", n, noun, If(n != 1, "s")) }

// InstantLayout is the format of all times in texts. Every option that takes a time accepts it.
const InstantLayout = "2006-01-02 15:04:05Z07:00"

// OptionWords returns the words of an option for a command line, or nothing if its value is "".
func OptionWords(name, value string) []string {
	if value == "" {
		return nil
	}
	return []string{name, value}
}
