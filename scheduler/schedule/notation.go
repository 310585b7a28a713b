package schedule

import (
	"strconv"
	"strings"
	"time"

	"github.com/yacron2/yacron2/internal/lazyregexp"
)

const (
	monthName = `(?:jan(?:uary)?|feb(?:ruary)?|mar(?:ch)?|apr(?:il)?|may|june?|july?|aug(?:ust)?|sep(?:t|tember)?|oct(?:ober)?|nov(?:ember)?|dec(?:ember)?)`
	dayNumber = `\d\d?(?:st|nd|rd|th)?`
)

var (
	// numericDate also matches what is attached to a date, so that 2030-12-24/25 is reported.
	numericDate = lazyregexp.New(`[\d*]+[-./]\d+[-./]\d+(?:\s*\.\.\s*|:\d|[\w*./–-])*`)
	// wordyDate matches the notations that also occur in names and descriptions.
	wordyDate = lazyregexp.New(`(?i)\b(?:` + dayNumber + `(?: of |[-./ ]+)` + monthName + `[-./, ]+\d{4}\b|` +
		monthName + `[-./ ]+` + dayNumber + `[-./, ]+\d{4}\b|\d{4}[-./ ]` + monthName + `[-./ ]\d\d?\b|` +
		`\d{4} ?[年년] ?\d\d? ?[月월] ?\d\d? ?[日일]|\d{4}\. \d\d?\. \d\d?\b|\d\d?\. \d\d?\. \d{4}\b)|^(?:19|20)\d{6}\b`)
	// commaInDate matches "December 25, 2030", which must not be split into two cells.
	commaInDate = lazyregexp.New(`(?i)(\b` + monthName + `\.? ` + dayNumber + `),( \d{4}\b)`)
	midnight    = lazyregexp.New(`(?i)(\d)[T ]+(?:00?:00(?::00(?:\.0+)?)?(?:Z|[-+]\d\d:?\d\d)?|12:00(?::00)? ?AM)($|[^\w:.])`)
	// identifier matches URLs and UUIDs, parts of which can look like dates.
	identifier = lazyregexp.New(`(?i)https?://[^\s,;|]+|\b[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}\b`)

	dateParts  = lazyregexp.New(`(?i)\d+|` + monthName)
	threeParts = lazyregexp.New(`^\d+[-./]\d+[-./]\d+\.?$`)
	dateShape  = lazyregexp.New(`^(?:\d{4}|\*)\D\d\d?\D\d\d?(?:\D|$)|^\d\d?\D\d\d?\D(?:\d\d|\d{4})(?:\D|$)`)
	isoDate    = lazyregexp.New(`^(?:\d{4}|\*)-`)
)

// mention is a text in a cell that looks like a date.
type mention struct {
	text    string
	column  int
	numeric bool // three numbers with separators
	alone   bool // the cell has no other digits
	whole   bool // the cell has nothing else
}

func hasDigit(text string) bool { return strings.ContainsAny(text, "0123456789") }

// mentions returns the dates in a cell; more than a few are not needed to reject it.
func mentions(cell string, column int) (found []mention) {
	if !hasDigit(cell) {
		return nil
	}
	if strings.Contains(cell, ":") || strings.Count(cell, "-") > 3 {
		cell = midnight().ReplaceAllString(identifier().ReplaceAllString(cell, " "), "$1$2")
	}
	at, numeric := numericDate().FindAllStringIndex(cell, 8), true
	if at == nil {
		at, numeric = wordyDate().FindAllStringIndex(cell, 8), false
	}
	for _, m := range at {
		rest := cell[:m[0]] + cell[m[1]:]
		found = append(found, mention{cell[m[0]:m[1]], column, numeric, !hasDigit(rest), strings.TrimSpace(rest) == ""})
	}
	return found
}

// fields returns the three numbers of a date in the order of writing, with the month first if it
// is a name. yearLast is true if the first two may be in either order.
func (m mention) fields() (n [3]int, yearLast, ok bool) {
	parts := dateParts().FindAllString(m.text, 4)
	if len(parts) == 1 && len(m.text) == len("20060102") {
		parts = []string{m.text[:4], m.text[4:6], m.text[6:]}
	}
	if len(parts) != 3 || m.numeric && !threeParts().MatchString(m.text) {
		return n, false, false
	}
	named := -1
	for i, part := range parts {
		if n[i], _ = strconv.Atoi(part); !hasDigit(part) {
			month, _ := time.Parse("Jan", part[:3]) // it matched monthName
			n[i], named = int(month.Month()), i
		}
	}
	switch {
	case len(parts[0]) == 4 && named != 0:
		return n, false, true
	case named >= 0:
		return [3]int{n[2], n[named], n[1-named]}, false, true //nolint:gosec // wordyDate has the month first or second
	}
	return n, true, len(parts[2]) == 4
}

// dayOrders records, for each separator, where a file has the day in dates with the year last.
// Only a number above 12 shows that.
type dayOrders map[byte][2]bool

func (m mention) separator() byte { return m.text[strings.IndexAny(m.text, "-./")] }

func (o dayOrders) add(m mention) {
	if n, yearLast, ok := m.fields(); ok && yearLast {
		seen := o[m.separator()]
		o[m.separator()] = [2]bool{seen[0] || n[0] > 12, seen[1] || n[1] > 12}
	}
}

// date reads a single date of any year.
func (o dayOrders) date(m mention, line int) (time.Time, *DateError) {
	fail := func(reason, hint string) (time.Time, *DateError) {
		return time.Time{}, dateErrorf(line, hint, "%.40q %s", m.text, reason)
	}
	const yearFirst = "write the year first, with four digits: 2030-12-25"
	n, yearLast, ok := m.fields()
	switch {
	case !ok && yearLast && dateShape().MatchString(m.text):
		return fail("is ambiguous: the year has two digits", yearFirst)
	case !ok:
		return fail("is not a date", dateHint)
	case !m.alone && !isoDate().MatchString(m.text): // 24.-26.12.2030
		return fail("is next to other numbers, which may be part of the date", "put the date in a column of its own, or "+dateHint)
	case yearLast:
		switch seen := o[m.separator()]; {
		case seen[0] && seen[1]:
			return fail("is ambiguous: the file has dates with the day first and with the month first", yearFirst)
		case seen[0] || n[0] == n[1]:
			n = [3]int{n[2], n[1], n[0]}
		case seen[1]:
			n = [3]int{n[2], n[0], n[1]}
		default:
			return fail("is ambiguous: the day or the month may be first", yearFirst)
		}
	}
	date := time.Date(n[0], time.Month(n[1]), n[2], 0, 0, 0, 0, time.UTC)
	switch {
	case int(date.Month()) != n[1] || date.Day() != n[2] || date.Year() != n[0]:
		return fail("is not a date", dateHint)
	case n[0] < 1800 || n[0] >= 2200: // a typing error, or another calendar
		return fail("is not a date between 1970 and 2099", dateHint)
	}
	return date, nil
}
