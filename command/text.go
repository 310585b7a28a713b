package command

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"
	"unicode"
	"unicode/utf8"
)

// table prints aligned rows under a header. Empty cells show as a dash. An optional column is omitted
// if all its cells are empty.
func table(w io.Writer, header []string, rows [][]string, optional ...string) {
	hidden := make([]bool, len(header))
	for i, name := range header {
		hidden[i] = slices.Contains(optional, name) && !slices.ContainsFunc(rows, func(row []string) bool { return row[i] != "" })
	}
	buffered := bufio.NewWriter(w) // tabwriter writes each cell separately
	tw := tabwriter.NewWriter(buffered, 0, 0, 2, ' ', 0)
	for _, row := range append([][]string{header}, rows...) {
		var cells []string
		for i, cell := range row {
			if !hidden[i] {
				cells = append(cells, cmp.Or(plain(cell), "-"))
			}
		}
		_, _ = fmt.Fprintln(tw, strings.Join(cells, "\t"))
	}
	_ = tw.Flush()
	_ = buffered.Flush()
}

// section prints a blank line and a table, unless there are no rows.
func (e *Env) section(header []string, rows [][]string) {
	if len(rows) > 0 {
		e.printf("\n")
		table(e.Stdout, header, rows)
	}
}

// prefixed returns text after a prefix, or "" if text is empty.
func prefixed[T ~string](prefix string, text T) string {
	if text == "" {
		return ""
	}
	return prefix + string(text)
}

// pairs prints a name and a value a line, aligned.
func pairs(w io.Writer, rows [][2]string) {
	tw := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, row := range rows {
		_, _ = fmt.Fprintf(tw, "%s\t%s\n", row[0], plain(row[1]))
	}
	_ = tw.Flush()
}

// plain returns text in one line with control sequences escaped: names and errors come from
// other machines.
func plain(text string) string {
	return escapeControls(strings.ReplaceAll(strings.ReplaceAll(text, "\n", " "), "\t", " "))
}

// escapeControls escapes control sequences except tabs.
func escapeControls(text string) string {
	if strings.IndexFunc(text, unprintable) < 0 {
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

// setInstant returns the setter of an option that names an instant: in RFC 3339 form,
// as the tables show it, or as a date, which means midnight UTC.
func setInstant(at *time.Time) func(string) error {
	return func(value string) error {
		for _, layout := range []string{time.RFC3339, "2006-01-02 15:04:05Z07:00", time.DateOnly} {
			if t, err := time.Parse(layout, value); err == nil {
				*at = t
				return nil
			}
		}
		return errors.New("expected a time such as 2026-03-29T01:30:00Z or 2026-03-29")
	}
}

// ago says in words how long before now an instant was, "" for the zero instant.
func ago(t, now time.Time) string {
	if t.IsZero() {
		return ""
	}
	d := max(now.Sub(t), 0)
	if d < time.Second {
		return "now"
	}
	return short(d) + " ago"
}

// short formats a duration truncated to its largest unit.
func short(d time.Duration) string {
	switch {
	case d < 2*time.Minute:
		return strconv.Itoa(int(d/time.Second)) + "s"
	case d < 2*time.Hour:
		return strconv.Itoa(int(d/time.Minute)) + "m"
	case d < 48*time.Hour:
		return strconv.Itoa(int(d/time.Hour)) + "h"
	}
	return strconv.Itoa(int(d/(24*time.Hour))) + "d"
}

// shortID returns the first digits of a job-set id, enough to compare by eye.
func shortID(id string) string {
	const digits = 12
	if _, hex, ok := strings.Cut(id, ":"); ok {
		id = hex
	}
	return id[:min(len(id), digits)]
}

// count writes a number with its noun, in the plural unless it is one.
func count(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return fmt.Sprintf("%d %s", n, noun)
}
