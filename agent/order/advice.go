package order

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/shell"
	"github.com/yacron2/yacron2/scheduler/history"
)

// finishingCommand returns the command line that does the work which some queues have left, or "".
func (b *Book) finishingCommand(o *order, queues []*queue) string {
	queues = withLeftWork(queues)
	if o.Kind == api.OrderRepair {
		return b.repairCommand(o, queues, func(q *queue) history.Span { return join(q.unstarted, q.unsuccessful) })
	}

	var commands []string
	unstarted := slices.DeleteFunc(slices.Clone(queues), func(q *queue) bool { return q.unstarted.First.IsZero() })
	for _, alike := range lists.Group(unstarted, func(q *queue) string { return o.backfillCommand(q, nil) }) {
		commands = append(commands, o.backfillCommand(alike[0], b.presentNames(o, alike)))
	}
	if repair := b.repairCommand(o, queues, func(q *queue) history.Span { return q.unsuccessful }); repair != "" {
		commands = append(commands, repair)
	}
	return strings.Join(commands, "; ")
}

func withLeftWork(queues []*queue) []*queue {
	return slices.DeleteFunc(slices.Clone(queues), func(q *queue) bool { return !q.hasLeftWork() })
}

// repairCommand returns one command for some firings of each queue, or "" if there are none. The command may cover more than
// these firings, because it shows a plan and asks.
func (b *Book) repairCommand(o *order, queues []*queue, firingsOf func(*queue) history.Span) string {
	queues = slices.DeleteFunc(slices.Clone(queues), func(q *queue) bool { return firingsOf(q).First.IsZero() })
	if len(queues) == 0 {
		return ""
	}
	var period history.Span
	host := queues[0].host
	for _, q := range queues {
		period = join(period, firingsOf(q))
		if q.host != host || o.Kind != api.OrderRepair { // The node of a backfill need not have its own firings.
			host = ""
		}
	}
	names, options := b.presentNames(o, queues), periodOptions(period, host)
	if len(names) > shownJobs {
		names = nil
	}
	for i, isGiven := range []bool{o.Lost, o.Paused, len(o.Dismissals) > 0} {
		if isGiven {
			options = append(options, []string{"-lost", "-paused", "-latest"}[i])
		}
	}
	return shell.CommandWith("repair", names, options...)
}

// backfillCommand returns the command for the unstarted firings of a queue, with some job names.
func (o *order) backfillCommand(q *queue, names []string) string {
	command, options := "run", periodOptions(q.unstarted, q.host)
	if o.Kind == api.OrderRounds {
		command = "chain run"
	}
	if o.Again {
		options = append(options, "-again")
	}
	values, placeholders := q.tasks[0].work.Parameters, ""
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if slices.Contains(o.Secrets, name) {
			placeholders += " " + shell.Join("-set", name+"=") + "<value>" // A shell rejects this until the value is filled in.
		} else {
			options = append(options, "-set", name+"="+values[name])
		}
	}
	return shell.CommandWith(command, names, options...) + placeholders
}

func periodOptions(period history.Span, host string) []string {
	options := []string{"-from", period.First.UTC().Format(time.RFC3339), "-to", period.Last.UTC().Format(time.RFC3339)}
	if host != "" {
		options = append(options, "-node", host)
	}
	return options
}

// presentNames returns the names that the jobs of some queues have now.
func (b *Book) presentNames(o *order, queues []*queue) []string {
	names := b.cfg.History.Names()
	return lists.Distinct(lists.Map(queues, func(q *queue) string { return names.Present(q.job, core.TimeOf(o.CreatedAt)) }))
}
