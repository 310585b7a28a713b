package command

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/timetext"
)

// dateHelp ends the help of each option that resolveAt reads.
const dateHelp = " A date selects that day in the job's time zone."

// dateTarget says what a date in -at can select.
type dateTarget int

const (
	// anyFiring is a firing that was due according to the schedule, or that has a record.
	anyFiring dateTarget = iota
	// recordedRound is a round that has a record. The schedule counts only if the day has no such round.
	recordedRound
	// startableRound is like recordedRound, but an exact match needs no record, because the command can start it.
	startableRound
)

// resolveAt returns the firing or round that the option -at names. A time names itself. For a date, see day.choose.
func resolveAt(ctx context.Context, c *command, at timetext.Bound, target dateTarget) (time.Time, error) {
	if !at.IsDate {
		return at.Time, nil
	}
	chain, err := c.client.Chain(ctx, c.job, time.Time{})
	if err != nil { // This agent cannot show the chain of another host's job. The next request reports other errors.
		chain = api.Chain{Name: c.job, Steps: []api.Step{{Name: c.job}}}
	}
	job, err := c.client.Job(ctx, chain.Name)
	if err != nil {
		return time.Time{}, err
	}
	zone, err := zoneOf(&job)
	if err != nil {
		return time.Time{}, err
	}
	d := day{date: at, zone: zone, job: c.job}

	due, err := dueFirings(ctx, c, job.Name, d)
	if err != nil {
		return time.Time{}, err
	}
	dueAtMidnight := target != recordedRound && d.hasExactMatch(due)
	if dueAtMidnight && d.contains(at.Time) {
		return at.Time, nil
	}
	archived, err := archivedFirings(ctx, c, &chain, job.Host, d, due)
	if err != nil {
		return time.Time{}, err
	}
	found := d.filter(append(archived, lists.Map(chain.Rounds, timeOf)...))
	if target == anyFiring || dueAtMidnight || !slices.ContainsFunc(found, d.contains) {
		found = d.filter(append(found, due...))
	}
	if len(found) == 0 {
		c.hintf("%s has no past firing or round on %s", c.job, d)
		return at.Time, nil // The command explains an unknown time in its own way, and with its own exit code.
	}
	return d.choose(found)
}

func timeOf(i api.Instant) time.Time { return i.Time }

// day is a date in the time zone of a job.
type day struct {
	date timetext.Bound // Its time is midnight UTC, which is the exact match.
	zone *time.Location
	job  string
}

func (d day) String() string { return d.date.Format(time.DateOnly) + " (" + d.zone.String() + ")" }

func (d day) hasExactMatch(firings []time.Time) bool {
	return slices.ContainsFunc(firings, d.date.Equal)
}

func (d day) contains(at time.Time) bool {
	return !at.Before(d.date.First(d.zone)) && !at.After(d.date.Last(d.zone))
}

// filter returns the firings that the date can mean, oldest first and without duplicates.
func (d day) filter(firings []time.Time) []time.Time {
	firings = slices.DeleteFunc(firings, func(at time.Time) bool { return !d.contains(at) && !at.Equal(d.date.Time) })
	slices.SortFunc(firings, time.Time.Compare)
	return slices.CompactFunc(firings, time.Time.Equal)
}

// listedFirings is how many firings of a day an error lists.
const listedFirings = 24

// choose returns the firing at midnight UTC, or else the only firing of the day. If there are several, the error lists
// them. West of UTC, that midnight is on the day before, so the user must choose. firings must come from filter, and must
// not be empty.
func (d day) choose(firings []time.Time) (time.Time, error) {
	switch exact := d.hasExactMatch(firings); {
	case exact && d.contains(d.date.Time):
		return d.date.Time, nil
	case exact:
		refusal := failf("the firing of %s at 00:00 UTC belongs to the day before %s: choose a time", d.job, d)
		refusal = refusal.withHint("%s", d.option(d.date.Time))
		return time.Time{}, d.list(refusal, firings[1:])
	case len(firings) == 1:
		return firings[0], nil
	}
	return time.Time{}, d.list(failf("%s has several firings or rounds on %s: choose one", d.job, d), firings)
}

// list adds a hint for each firing of the day to an error.
func (d day) list(refusal *failure, firings []time.Time) *failure {
	for _, at := range firings[:min(len(firings), listedFirings)] {
		refusal = refusal.withHint("%s", d.option(at))
	}
	switch {
	case len(firings) == 0:
		return refusal.withHint("%s has no past firing or round on %s", d.job, d)
	case len(firings) > listedFirings:
		return refusal.withHint("only the first %d are listed", listedFirings)
	}
	return refusal
}

// option returns the option that selects a firing, followed by the local time.
func (d day) option(at time.Time) string {
	layout := " (" + textIf(!d.contains(at), "2006-01-02 ") + "15:04:05 MST)"
	return "-at " + at.UTC().Format(time.RFC3339) + textIf(d.zone != time.UTC, at.In(d.zone).Format(layout))
}

// apiPageSize is the largest number of firings or records that an agent returns for one request.
const apiPageSize = 1000

// dueFirings returns the past firings of a job's schedule that a date can select.
func dueFirings(ctx context.Context, c *command, job string, d day) ([]time.Time, error) {
	atMidnight, err := c.client.Next(ctx, job, 1, d.date.Add(-time.Second))
	if err != nil {
		return nil, err
	}
	onDay, err := c.client.Next(ctx, job, apiPageSize, d.date.Exclusive(d.zone))
	if err != nil {
		return nil, err
	}
	due := lists.Map(append(atMidnight.Firings, onDay.Firings...), func(f api.Firing) time.Time { return f.At.Time })
	return d.filter(slices.DeleteFunc(due, c.Now().Before)), nil
}

// archivedFirings returns the firings of a chain's first jobs that have a record in the archive and may be on a day.
// host is "" for a shared job.
func archivedFirings(ctx context.Context, c *command, chain *api.Chain, host string, d day, due []time.Time) ([]time.Time, error) {
	// The archive is ordered by the start of a run. The margin covers splay, and an exact match outside the day.
	const margin = 24 * time.Hour
	from, to := d.date.First(d.zone).Add(-margin), d.date.Last(d.zone).Add(margin)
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
		err := forEachRecord(ctx, c, q, func(r *api.RunRecord) { firings = append(firings, firingsOf(r, due)...) })
		if err != nil {
			return nil, err
		}
	}
	return firings, nil
}

// forEachRecord visits the records on all pages of a query for one job.
func forEachRecord(ctx context.Context, c *command, q api.RunQuery, visit func(*api.RunRecord)) error {
	q.Limit = apiPageSize
	for {
		page, err := c.client.QueryRuns(ctx, q)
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

// clockMargin is the margin for comparing times from the clocks of different machines.
const clockMargin = time.Minute
