package lookup

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/command/view"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/timetext"
)

// DateHelp ends the help of each option that ResolveAt reads.
const DateHelp = " A date selects that day in the job's time zone."

// DateTarget says what a date in -at can select.
type DateTarget int

const (
	// AnyFiring is a firing that was due according to the schedule, or that has a record.
	AnyFiring DateTarget = iota
	// RecordedRound is a round that has a record. The schedule counts only if the day has no such round.
	RecordedRound
	// StartableRound is like RecordedRound, but an exact match needs no record, because the command can start it.
	StartableRound
)

// ResolveAt returns the firing or round that the option -at names. A time names itself. For a date, see Day.choose.
func ResolveAt(ctx context.Context, c *base.Command, at timetext.Bound, target DateTarget) (time.Time, error) {
	if !at.IsDate {
		return at.Time, nil
	}
	chain, err := c.Client.Chain(ctx, c.Job, time.Time{})
	if err != nil { // This agent cannot show the chain of another host's job. The next request reports other errors.
		chain = api.Chain{Name: c.Job, Steps: []api.Step{{Name: c.Job}}}
	}
	job, err := c.Client.Job(ctx, chain.Name)
	if err != nil {
		return time.Time{}, err
	}
	zone, err := view.ZoneOf(&job)
	if err != nil {
		return time.Time{}, err
	}
	d := Day{Date: at, Zone: zone, Job: c.Job}

	due, err := dueFirings(ctx, c, job.Name, d)
	if err != nil {
		return time.Time{}, err
	}
	dueAtMidnight := target != RecordedRound && d.hasExactMatch(due)
	if dueAtMidnight && d.Contains(at.Time) {
		return at.Time, nil
	}
	archived, err := archivedFirings(ctx, c, &chain, job.Host, d, due)
	if err != nil {
		return time.Time{}, err
	}
	found := d.filter(append(archived, lists.Map(chain.Rounds, timeOf)...))
	if target == AnyFiring || dueAtMidnight || !slices.ContainsFunc(found, d.Contains) {
		found = d.filter(append(found, due...))
	}
	if len(found) == 0 {
		c.Hintf("%s has no past firing or round on %s", c.Job, d)
		return at.Time, nil // The command explains an unknown time in its own way, and with its own exit code.
	}
	return d.choose(found)
}

func timeOf(i api.Instant) time.Time { return i.Time }

// Day is a date in the time zone of a job.
type Day struct {
	Date timetext.Bound // Its time is midnight UTC, which is the exact match.
	Zone *time.Location
	Job  string
}

// String returns the date, followed by the name of the zone.
func (d Day) String() string { return d.Date.Format(time.DateOnly) + " (" + d.Zone.String() + ")" }

func (d Day) hasExactMatch(firings []time.Time) bool {
	return slices.ContainsFunc(firings, d.Date.Equal)
}

// Contains reports whether an instant falls on the day.
func (d Day) Contains(at time.Time) bool {
	return !at.Before(d.Date.First(d.Zone)) && !at.After(d.Date.Last(d.Zone))
}

// filter returns the firings that the date can mean, oldest first and without duplicates.
func (d Day) filter(firings []time.Time) []time.Time {
	firings = slices.DeleteFunc(firings, func(at time.Time) bool { return !d.Contains(at) && !at.Equal(d.Date.Time) })
	slices.SortFunc(firings, time.Time.Compare)
	return slices.CompactFunc(firings, time.Time.Equal)
}

// listedFirings is how many firings of a day an error lists.
const listedFirings = 24

// choose returns the firing at midnight UTC, or else the only firing of the day. If there are several, the error lists
// them. West of UTC, that midnight is on the day before, so the user must choose. firings must come from filter, and must
// not be empty.
func (d Day) choose(firings []time.Time) (time.Time, error) {
	switch exact := d.hasExactMatch(firings); {
	case exact && d.Contains(d.Date.Time):
		return d.Date.Time, nil
	case exact:
		refusal := base.Failf("the firing of %s at 00:00 UTC belongs to the day before %s: choose a time", d.Job, d)
		refusal = refusal.WithHint("%s", d.option(d.Date.Time))
		return time.Time{}, d.list(refusal, firings[1:])
	case len(firings) == 1:
		return firings[0], nil
	}
	return time.Time{}, d.list(base.Failf("%s has several firings or rounds on %s: choose one", d.Job, d), firings)
}

