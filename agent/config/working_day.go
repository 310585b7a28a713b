package config

import (
	"time"

	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

// workingDay moves the job's firings off the weekend. It precedes except, which adds the holidays.
func (b *jobBuilder) workingDay() {
	n, s := b.all.Get("workingDay"), b.job.Schedule
	switch {
	case !n.Is(tree.Scalar) || !jobKeys.key("workingDay").accepts(n.Text): // absent, or reported by the checker
	case n.Text == "none":
	case len(b.job.After) > 0:
		b.noEffect(b.own, "", "on a job with after", "set this key on the first job of the chain", "workingDay")
	case s == nil:
	case !s.Timed():
		b.noEffect(b.own, "", "on a job with the schedule "+s.String(), "remove it", "workingDay")
	case !s.HasFields():
		b.Fail(n.Pos, "workingDay", tree.Spell(n, "workingDay")+" cannot be combined with @every, which has no local time to keep",
			`write fields such as "0 18 LW * *", or set the key only for other jobs`)
	default:
		b.job.Schedule = s.OnWorkingDays(schedule.Direction(n.Text))
	}
}

// noteDroppedMonth suggests workingDay if except removes a firing of a monthly schedule within the next year. n is the
// value of except.
func (b *jobBuilder) noteDroppedMonth(n *tree.Node) {
	s, loc, now := b.job.Schedule, b.job.Location, b.host.now
	if loc == nil || s.Direction() != "" || !s.HasFields() {
		return
	}
	var last, dropped time.Time
	plain, end := s.Plain(), now.AddDate(1, 0, 0)
	for at := plain.Next(now, loc).In(loc); !at.IsZero() && at.Before(end); {
		if at.Year() == last.Year() && at.Month() == last.Month() {
			return // The schedule fires on several days of a month.
		}
		if dropped.IsZero() && s.Excludes(at, loc) {
			dropped = at
		}
		endOfDay := time.Date(at.Year(), at.Month(), at.Day(), 23, 59, 59, 0, loc)
		last, at = at, plain.Next(endOfDay, loc).In(loc)
	}
	if !dropped.IsZero() {
		b.Note(n.Pos, "except", "except removes the firing on "+dropped.Format(time.DateOnly)+", so the job does not run in that month",
			"to move the firing instead, add "+assignment(n, "workingDay", "previous")+" or "+assignment(n, "workingDay", "next"))
	}
}
