package crontab

import (
	"hash/fnv"
	"math/bits"
	"slices"
	"strconv"
	"strings"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/internal/lazyregexp"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

// cronField describes one of cron's five time fields.
type cronField struct {
	name      string
	low, high int
	names     []string // of the values from low on
}

// Indexes of the day fields in cronFields.
const (
	cronMonthDay = 2
	cronWeekday  = 4
)

var cronFields = [...]cronField{
	{"minute", 0, 59, nil},
	{"hour", 0, 23, nil},
	{"day of month", 1, 31, nil},
	{"month", 1, 12, strings.Split(timeNames, "|")[7:]},
	{"day of week", 0, 7, strings.Split(timeNames, "|")[:7]},
}

// neverFires is a schedule without firings.
const neverFires = "0 0 31 2 *"

// cronItem matches the start of a list item: a value, a range with a step, or cronie's random range.
var cronItem = lazyregexp.New(`^(?:([[:alnum:]]*)(~)([[:alnum:]]*)|(\*|[[:alnum:]]+)(?:-([[:alnum:]]+))?(?:/([[:alnum:]]+))?)`)

// cronValues is how cron reads a field.
type cronValues struct {
	set       uint64
	different bool   // package schedule rejects the field, or reads it differently
	backwards bool   // it has a range that matches nothing
	why, hint string // of a warning; "" if the field means what it seems to
}

// translateSchedule rewrites the fields that cron accepts and that package schedule rejects or reads
// differently. A crontab in the configuration must mean the same on all machines, so only fields that are
// rejected, and that Debian's cron and cronie read alike, are rewritten there. A backward range stays an
// error there: it is always a mistake, and the error drops no job.
func (r *reader) translateSchedule(e *Entry) {
	e.dayMatch = schedule.DayMatchOr
	fields := strings.FieldsFunc(e.schedule, func(c rune) bool { return c == ' ' || c == '\t' })
	if len(fields) != len(cronFields) {
		return
	}
	anyDay := func(field string) bool { return strings.ContainsAny(field, "*?") }
	both, changed := false, false // a day must match both fields; a field was rewritten
	for i, text := range fields {
		v, ok := r.readField(i, text, e.command)
		if i == cronMonthDay || i == cronWeekday {
			both = both || text[0] == '*' || anyDay(text) && (!ok || r.Kind == ConfigFile)
		}
		if !ok || !v.different || r.Kind == ConfigFile && (v.backwards || r.acceptsField(i, text)) {
			continue
		}
		fields[i], changed = listValues(v.set), true
		if v.why != "" {
			meaning := "means " + diag.Quote(fields[i])
			if v.set == 0 {
				meaning = "matches nothing"
			}
			r.Out.Warn(e.At, "schedule", "as in cron, the "+cronFields[i].name+" "+diag.Quote(text)+" "+meaning+": "+v.why, v.hint)
		}
	}
	if !changed {
		return
	}
	day, weekday := &fields[cronMonthDay], &fields[cronWeekday]
	switch {
	case both && !anyDay(*day) && !anyDay(*weekday):
		e.dayMatch = schedule.DayMatchAnd
	case !both && *day == "":
		*day = "*" // only the other field can match
	case !both && *weekday == "":
		*weekday = "*"
	}
	if e.schedule = strings.Join(fields, " "); slices.Contains(fields, "") {
		e.schedule = neverFires
	}
}

// acceptsField reports whether package schedule accepts text as field i.
func (r *reader) acceptsField(i int, text string) bool {
	fields := slices.Repeat([]string{"*"}, len(cronFields))
	fields[i] = text
	_, err := r.ParseSchedule(strings.Join(fields, " "), schedule.DayMatchOr)
	return err == nil
}

// readField reads field i as the machine's cron does. It returns false if cron rejects the field.
func (r *reader) readField(i int, text, command string) (v cronValues, ok bool) {
	f := &cronFields[i]
	v.different = len(text) > 512 // five such lists exceed the length of a schedule
	for rest, more := text, true; more; rest, more = strings.CutPrefix(rest, ",") {
		first, _, _ := strings.Cut(rest, ",") // the time of a match depends on the length of the text
		m := cronItem().FindStringSubmatch(first)
		if m == nil {
			return v, false
		}
		item, from, to, step := m[0], m[4], m[5], m[6]
		switch {
		case m[2] != "" && r.cronie():
			if !v.addRandom(f, m[1], m[3], r.seed(i, len(rest), command)) {
				return v, false
			}
			rest = rest[len(item):]
			if rest != "" && rest[0] != ',' {
				return v, false
			}
			continue
		case m[2] != "":
			item, from = m[1], m[1]
		case from == "*" && to != "":
			item, to, step = from, "", ""
		}
		if i == cronWeekday && r.cronie() && endsOnSunday(from, to) {
			to = "7"
		}
		if !v.addRange(f, from, to, step) {
			return v, false
		}
		if from == "*" && text[0] != '*' && (i == cronMonthDay || i == cronWeekday) {
			v.different = true // only a leading * makes cron require both day fields
		}
		if rest = rest[len(item):]; rest != "" && rest[0] != ',' {
			unfinished := step == "" && (rest[0] == '/' || rest[0] == '-' && to == "" && from != "*")
			if r.Kind == ConfigFile || r.cronie() || unfinished {
				return v, false
			}
			v.differs("Debian's cron ignores "+diag.Quote(rest), "remove that part, or write the job in a YAML or HCL file")
		}
	}
	if i == cronWeekday && v.set&(1<<7) != 0 {
		v.set = v.set&^(1<<7) | 1 // 7 is Sunday too
	}
	return v, true
}

// endsOnSunday reports whether a range of weekdays leads from another day to the Sunday that is 0. cronie reads
// that Sunday as 7. For Debian's cron, the range is empty.
func endsOnSunday(from, to string) bool {
	weekday := &cronFields[cronWeekday]
	low, _ := weekday.value(from, -1)
	high, ok := weekday.value(to, -1)
	return ok && high == 0 && low > 0
}

func (v *cronValues) differs(why, hint string) { v.different, v.why, v.hint = true, why, hint }

// addRange adds the values of an item. to and step may be "". It returns false if they are invalid.
func (v *cronValues) addRange(f *cronField, from, to, step string) bool {
	low, high := f.low, f.high
	if from != "*" {
		var ok bool
		if low, ok = f.value(from, -1); !ok || to == "" && step != "" {
			return false
		}
		if high, ok = f.value(to, low); !ok {
			return false
		}
	}
	n := 1
	if step != "" {
		parsed, _ := strconv.ParseUint(step, 10, 8) // 0 if it is no number, and 255 if it is larger
		if n = int(parsed); n == 0 || strings.Trim(step, "0123456789") != "" {
			return false
		}
	}
	v.backwards = v.backwards || low > high
	switch {
	case low > high && f.high == 7 && high == 0:
		v.differs("a range does not wrap around, and Sunday is 0", "write "+strconv.Itoa(low)+"-7")
	case low > high:
		v.differs("a range does not wrap around", "write "+listValues(1<<(f.high+1)-1<<low)+","+listValues(1<<(high+1)-1<<f.low))
	case step != "" && low+n > f.high:
		v.differs("the step goes past the end of the field's range, so only the first value matches", "list the intended values, separated by commas")
	case to != "" && high == 0:
		v.different = true // package schedule reads sun-sun as the whole week
	}
	for ; low <= high; low += n {
		v.set |= 1 << low
	}
	return true
}

// addRandom adds one value between from and to, which may be "". It returns false if they are invalid.
func (v *cronValues) addRandom(f *cronField, from, to string, seed int) bool {
	low, lowOK := f.value(from, f.low)
	high, highOK := f.value(to, f.high)
	if !lowOK || !highOK || low > high {
		return false
	}
	v.set, v.different = v.set|1<<(low+seed%(high-low+1)), true
	return true
}

// seed returns the random number of an item. cronie draws a new one whenever it reads the file. A hash
// cannot repeat or skip a firing at a reload.
func (r *reader) seed(field, item int, command string) int {
	host, _ := r.Machine.Hostname() // without a name, machines only get the same times
	h := fnv.New32a()
	_, _ = h.Write([]byte(strings.Join([]string{strconv.Itoa(field), strconv.Itoa(item), host, r.src.Path, command}, "\x00"))) // never fails
	return int(h.Sum32() >> 8)
}

// value reads a number or a name of the field. blank is the value of "".
func (f *cronField) value(text string, blank int) (int, bool) {
	n, err := strconv.Atoi(text)
	if i := slices.Index(f.names, strings.ToLower(text)); i >= 0 {
		n, err = f.low+i, nil
	} else if text == "" {
		n, err = blank, nil
	}
	return n, err == nil && f.low <= n && n <= f.high
}

// listValues writes a set as numbers and ranges.
func listValues(set uint64) string {
	var items []string
	for set != 0 {
		first := bits.TrailingZeros64(set)
		count := bits.TrailingZeros64(^(set >> first))
		item := strconv.Itoa(first)
		if count > 1 {
			item += "-" + strconv.Itoa(first+count-1)
		}
		items, set = append(items, item), set&^(1<<(first+count)-1)
	}
	return strings.Join(items, ",")
}
