package schedule

import (
	"fmt"
	"strings"
	"time"

	"github.com/yacron2/yacron2/internal/clip"
	"github.com/yacron2/yacron2/internal/timetext"
)

// maxScheduleText bounds the text of a schedule, in bytes. Listing every value of
// every field takes less than 1,200.
const maxScheduleText = 4096

// macro is a name for a schedule.
type macro struct{ name, fields string }

var macros = [...]macro{
	{"@yearly", "0 0 1 1 *"},
	{"@annually", "0 0 1 1 *"},
	{"@monthly", "0 0 1 * *"},
	{"@weekly", "0 0 * * 0"},
	{"@daily", "0 0 * * *"},
	{"@midnight", "0 0 * * *"},
	{"@hourly", "0 * * * *"},
}

// Parse parses a schedule of one of these forms:
//
//   - five fields: minute, hour, day of month, month, day of week;
//   - six fields: the same and the year;
//   - seven fields: second, then those six;
//   - @yearly, @annually, @monthly, @weekly, @daily, @midnight, @hourly;
//   - @every and a duration of whole seconds such as 90s, 1h30m or 7d, counted from
//     the start of 1970 in UTC;
//   - @reboot;
//   - manual, which never fires.
//
// A field is a comma-separated list of *, */step, value, value/step, low-high and
// low-high/step; months and days of the week have three-letter names; the two day
// fields may also be "?". Day of month takes L (last day), L-n (n days before it),
// nW (the weekday nearest to day n) and LW (the last weekday); day of week takes d#n
// (the n-th of the month) and Ln (the last of the month).
//
// dayMatch says how the two day fields combine. The error is a *Error.
func Parse(text string, dayMatch DayMatch) (*Schedule, error) {
	p := parser{text: text, s: &Schedule{text: text}}
	if err := p.parse(dayMatch); err != nil {
		return nil, err
	}
	return p.s, nil
}

type parser struct {
	text     string // as written, for errors
	s        *Schedule
	calendar calendar // gets L, W, # and years item by item, and the classic values at the end
	parsed   [len(fields)]fieldValues
}

// word is a part of the text and where it begins.
type word struct {
	text   string
	offset int
}

// fail returns an error about w. f is nil if it concerns the whole schedule.
func (p *parser) fail(f *field, w word, reason, hint string) error {
	e := &Error{Text: p.text, Value: w.text, Offset: w.offset, Reason: reason, Hint: hint}
	if f != nil {
		e.Field = f.name
	}
	return e
}

func (p *parser) warn(format string, args ...any) {
	p.s.warnings = append(p.s.warnings, fmt.Sprintf(format, args...))
}

func (p *parser) parse(dayMatch DayMatch) error {
	whole := word{text: p.text}
	switch dayMatch {
	case "", DayMatchAnd, DayMatchOr:
	default:
		return p.fail(nil, whole, fmt.Sprintf("unknown day rule %q", string(dayMatch)), `the day rules are "and" and "or"`)
	}
	if len(p.text) > maxScheduleText {
		return p.fail(nil, whole, fmt.Sprintf("longer than %d bytes", maxScheduleText), "")
	}
	words := split(p.text)
	if len(words) == 0 {
		return p.fail(nil, whole, "empty", `write five fields, such as "0 3 * * *" for every day at 03:00`)
	}
	if len(words) == 1 && words[0].text == manual {
		p.s.firings, p.s.canonical = union(nil), manual
		return nil
	}
	if strings.HasPrefix(words[0].text, "@") {
		return p.macro(words)
	}
	return p.fields(words, dayMatch)
}

// split is like strings.Fields, but keeps the offsets.
func split(text string) []word {
	words, end := make([]word, 0, len(fields)), 0
	for field := range strings.FieldsSeq(text) {
		begin := end + strings.Index(text[end:], field)
		words, end = append(words, word{field, begin}), begin+len(field)
	}
	return words
}

// macro parses a schedule that begins with "@".
func (p *parser) macro(words []word) error {
	whole := word{text: p.text}
	if strings.TrimSpace(p.text) != p.text {
		return p.fail(nil, whole, "spaces around a macro", fmt.Sprintf("write %q", strings.TrimSpace(p.text)))
	}
	if words[0].text == "@every" {
		return p.every(words[1:])
	}
	if strings.EqualFold(words[0].text, "@at") {
		const hint = `to run a job once, add the year as a sixth field: "30 14 24 6 * 2040" is 14:30 on 24 June 2040`
		return p.fail(nil, whole, "unknown macro", hint)
	}
	if p.text == "@reboot" {
		p.s.firings, p.s.canonical = union(nil), p.text
		return nil
	}
	for _, m := range macros {
		if p.text == m.name {
			return p.fields(split(m.fields), DayMatchAnd)
		}
	}
	hint := "the macros are @yearly, @annually, @monthly, @weekly, @daily, @midnight, @hourly, @every and @reboot"
	if name := nearestMacro(p.text); name != "" {
		hint = fmt.Sprintf("write %q", name)
	}
	return p.fail(nil, whole, "unknown macro", hint)
}

