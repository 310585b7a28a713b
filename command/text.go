package command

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

// pairs prints a name and a value per line, aligned.
func pairs(w io.Writer, rows [][2]string) {
	tw := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, row := range rows {
		_, _ = fmt.Fprintf(tw, "%s\t%s\n", row[0], plain(row[1]))
	}
	_ = tw.Flush()
}

// labelledLines returns a row of pairs for each line of a text, with the label in the first. An empty text has none.
func labelledLines(label, text string) (rows [][2]string) {
	for line := range strings.Lines(text) {
		rows = append(rows, [2]string{plain(label), strings.TrimSuffix(line, "\n")})
		label = ""
	}
	return rows
}

// prefixed returns text after a prefix, or "" if text is empty.
func prefixed[T ~string](prefix string, text T) string {
	return textIf(text != "", prefix+string(text))
}

// textIf returns text if a condition holds, and otherwise "".
func textIf(condition bool, text string) string {
	if condition {
		return text
	}
	return ""
}

// join joins the texts that are not empty.
func join(separator string, texts ...string) string {
	return strings.Join(slices.DeleteFunc(texts, func(text string) bool { return text == "" }), separator)
}

// plain returns text in one line with control sequences escaped: names and errors come from
// other machines.
func plain(text string) string {
	return escapeControls(strings.ReplaceAll(strings.ReplaceAll(text, "\n", " "), "\t", " "))
}

// escapeControls escapes control sequences except tabs.
func escapeControls(text string) string {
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

// asciiControls escapes DEL and U+0080 to U+009F, which JSON allows in strings and terminals
// interpret.
func asciiControls(data []byte) []byte {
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

// ago says how long before now an instant was, truncated to the largest unit; "" for the zero instant.
func ago(t, now time.Time) string {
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

// instantText writes an instant in UTC to the second, "" for none.
func instantText(i api.Instant) string {
	if i.IsZero() {
		return ""
	}
	return i.UTC().Format(instantLayout)
}

// spanText formats a range of firings, or a single one.
func spanText(first, last api.Instant) string {
	if first.IsZero() || first.Equal(last.Time) {
		return instantText(last)
	}
	return instantText(first) + " to " + instantText(last)
}

// secondsText formats an API duration for display; "" for none.
func secondsText(seconds *float64) string {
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

// count writes a number with its noun, in the plural unless it is one.
func count(n int, noun string) string { return fmt.Sprintf("%d %s%s", n, noun, textIf(n != 1, "s")) }

// instantLayout is the format of all times in texts. Every option that takes a time accepts it.
const instantLayout = "2006-01-02 15:04:05Z07:00"

// optionWords returns the words of an option for a command line, or nothing if its value is "".
func optionWords(name, value string) []string {
	if value == "" {
		return nil
	}
	return []string{name, value}
}
