package schedule

import (
	"fmt"
	"strconv"
	"strings"
)

// monthDayItem parses an item of the day of month, including its special forms.
func (p *parser) monthDayItem(f *field, w word, text string) error {
	switch {
	case text == "l":
		p.calendar.fromEnd |= 1
	case text == "lw":
		p.calendar.lastWeekday = true
	case strings.HasPrefix(text, "l"):
		return p.fromLast(f, w, text)
	case strings.HasPrefix(text, "z"):
		return p.beforeLast(f, w, text)
	case strings.HasSuffix(text, "w"):
		return p.nearest(f, w, strings.TrimSuffix(text, "w"))
	case strings.HasPrefix(text, "w"):
		return p.fail(f, w, `"W" must follow a day`, `write for example "15W", or "LW" for the last weekday`)
	case strings.Contains(text, "#"):
		return p.fail(f, w, `"#" belongs in the day of week`, "")
	default:
		return p.rangeItem(f, w, text)
	}
	return nil
}

// fromLast parses L-n.
func (p *parser) fromLast(f *field, w word, text string) error {
	n, ok := strings.CutPrefix(text, "l-")
	if !ok || !digits(n) {
		return p.fail(f, w, "not a day", `write "L" for the last day, "L-3" for three days before it, "LW" for the last weekday`)
	}
	k, err := strconv.Atoi(n)
	switch {
	case err == nil && k == 0:
		return p.fail(f, w, "the offset must be at least 1", `write "L"`)
	case err != nil || k > 30:
		return p.fail(f, w, "the offset must be at most 30", `"L-1" to "L-30" count back from the last day`)
	}
	p.calendar.fromEnd |= 1 << k
	return nil
}

// beforeLast parses Zn and Za-b, an older way to write L-n.
func (p *parser) beforeLast(f *field, w word, text string) error {
	a, b, ok := digitRange(text[1:])
	if !ok || a > b {
		return p.fail(f, w, "not a day", `write "L-3" for three days before the last`)
	}
	var instead []string
	for ; a <= b; a++ {
		p.calendar.fromEnd |= 1 << a
		instead = append(instead, lastMinus(a))
	}
	p.warn("day of month: %q is deprecated, write %q", w.text, strings.Join(instead, ","))
	return nil
}

// nearest parses the n of nW.
func (p *parser) nearest(f *field, w word, text string) error {
	if text == "" {
		return p.fail(f, w, `"W" needs a day`, `write for example "15W", or "LW" for the last weekday`)
	}
	if strings.Contains(text, "-") {
		hint := `write for example "15W"`
		if !strings.HasPrefix(text, "l") {
			hint = `write them one by one, such as "14W,15W", or restrict the day of week to mon-fri`
		}
		return p.fail(f, w, `"W" takes a single day`, hint)
	}
	if !digits(text) {
		return p.fail(f, w, "not a day", `write for example "15W"`)
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 || n > 31 {
		return p.fail(f, w, fmt.Sprintf("out of range, days are %s", f.allowed()), "")
	}
	p.calendar.nearWeekday |= 1 << n
	return nil
}

// weekdayItem parses an item of the day of week, including its special forms.
func (p *parser) weekdayItem(f *field, w word, text string) error {
	if day, week, ok := strings.Cut(text, "#"); ok {
		return p.nthWeekday(f, w, day, week)
	}
	if strings.HasPrefix(text, "l") {
		return p.lastWeekdays(f, w, text[1:])
	}
	if day, ok := strings.CutSuffix(text, "l"); ok {
		hint := ""
		if d, ok := f.single(day); ok {
			hint = fmt.Sprintf("write %q for the last such weekday of the month", "L"+strconv.Itoa(d))
		}
		return p.fail(f, w, "not a day", hint)
	}
	if strings.Contains(text, "w") {
		if _, named := f.named(text[:min(3, len(text))]); !named {
			return p.fail(f, w, `"W" belongs in the day of month`, `write "mon-fri" for every weekday`)
		}
	}
	return p.rangeItem(f, w, text)
}

// nthWeekday parses d#n.
func (p *parser) nthWeekday(f *field, w word, day, week string) error {
	d, ok := f.single(day)
	if !ok {
		return p.fail(f, w, "expected a single day", `write one day before "#", such as "mon#1" for the first Monday`)
	}
	n, ok := digit(week, 5)
	if !ok || n == 0 {
		return p.fail(f, w, fmt.Sprintf("invalid week %q", week),
			fmt.Sprintf("write a week from 1 to 5, or %q for the last such weekday of the month", "L"+strconv.Itoa(d%7)))
	}
	p.calendar.nth[n] |= 1 << (d % 7)
	return nil
}

// lastWeekdays parses what follows L: a day, or a range of days.
func (p *parser) lastWeekdays(f *field, w word, text string) error {
	a, b, ok := digitRange(text)
	if !ok {
		hint := `write for example "L5" for the last Friday of the month; the last day of the month is "L" in the day of month`
		if d, ok := f.single(text); ok {
			hint = fmt.Sprintf("write %q", "L"+strconv.Itoa(d))
		}
		return p.fail(f, w, `"L" needs a weekday number`, hint)
	}
	if a > b {
		p.warn("day of week: %q runs backwards and matches nothing; list the days one by one, such as \"L5,L6,L0\"", w.text)
	}
	for ; a <= b; a++ {
		p.calendar.lastDow |= 1 << (a % 7)
	}
	return nil
}

// single parses one number or name of f.
func (f *field) single(text string) (int, bool) {
	if n, ok := f.named(text); ok {
		return n, true
	}
	return digit(text, f.max)
}

// digit parses a single digit from 0 to most.
func digit(text string, most int) (int, bool) {
	if len(text) != 1 || !digits(text) || int(text[0]-'0') > most {
		return 0, false
	}
	return int(text[0] - '0'), true
}

// digitRange parses a digit from 0 to 7, or a range of two.
func digitRange(text string) (a, b int, ok bool) {
	from, to, ranged := strings.Cut(text, "-")
	a, okA := digit(from, 7)
	if !ranged {
		return a, a, okA
	}
	b, okB := digit(to, 7)
	return a, b, okA && okB
}
