package config

import (
	"github.com/yacron2/yacron2/internal/lazyregexp"

	"slices"
	"strings"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

// checkReadings marks a schedule that other schedulers would read differently. s was parsed from n.
func (b *jobBuilder) checkReadings(n *tree.Node, s *schedule.Schedule) {
	if n.Kind == tree.Mapping {
		b.checkOmittedFields(n)
	} else {
		b.checkSixthField(n, s)
	}
	if s.DependsOnDayMatch() && b.all.Get("dayMatch") == nil {
		b.ambiguous(n, "schedule", "day of month and day of week are both restricted, so the job needs "+tree.Spell(n, "dayMatch"),
			"to keep firing only if both match, add "+assignment(n, "dayMatch", "and")+
				"; to fire if either matches, as cron does, add "+assignment(n, "dayMatch", "or"))
	}
}

// checkSixthField marks six fields that end with *. Several schedulers read the first of six fields as the seconds.
func (b *jobBuilder) checkSixthField(n *tree.Node, s *schedule.Schedule) {
	resolved := strings.Fields(s.String()) // The value of an H depends on the number of fields.
	if len(resolved) != 6 || resolved[5] != "*" && resolved[5] != "*/1" {
		return
	}
	hint := "to keep these times, write " + diag.Quote(strings.Join(resolved[:5], " "))
	seven := strings.Join(strings.Fields(n.Text), " ") + " *"
	if _, err := b.schedules.parse(ResolveHashed(seven, b.job.Name), b.job.DayMatch); err == nil {
		hint += "; if the first field is meant as seconds, write " + diag.Quote(seven)
	}
	b.ambiguous(n, "schedule", "the sixth field is the year, so the first field is the minute and not the second", hint)
}

// checkOmittedFields marks a mapping that omits the minute or the hour although it has a larger field. The omitted
// field is *, but {hour: 4} looks like one firing a day. A smaller field that repeats, such as */5, removes the doubt.
func (b *jobBuilder) checkOmittedFields(n *tree.Node) {
	var omitted, every, once []string
	for i, key := range scheduleFields[:3] { // second, minute and hour
		if strings.ContainsAny(n.Str(key), "*/") {
			break
		}
		hasLarger := slices.ContainsFunc(scheduleFields[i+1:], func(larger string) bool { return n.Get(larger) != nil })
		if key != "second" && n.Get(key) == nil && hasLarger {
			omitted = append(omitted, key)
			every, once = append(every, assignment(n, key, `"*"`)), append(once, assignment(n, key, "0"))
		}
	}
	if len(omitted) > 0 {
		b.ambiguous(n, "schedule", "the schedule does not set the "+diag.AndList(omitted)+", so it fires every "+omitted[0]+" while the other fields match",
			"to keep that, add "+diag.AndList(every)+"; to fire once, add "+diag.AndList(once))
	}
}

// hclWord matches a value that is a word, as opposed to a number.
var hclWord = lazyregexp.New(`^[A-Za-z][A-Za-z_-]*$`)

// assignment writes a key and its value in the language of the file of n. HCL needs quotes around a word.
func assignment(n *tree.Node, key, value string) string {
	if n.Src == nil || n.Src.Dialect != tree.HCL {
		return key + ": " + value
	}
	if hclWord().MatchString(value) {
		value = diag.Quote(value)
	}
	return tree.Spell(n, key) + " = " + value
}
