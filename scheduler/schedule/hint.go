package schedule

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/agext/levenshtein"
)

// suggestSeconds adds a hint to an error in six fields if they are valid with seconds first.
func (p *parser) suggestSeconds(err error) {
	seven := strings.Join(strings.Fields(p.text), " ") + " *"
	e, ok := errors.AsType[*Error](err)
	if _, err := Parse(seven, ""); ok && err == nil {
		e.Hint = fmt.Sprintf("six fields end with the year (minute, hour, day of month, month, day of week, year); if the first one is meant as seconds, write %q", seven)
	}
}

// rangeHint returns the hint for a number that is out of range.
func rangeHint(f *field, n int) string {
	switch {
	case f.index == fieldHour && n == 24:
		return `write "0" for midnight`
	case n == 60 && f.max == 59:
		return `write "0"`
	case f.index == fieldDayOfMonth && n > f.max:
		return `write "L" for the last day`
	case f.index == fieldYear && n < 100:
		return "write all four digits"
	}
	return ""
}

// unknownValueHint returns the hint for a text that is neither a number nor a name of the field.
func unknownValueHint(f *field, text string) string {
	for i := range fields {
		other := &fields[i]
		if len(text) < 3 || other.names == nil {
			continue
		}
		n, ok := other.named(text[:3])
		if !ok || !strings.HasPrefix(longName(other, n), text) {
			continue
		}
		if other == f {
			return fmt.Sprintf("write %q", text[:3])
		}
		return fmt.Sprintf("%q belongs in the field %s; the order is minute, hour, day of month, month, day of week", text, other.name)
	}
	switch text[0] {
	case '"', '\'':
		return "remove the quotes inside the value"
	case 'h':
		if text == "h" || text[1] == '(' {
			return "hashed values need a job name: write a number"
		}
	case 'l', 'w', 'z', '#':
		return "L, W and # belong in the day fields"
	case '-', '+':
		return "remove the sign"
	}
	if strings.Contains(text, "~") {
		return "random values are not supported: write a number"
	}
	return "values are " + f.allowed()
}

// longName is the English name that a three-letter name abbreviates.
func longName(f *field, n int) string {
	if f.index == fieldMonth {
		return strings.ToLower(time.Month(n).String())
	}
	return strings.ToLower(time.Weekday(n).String())
}

// reversedHint spells out what a range from > to probably means.
func reversedHint(f *field, from, to string, lo, hi int) string {
	if f.index == fieldYear {
		return fmt.Sprintf("write %q", to+"-"+from)
	}
	low, spell := f.min, strconv.Itoa
	if f.index == fieldDayOfWeek {
		low = 1 // the first part reaches Sunday already
	}
	if _, named := f.named(from); named {
		spell = f.nameOf
	}
	upper, lower := from+"-"+spell(f.max), spell(low)+"-"+to
	if lo == f.max {
		upper = from
	}
	if hi == low {
		lower = to
	}
	return fmt.Sprintf("write %q", upper+","+lower)
}

// nearestMacro returns the macro that was probably meant, or "".
func nearestMacro(text string) string {
	text = strings.ToLower(strings.Join(strings.Fields(text), ""))
	best, least := "", 3
	for _, m := range append(macros[:], macro{name: "@reboot"}, macro{name: manual}) {
		if d := levenshtein.Distance(text, m.name, nil); d < least && len(text) <= len(m.name)+1 { // @biweekly is not a typing error.
			best, least = m.name, d
		}
	}
	return best
}
