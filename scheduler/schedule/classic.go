package schedule

import (
	"fmt"
	"strings"
	"time"

	"github.com/robfig/cron/v3"
)

// classicParser expands the values, names, ranges and steps of all fields but the year.
var classicParser = cron.NewParser(cron.Second | cron.Minute | cron.Hour | cron.Dom | cron.Month | cron.Dow)

// lastSunday is the number of Sunday at the end of a week. robfig/cron knows Sunday only as 0.
const lastSunday = 7

// untilSunday writes the range from a day to lastSunday as items that robfig/cron accepts.
func untilSunday(from, step int) (items []string) {
	if from < lastSunday {
		items = append(items, fmt.Sprintf("%d-sat/%d", from, step))
	}
	if (lastSunday-from)%step == 0 {
		items = append(items, "sun")
	}
	return items
}

// expandClassic returns the values that the classic items of the fields select.
func (p *parser) expandClassic() (cron.SpecSchedule, error) {
	var texts []string
	for _, v := range p.parsed[:fieldYear] {
		texts = append(texts, v.classicText())
	}
	parsed, err := classicParser.Parse(strings.Join(texts, " "))
	if err != nil {
		return cron.SpecSchedule{}, err
	}
	sets := parsed.(*cron.SpecSchedule) // only macros have other types

	// The masks remove the bit with which robfig/cron marks a "*".
	values := cron.SpecSchedule{
		Second: sets.Second & allSixty,
		Minute: sets.Minute & allSixty,
		Hour:   sets.Hour & allHours,
		Month:  sets.Month & allMonths,
	}
	if !p.parsed[fieldDayOfMonth].onlySpecial() {
		values.Dom = sets.Dom & allDays
	}
	if !p.parsed[fieldDayOfWeek].onlySpecial() {
		values.Dow = sets.Dow & allWeekday
	}
	return values, nil
}

// onlySpecial reports whether a day field has nothing but items with L, W or #.
func (v *fieldValues) onlySpecial() bool { return !v.all && len(v.classic) == 0 }

// classicText returns the field for classicParser, which accepts no empty one.
func (v *fieldValues) classicText() string {
	if v.all || v.onlySpecial() {
		return "*"
	}
	return strings.Join(v.classic, ",")
}

// In returns the schedule in a time zone, as a schedule of robfig/cron. A nil location means UTC.
func (s *Schedule) In(loc *time.Location) cron.Schedule { return zoned{s, loc} }

// zoned is a Schedule with its time zone.
type zoned struct {
	schedule *Schedule
	location *time.Location
}

// Next returns the first firing after an instant, or the zero time if there is none.
func (z zoned) Next(after time.Time) time.Time { return z.schedule.Next(after, z.location) }