// list adds a hint for each firing of the day to an error.
func (d Day) list(refusal *base.Failure, firings []time.Time) *base.Failure {
	for _, at := range firings[:min(len(firings), listedFirings)] {
		refusal = refusal.WithHint("%s", d.option(at))
	}
	switch {
	case len(firings) == 0:
		return refusal.WithHint("%s has no past firing or round on %s", d.Job, d)
	case len(firings) > listedFirings:
		return refusal.WithHint("only the first %d are listed", listedFirings)
	}
	return refusal
}

// option returns the option that selects a firing, followed by the local time.
func (d Day) option(at time.Time) string {
	layout := " (" + render.If(!d.Contains(at), "2006-01-02 ") + "15:04:05 MST)"
	return "-at " + at.UTC().Format(time.RFC3339) + render.If(d.Zone != time.UTC, at.In(d.Zone).Format(layout))
}

// apiPageSize is the largest number of firings or records that an agent returns for one request.
const apiPageSize = 1000

// dueFirings returns the past firings of a job's schedule that a date can select.
func dueFirings(ctx context.Context, c *base.Command, job string, d Day) ([]time.Time, error) {
	atMidnight, err := c.Client.Next(ctx, job, 1, d.Date.Add(-time.Second))
	if err != nil {
		return nil, err
	}
	onDay, err := c.Client.Next(ctx, job, apiPageSize, d.Date.Exclusive(d.Zone))
	if err != nil {
		return nil, err
	}
	due := lists.Map(append(atMidnight.Firings, onDay.Firings...), func(f api.Firing) time.Time { return f.At.Time })
	return d.filter(slices.DeleteFunc(due, c.Now().Before)), nil
}

// archivedFirings returns the firings of a chain's first jobs that have a record in the archive and may be on a day.
// host is "" for a shared job.
func archivedFirings(ctx context.Context, c *base.Command, chain *api.Chain, host string, d Day, due []time.Time) ([]time.Time, error) {
	// The archive is ordered by the start of a run. The margin covers splay, and an exact match outside the day.
	const margin = 24 * time.Hour
	from, to := d.Date.First(d.Zone).Add(-margin), d.Date.Last(d.Zone).Add(margin)
	var queries []api.RunQuery
	for _, s := range chain.Steps {
		if len(s.After) == 0 {
			aroundTheDay := api.RunQuery{Job: s.Name, Node: host, From: from, To: to}
			startedLater := api.RunQuery{Job: s.Name, Node: host, From: to, Trigger: []string{"manual", "late"}}
			queries = append(queries, aroundTheDay, startedLater)
		}
	}
	var firings []time.Time
	for _, q := range queries {
		err := ForEachRecord(ctx, c, q, func(r *api.RunRecord) { firings = append(firings, firingsOf(r, due)...) })
		if err != nil {
			return nil, err
		}
	}
	return firings, nil
}

// ForEachRecord visits the records on all pages of a query for one job.
func ForEachRecord(ctx context.Context, c *base.Command, q api.RunQuery, visit func(*api.RunRecord)) error {
	q.Limit = apiPageSize
	for {
		page, err := c.Client.QueryRuns(ctx, q)
		for _, r := range page.Runs {
			if r.Job == q.Job { // The agent treats the name as a pattern.
				visit(&r)
			}
		}
		if err != nil || page.NextCursor == "" {
			return err
		}
		q.Cursor = page.NextCursor
	}
}

// firingsOf returns the firings that a record is about. The record of several missed firings names a period and its last
// firing, so the others are taken from due.
func firingsOf(r *api.RunRecord, due []time.Time) []time.Time {
	switch m := r.Missed; {
	case r.Run != nil:
		return []time.Time{r.Run.Firing.Time}
	case m == nil, m.Code == api.StartForbidden: // A refused manual start is recorded as missed, but is not a firing.
		return nil
	default:
		first := cmp.Or(m.First.Time, m.Firing.Time)
		between := slices.DeleteFunc(slices.Clone(due), func(at time.Time) bool { return at.Before(first) || at.After(m.Firing.Time) })
		return append(between, m.Firing.Time)
	}
}

// ClockMargin is the margin for comparing times from the clocks of different machines.
const ClockMargin = time.Minute
