package config

import (
	"cmp"
	"errors"
	"fmt"
	"hash/fnv"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/lazyregexp"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

// scheduleFields are the keys of a schedule's map form in the order of the line.
var scheduleFields = []string{"second", "minute", "hour", "dayOfMonth", "month", "dayOfWeek", "year"}

type scheduleKey struct {
	text string
	rule schedule.DayMatch
}

// scheduleCache parses each schedule once.
type scheduleCache struct {
	parsed memo[scheduleKey, *schedule.Schedule]
}

func (c *scheduleCache) parse(text string, rule schedule.DayMatch) (*schedule.Schedule, error) {
	return c.parsed.get(scheduleKey{text, rule}, func(scheduleKey) (*schedule.Schedule, error) { return schedule.Parse(text, rule) })
}

// schedule reads the schedule of the job, or its list of schedules.
func (b *jobBuilder) schedule() {
	n := b.own.Get("schedule")
	if n == nil || n.Bad {
		return
	}
	if n.Kind != tree.List {
		b.job.Schedule, b.job.ScheduleText = b.oneSchedule(n)
		return
	}
	if len(n.Items) == 0 || len(n.Items) > schedule.MaxUnion {
		b.Fail(n.Pos, "schedule", "the list has "+strconv.Itoa(len(n.Items))+" schedules", "write 1 to "+strconv.Itoa(schedule.MaxUnion))
		return
	}
	parts, texts := make([]*schedule.Schedule, len(n.Items)), make([]string, len(n.Items))
	for i, item := range n.Items {
		if parts[i], texts[i] = b.oneSchedule(item); parts[i] == nil {
			return
		}
	}
	var err error
	if b.job.Schedule, err = schedule.Union(parts...); err != nil {
		b.Fail(n.Pos, "schedule", err.Error(), "write fields such as \"*/5 * * * *\", or use a second job")
	}
	b.job.ScheduleText = strings.Join(slices.Compact(texts), schedule.Separator)
}

// oneSchedule parses a line or a mapping, and returns its text too. It returns nil after an error.
func (b *jobBuilder) oneSchedule(n *tree.Node) (*schedule.Schedule, string) {
	text, ok := n.Text, !n.Bad && n.Kind == tree.Scalar
	if n.Kind == tree.Mapping {
		text, ok = b.scheduleLine(n)
	}
	if !ok {
		return nil, ""
	}
	line := ResolveHashed(text, b.job.Name)
	if b.job.DayMatch != schedule.DayMatchOr {
		b.job.DayMatch = schedule.DayMatchAnd // the checker reports other values
	}
	s, err := b.schedules.parse(line, b.job.DayMatch)
	if invalid, ok := errors.AsType[*schedule.Error](err); ok {
		b.scheduleError(n, text, invalid)
		return nil, ""
	}
	for _, w := range s.Warnings() {
		b.Warn(n.Pos, "schedule", w, "")
	}
	b.checkReadings(n, s)
	b.warnNeverFires(n, s)
	fields := slices.AppendSeq(make([]string, 0, 7), strings.FieldsSeq(text))
	b.scheduleNotes(n, fields)
	if text = strings.Join(fields, " "); text == s.String() {
		text = s.String() // one copy for all jobs with this schedule
	}
	return s, text
}

// warnNeverFires warns of a schedule whose firings are all in the past, or at times that do not exist in
// its zone. A one-time schedule only gets a note, because its date passes in normal use.
func (b *jobBuilder) warnNeverFires(n *tree.Node, s *schedule.Schedule) {
	loc := b.job.Location
	if loc == nil || !s.NeverFires(b.host.now, loc) || s.NeverFires(time.Time{}, time.UTC) && len(s.Warnings()) > 0 {
		return // it fires again, or the schedule's own warning says that no date matches
	}
	last := s.Prev(b.host.now, loc)
	lastText := last.In(loc).Format(time.DateTime)
	switch {
	case last.IsZero():
		b.Warn(n.Pos, "schedule", "this time does not exist in "+b.job.Timezone+": the schedule never fires", "")
	case s.FiredOnce(b.host.now, loc):
		b.Note(n.Pos, "schedule", "no future firings: the only one was at "+lastText, "")
	default:
		b.Warn(n.Pos, "schedule", "no future firings: the last one was at "+lastText, "")
	}
}

// scheduleNotes adds notes about schedules that yacron2 1.2 understood differently.
func (b *jobBuilder) scheduleNotes(n *tree.Node, fields []string) {
	if n.Kind == tree.Scalar && len(fields) == 7 && fields[0] != "0" {
		b.Note(n.Pos, "schedule", "the seconds field takes effect; the Python program yacron2 up to 1.2.2 checked schedules only once a minute, at second 0", "")
	}
	if y := n.Get("year"); y != nil {
		b.Note(y.Pos, "schedule.year", "the year field takes effect; the Python program yacron2 1.2 ignored the year in schedules of this form", "")
	}
}

// scheduleLine converts the mapping form to a line. Each value must be a single field, because others
// would shift the following columns.
func (b *jobBuilder) scheduleLine(n *tree.Node) (string, bool) {
	// The checker reports unknown keys.
	ok := !slices.ContainsFunc(n.Entries, func(e tree.Entry) bool { return !slices.Contains(scheduleFields, e.Key) })
	fields := make([]string, 0, len(scheduleFields))
	for _, key := range scheduleFields {
		v := n.Get(key)
		switch {
		case v == nil && (key == "second" || key == "year" && n.Get("second") == nil):
		case v == nil:
			fields = append(fields, "*")
		case v.Kind != tree.Scalar:
			ok = false
		case strings.TrimSpace(v.Text) == "":
			unit, _, _ := strings.Cut(key, "Of") // dayOfMonth and dayOfWeek are days
			b.Fail(v.Pos, "schedule."+key, tree.Spell(n, key)+" is blank", "to match every "+unit+", write \"*\"")
			ok = false
		case len(strings.Fields(v.Text)) > 1:
			b.Fail(v.Pos, "schedule."+key, tree.Spell(n, key)+" must be a single field, not "+diag.Quote(v.Text),
				"separate several values with commas: "+strings.Join(strings.Fields(v.Text), ","))
			ok = false
		default:
			fields = append(fields, strings.TrimSpace(v.Text))
		}
	}
	return strings.Join(fields, " "), ok
}

// quotationMarks are plain and typographic quotes.
const quotationMarks = `"'“”„‟‘’‚‛«»`

// scheduleError reports a malformed schedule at the field that is wrong.
func (b *jobBuilder) scheduleError(n *tree.Node, text string, se *schedule.Error) {
	at, key := n.At(se.Offset), "schedule"
	message := se.Reason
	for _, field := range scheduleFields {
		if n.Kind == tree.Mapping && diag.PlainWord(field) == diag.PlainWord(se.Field) {
			at, key = cmp.Or(n.Get(field), n).Pos, "schedule."+field
		}
	}
	if se.Field != "" {
		what := se.Field
		if se.Value != "" && se.Value != text {
			what += " " + diag.Quote(se.Value)
		}
		message = what + ": " + message
	}
	hint := se.Hint
	if trimmed := strings.Trim(text, quotationMarks); trimmed != text && n.Kind == tree.Scalar {
		hint = "remove the quotes inside the value: write " + diag.Quote(trimmed)
	}
	switch hashed := se.Value == "H" || strings.HasPrefix(se.Value, "H("); {
	case hashed && b.job.Name == "":
		hint = "H is computed from the name of the job: pass the name to yacron2 next with -job"
	case hashed:
		hint = "write H alone, or with a range or a step, such as H(0-29) or H/15; with H, the highest day of the month is 28 and the highest day of the week is 6"
	}
	if strings.Contains(text, ";") {
		hint = `write several schedules as a list: ["0 6 * * *", "0 12 * * sat"]`
	}
	b.Fail(at, key, "the schedule "+diag.Quote(text)+" cannot be read: "+message, hint)
}

// hashedItem is H, H(10-29) or H/15.
var hashedItem = lazyregexp.New(`^H(?:\((\d+)-(\d+)\))?(?:/(\d+))?$`)

// ResolveHashed replaces each H in a schedule by a value derived from a hash of the job name, so all nodes
// get the same result.
func ResolveHashed(text, job string) string {
	if job == "" || !strings.Contains(text, "H") {
		return text
	}
	fields := strings.Fields(text)
	ranges := [][2]uint64{{0, 59}, {0, 59}, {0, 23}, {1, 28}, {1, 12}, {0, 6}, {1970, 2099}}
	if len(fields) < 5 || len(fields) > len(ranges) {
		return text
	}
	if len(fields) < len(ranges) {
		ranges = ranges[1:] // the line begins with minutes
	}
	for i, field := range fields {
		h := fnv.New32a()                                                  // The hash and its input must never change, because existing jobs would move to other times.
		_, _ = h.Write([]byte(job + "\x00" + strconv.Itoa(i-len(fields)))) // never fails
		elements := strings.Split(field, ",")
		for k, element := range elements {
			elements[k] = resolveHashedItem(element, ranges[i][0], ranges[i][1], uint64(h.Sum32()))
		}
		fields[i] = strings.Join(elements, ",")
	}
	return strings.Join(fields, " ")
}

// resolveHashedItem replaces H in one element of a field with the values first to last. An
// invalid element stays as it is, for the parser to report.
func resolveHashedItem(element string, first, last, hash uint64) string {
	parts := hashedItem().FindStringSubmatch(element)
	if parts == nil {
		return element
	}
	if parts[1] != "" {
		low, _ := strconv.ParseUint(parts[1], 10, 16)
		high, _ := strconv.ParseUint(parts[2], 10, 16)
		if low < first || high > last || low > high {
			return element
		}
		first, last = low, high
	}
	if parts[3] == "" {
		return strconv.FormatUint(first+hash%(last-first+1), 10)
	}
	step, _ := strconv.ParseUint(parts[3], 10, 16)
	if step == 0 || step > last-first {
		return element
	}
	start := first + hash%step
	if start+step > last { // the parser refuses a step that yields one value
		return strconv.FormatUint(start, 10)
	}
	return fmt.Sprintf("%d-%d/%d", start, last, step)
}
