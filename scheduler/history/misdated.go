package history

import "time"

// A record that is dated far in the future would never expire, and would stay at the top of every list.

// MaxLead is how far in the future the records of a confined worker may be dated. Within this range they keep their
// dates, like the records of any node whose clock is wrong.
const MaxLead = 40 * 24 * time.Hour

// LatestTime is the latest time that a record of another node may contain. The archive's index ends soon after it.
var LatestTime = time.Date(2199, time.January, 1, 0, 0, 0, 0, time.UTC)

// Redate replaces the dates of a record that are after limit with now, and reports whether there were any. It changes the
// value that the record points to, so that value must not be stored yet.
func (r Record) Redate(limit, now time.Time) (changed bool) {
	var dates []*time.Time
	switch {
	case r.Run != nil:
		dates = []*time.Time{&r.Run.Firing, &r.Run.StartedAt, &r.Run.FinishedAt, &r.Run.AloneSince}
	case r.Missed != nil:
		dates = []*time.Time{&r.Missed.First, &r.Missed.Firing, &r.Missed.At}
	case r.Annotation != nil:
		dates = []*time.Time{&r.Annotation.At}
	}
	for _, date := range dates {
		if date.After(limit) {
			*date = now.UTC()
			changed = true
		}
	}
	return changed
}
