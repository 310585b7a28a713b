package health

import (
	"fmt"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/apirecord"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/ledger"
)

// Miss is a missed firing, together with the earlier firings that its host has missed.
type Miss struct {
	api.Missed
	Work
	Drained bool // The job's nodes were drained when the firing was due.
	Rerun   bool // A later run is in progress, or has failed.
}

// addMiss adds the newest missed firing among the open entries of a host, which must be sorted, oldest first. failure is the
// entry of the host's newest failure, or nil.
func (e *evaluator) addMiss(open []*ledger.Entry, failure *ledger.Entry) {
	missed := slices.DeleteFunc(slices.Clone(open), func(entry *ledger.Entry) bool {
		// Firings that onlyIfLastSucceeded has skipped are reported with the failure that caused the skips, not as misses.
		return entry.Failure != nil || failure != nil && entry.Miss.Code == scheduler.CodeLastFailed && len(e.Definition.After) == 0
	})
	if len(missed) == 0 {
		return
	}
	newest := missed[len(missed)-1]
	miss := e.missOf(newest)
	for _, entry := range missed[:len(missed)-1] {
		miss.add(entry, false)
	}
	startedLater := func(run api.RunningRun) bool {
		return e.subject().actsFor(run.Node, miss.Node) && run.StartedAt.After(newest.Last)
	}
	miss.Rerun = failure != nil && failure.Began().After(newest.Last) || slices.ContainsFunc(e.Entry.RunningOn, startedLater)
	e.results.Misses = append(e.results.Misses, miss)
}

// missOf describes the missed firings of an entry. The entry may cover only some of the firings in its record.
func (e *evaluator) missOf(entry *ledger.Entry) Miss {
	m := *entry.Miss
	if entry.HasFiring {
		m.First, m.Firing, m.Count = time.Time{}, entry.Last, 0
	}
	if entry.Count > 1 {
		m.First, m.Count = entry.First, entry.Count
	}
	miss := Miss{Missed: apirecord.ClusterMissed(m), Drained: e.wasDrained(&m)}
	miss.add(entry, true)
	return miss
}

// wasDrained reports whether the nodes that should have run a missed firing were drained when it was due.
func (e *evaluator) wasDrained(m *history.Missed) bool {
	if e.Placement.Alone || !e.hasDetails() {
		return false
	}
	drained := func(node string) bool {
		return e.Details.Drains[node].Active || contains(e.Details.Drains[node].Ended, m.Firing)
	}
	if e.PerHost || m.Code == election.CodeDrained {
		return drained(m.Node)
	}
	nodes := e.Placement.PlaceNames()
	if len(nodes) == 0 && e.Entry.LastRun != nil {
		// On a lease backend, a node that has stopped is no longer a member.
		nodes = append(nodes, e.Entry.LastRun.Node)
	}
	return len(nodes) > 0 && !slices.ContainsFunc(nodes, func(node string) bool { return !drained(node) })
}

func (s subject) missed() []condition { return lists.Map(s.Misses, s.miss) }

func (s subject) miss(m Miss) condition {
	f := condition{since: m.Missed.Firing, recordedAt: m.At.Time, cause: m.Reason, drained: m.Drained}
	f.Condition = api.Condition{Kind: api.ConditionMissed, Code: m.Code, Detail: firingsText(&m.Missed), Advice: runNowText(m.Open.Firings)}
	// In other cases, m.Node is only the node that wrote the record.
	if s.PerHost || m.Code == scheduler.CodeDisabled {
		f.Node = m.Node
	}
	f.Detail += s.hostText(f.Node) + ": " + m.Reason + s.clockCause()
	s.adviseWork(&f, &m.Work)
	switch {
	case m.Rerun:
		f.Advice = s.serviceAdvice(f.Node) + "A later run has started, but has not succeeded. To see it"
		f.advise(api.Remedy{Action: api.RemedyHistory, Job: s.Name, Node: s.Host})
	case m.Code == scheduler.CodeDisabled:
		f.Advice = afterFix
		f.advise(reloading)
	}
	return f
}

// hostText names the host of a condition, unless the host is obvious.
func (s subject) hostText(node string) string {
	if node == "" || s.Alone || s.Host != "" {
		return ""
	}
	return " on " + node
}

func runNowText(firings int64) string {
	if firings > 1 {
		return fmt.Sprintf("To run the %d firings now", firings)
	}
	return "To run it now"
}

func runNewestText(firings int64) string {
	if firings > 1 {
		return fmt.Sprintf("To begin with the newest of the %d firings", firings)
	}
	return runNowText(firings)
}

// undoneText names the firings of a tally.
func undoneText(t *ledger.Tally) string {
	if t.Firings > 1 {
		return fmt.Sprintf("%d firings from %s to %s", t.Firings, instantText(api.At(t.First)), instantText(api.At(t.Last)))
	}
	return "the firing of " + instantText(api.At(t.Last))
}

// stillUndone finds the firings of a job with onMissed: run-all that later successes have overtaken.
func (s subject) stillUndone() []condition { return lists.Map(s.Backlogs, s.backlog) }

func (s subject) backlog(b Backlog) condition {
	f := condition{since: api.At(b.Open.Last), cause: api.CodeUndone}
	f.Condition = api.Condition{Kind: api.ConditionMissed, Code: api.CodeUndone, Advice: runNowText(b.Open.Firings)}
	if s.PerHost {
		f.Node = b.Node
	}
	verdict := "has not done"
	if b.Open.IsInDoubt {
		verdict = "may not have done"
	}
	f.Detail = "the job has succeeded again, but " + verdict + " the work of " + undoneText(&b.Open) + s.hostText(f.Node)
	b.IsBackfill = true // This limits the advised repair to these firings, because later failures are a different problem.
	s.adviseWork(&f, &b.Work)
	return f
}

// leftUndone returns the text with which the notification of a recovery names the firings that stay undone, or "".
func (s subject) leftUndone(b Backlog) string {
	if s.IsService || s.Exempt {
		return ""
	}
	f := s.backlog(b)
	f.Condition = s.onHost(f)
	if f.mayHaveRun {
		f.Advice = checkFirst + f.Advice
	}
	return "Still undone: " + undoneText(&b.Open) + ". " + s.repairOf(&f.Condition)
}

func undoneOf(t ledger.Tally) *api.Undone {
	if t.Firings == 0 {
		return nil
	}
	return &api.Undone{First: api.At(t.First), Last: api.At(t.Last), Count: t.Firings, InDoubt: t.IsInDoubt}
}