// every parses what follows @every.
func (p *parser) every(words []word) error {
	const example = `write for example "@every 90s" or "@every 1h30m"`
	if len(words) != 1 {
		return p.fail(nil, word{text: p.text}, "@every takes one duration", example)
	}
	w := words[0]
	d, err := timetext.ParseDuration(w.text)
	if err != nil {
		d, err = time.ParseDuration(w.text) // it also takes a sign
	}
	if err != nil {
		hint := example
		if digits(w.text) {
			hint = fmt.Sprintf("write %q", w.text+"s")
		}
		return p.fail(nil, w, "not a duration", hint)
	}
	switch {
	case d < time.Second:
		return p.fail(nil, w, "shorter than a second", example)
	case d%time.Second != 0:
		return p.fail(nil, w, "not a whole number of seconds", fmt.Sprintf("write %q", "@every "+d.Truncate(time.Second).String()))
	}
	p.s.firings, p.s.canonical = interval(d/time.Second), "@every "+d.String()
	return nil
}

// fields parses five to seven fields into the schedule.
func (p *parser) fields(words []word, dayMatch DayMatch) error {
	if len(words) < 5 || len(words) > 7 {
		return p.wrongCount(words)
	}
	first := fieldSecond
	if len(words) < 7 {
		first = fieldMinute
		p.parsed[fieldSecond].classic = []string{"0"}
	}
	p.parsed[fieldYear].all = len(words) == 5
	for i, w := range words {
		if err := p.field(&fields[first+i], w); err != nil {
			if len(words) == 6 {
				p.suggestSeconds(err)
			}
			return err
		}
	}
	values, err := p.expandClassic()
	if err != nil {
		return p.fail(nil, word{text: p.text}, err.Error(), "")
	}
	p.calendar.values = values
	p.build(dayMatch)
	return nil
}

func (p *parser) wrongCount(words []word) error {
	whole := word{text: p.text}
	hint := "the fields are minute, hour, day of month, month, day of week; an optional sixth field is the year, and a schedule with seven fields begins with the seconds"
	reason := fmt.Sprintf("%d fields instead of 5, 6 or 7", len(words))
	if len(words) == 1 {
		reason = "one field instead of 5, 6 or 7"
		if name := nearestMacro("@" + words[0].text); name != "" {
			hint = fmt.Sprintf("write %q", name)
		}
	}
	if strings.ContainsAny(words[0].text[:1], `"'`) {
		hint = "remove the quotes inside the value"
	}
	return p.fail(nil, whole, reason, hint)
}

// build turns the parsed fields into the calendar.
func (p *parser) build(dayMatch DayMatch) {
	s, c := p.s, &p.calendar
	if p.parsed[fieldYear].all {
		c.years = yearSet{1<<64 - 1, 1<<64 - 1, 1<<64 - 1}
	}
	s.fixed = !p.parsed[fieldHour].open && c.values.Hour != allHours &&
		!p.parsed[fieldMinute].open && c.values.Minute != allSixty

	dom, dow := &p.parsed[fieldDayOfMonth], &p.parsed[fieldDayOfWeek]
	bothRestricted := !dom.star && !dow.star
	anyDom, anyDow := c.values.Dom == allDays, c.values.Dow == allWeekday
	switch {
	case bothRestricted && dayMatch == DayMatchOr:
		c.either = !anyDom && !anyDow
		if !c.either { // one of them matches every day
			c.values.Dom, c.values.Dow = allDays, allWeekday
		}
	case bothRestricted && !anyDom && !anyDow:
		s.bothDays = true
	}
	c.simplify()
	if _, ok := c.next(firstCivil); !ok {
		p.warn("no date matches: it never fires")
	}
	result := &spec{*c, s.fixed}
	s.firings, s.canonical = result, result.canonical()
}

// simplify removes redundant days, so that equivalent schedules have equal calendars.
func (c *calendar) simplify() {
	if c.values.Dom == allDays {
		c.fromEnd, c.nearWeekday, c.lastWeekday = 0, 0, false
	}
	if c.fromEnd&1 != 0 {
		c.values.Dom &^= 1 << 31 // day 31 is the last day wherever it exists
	}
	plain := uint8(c.values.Dow) //nolint:gosec // seven days
	for n := range c.nth {
		c.nth[n] &^= plain
	}
	// A fifth weekday is always the last of its month.
	c.lastDow &^= plain
	c.nth[5] &^= c.lastDow
}

func digits(s string) bool { return s != "" && strings.Trim(s, "0123456789") == "" }

// Error describes an invalid schedule and how to fix it.
type Error struct {
	Text   string // the whole schedule as written
	Field  string // "minute", "day of month", ...; "" if the whole text is meant
	Value  string // the offending part of Text
	Offset int    // where Value begins in Text, in bytes
	Reason string // what is wrong with Value
	Hint   string // what to do about it; may be ""
}

// Error names the field, the offending text, the reason and the remedy in one line.
func (e *Error) Error() string {
	text := fmt.Sprintf("schedule %q: ", shorten(e.Text))
	if e.Field != "" {
		text += e.Field + ": "
	}
	if e.Value != "" && e.Value != e.Text {
		text += fmt.Sprintf("%q: ", shorten(e.Value))
	}
	return text + strings.TrimSuffix(e.Reason+"; "+e.Hint, "; ")
}

// shorten truncates user input for an error message.
func shorten(s string) string { return clip.Text(s, 80, "...") }
