package schedule

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// The fields in the order of the seven-field form.
const (
	fieldSecond = iota
	fieldMinute
	fieldHour
	fieldDayOfMonth
	fieldMonth
	fieldDayOfWeek
	fieldYear
)

// field describes one position of a schedule.
type field struct {
	index    int
	name     string
	min, max int
	names    []string // three letters each, from the value min on
}

var fields = [...]field{
	{fieldSecond, "second", 0, 59, nil},
	{fieldMinute, "minute", 0, 59, nil},
	{fieldHour, "hour", 0, 23, nil},
	{fieldDayOfMonth, "day of month", 1, 31, nil},
	{fieldMonth, "month", 1, 12, strings.Fields("jan feb mar apr may jun jul aug sep oct nov dec")},
	{fieldDayOfWeek, "day of week", 0, 7, strings.Fields("sun mon tue wed thu fri sat")},
	{fieldYear, "year", firstYear, lastYear, nil},
}

// fieldValues is what a field selects.
type fieldValues struct {
	all  bool // every value, whatever else is listed
	star bool // "*" or "?" occurs, maybe with a step: cron's mark of an open day field
	open bool // "*" or an open step occurs

	classic []string // the values, ranges and steps, which robfig/cron expands
}

func (p *parser) field(f *field, w word) error {
	offset := w.offset
	for text := range strings.SplitSeq(w.text, ",") {
		if text == "" {
			return p.fail(f, w, "empty list item", "remove the extra comma")
		}
		if err := p.item(f, word{text, offset}); err != nil {
			return err
		}
		offset += len(text) + 1
	}
	return nil
}

// item parses one element of a field's list.
func (p *parser) item(f *field, w word) error {
	switch text, v := lower(w.text), &p.parsed[f.index]; {
	case text == "?" && f.unit() != "day":
		return p.fail(f, w, `"?" is only allowed in the two day fields`, `write "*"`)
	case text == "*" || text == "?":
		v.all, v.star, v.open = true, true, true
		return nil
	case f.index == fieldDayOfMonth:
		return p.monthDayItem(f, w, text)
	case f.index == fieldDayOfWeek:
		return p.weekdayItem(f, w, text)
	default:
		return p.rangeItem(f, w, text)
	}
}

// rangeItem checks the forms that all fields share. The errors of robfig/cron have no position and no hint.
func (p *parser) rangeItem(f *field, w word, text string) error {
	base, step, stepped := strings.Cut(text, "/")
	from, to, ranged := strings.Cut(base, "-")
	var lo, hi int
	var err error
	switch {
	case base == "*":
		lo, hi = f.min, f.top()
	case base == "?":
		return p.fail(f, w, `"?" takes no step`, fmt.Sprintf("write %q", "*/"+step))
	default:
		if lo, err = p.value(f, w, from); err != nil {
			return err
		}
		hi = lo
		if ranged {
			if hi, err = p.value(f, w, to); err != nil {
				return err
			}
		} else if stepped {
			hi = f.top()
			if lo > hi {
				return p.fail(f, w, "a step from Sunday must start at 0", fmt.Sprintf("write %q", "0/"+step))
			}
		}
	}
	if ranged {
		if f.index == fieldDayOfWeek && hi == 0 {
			hi = lastSunday
			if lo == 0 {
				p.warn("day of week: %q is the whole week, Sunday to Sunday; write %q for Sunday alone", w.text, from)
			}
		}
		if lo > hi {
			return p.fail(f, w, "the range runs backwards", reversedHint(f, from, to, lo, hi))
		}
	}
	v, n := &p.parsed[f.index], 1
	if stepped {
		if n, err = p.step(f, w, step, lo); err != nil {
			return err
		}
		v.star, v.open = v.star || base == "*", v.open || !ranged
	}
	switch {
	case f.index == fieldYear:
		p.calendar.years.add(lo, hi, n)
	case f.index == fieldDayOfWeek && hi == lastSunday:
		v.classic = append(v.classic, untilSunday(lo, n)...)
	default:
		v.classic = append(v.classic, text)
	}
	return nil
}

// top is the highest value that "*" and open steps reach.
func (f *field) top() int {
	if f.index == fieldDayOfWeek {
		return 6
	}
	return f.max
}

// step parses a step that starts at the value from.
func (p *parser) step(f *field, w word, text string, from int) (int, error) {
	if !digits(text) {
		return 0, p.fail(f, w, fmt.Sprintf("%q is not a step", text), "a step must be a positive whole number")
	}
	n, err := strconv.Atoi(text)
	switch {
	case err == nil && n == 0:
		return 0, p.fail(f, w, "a step of 0", fmt.Sprintf("a step is at least 1; write \"*\" for every %s", f.unit()))
	case err != nil || n > f.max-from: // from+n can overflow
		hint := fmt.Sprintf("write %q", strconv.Itoa(from))
		if f.names != nil && from <= f.top() && strings.ContainsFunc(w.text, unicode.IsLetter) {
			hint = fmt.Sprintf("write %q", f.nameOf(from))
		}
		if most := f.max - from; most >= 1 {
			hint += fmt.Sprintf(", or a step of at most %d", most)
		}
		return 0, p.fail(f, w, fmt.Sprintf("a step of %s from %d goes past %d", text, from, f.max), hint)
	}
	return n, nil
}

// unit is what one value of the field is called.
func (f *field) unit() string {
	if f.index == fieldDayOfMonth || f.index == fieldDayOfWeek {
		return "day"
	}
	return f.name
}

// value parses a number or a name that is part of the item w.
func (p *parser) value(f *field, w word, text string) (int, error) {
	if n, ok := f.named(text); ok {
		return n, nil
	}
	at := within(w, text)
	switch {
	case text == "":
		return 0, p.fail(f, w, "a value is missing", "values are "+f.allowed())
	case !digits(text):
		return 0, p.fail(f, at, "invalid value", unknownValueHint(f, text))
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < f.min || n > f.max {
		return 0, p.fail(f, at, fmt.Sprintf("out of range, values are %s", f.allowed()), rangeHint(f, n))
	}
	return n, nil
}

// within returns the original text and offset of a lower-cased part of an item.
func within(w word, part string) word {
	if i := strings.Index(lower(w.text), part); i >= 0 {
		return word{w.text[i : i+len(part)], w.offset + i}
	}
	return w
}

// lower converts only ASCII letters, so that offsets are preserved even in invalid UTF-8.
func lower(s string) string {
	b := []byte(s)
	for i, c := range b {
		if 'A' <= c && c <= 'Z' {
			b[i] = c + 'a' - 'A'
		}
	}
	return string(b)
}

// named returns the value of a three-letter name.
func (f *field) named(text string) (int, bool) {
	i := slices.Index(f.names, text)
	return f.min + i, i >= 0
}

func (f *field) nameOf(n int) string { return f.names[(n-f.min)%len(f.names)] }

// allowed describes the values of the field.
func (f *field) allowed() string {
	s := fmt.Sprintf("%d to %d", f.min, f.max)
	if f.names != nil {
		s += " or " + f.nameOf(f.min) + " to " + f.nameOf(f.top())
	}
	return s
}
