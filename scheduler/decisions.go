package scheduler

import (
	"cmp"
	"slices"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/outcome"
)

// decisionsKept bounds the rows kept per job.
const decisionsKept = 16

// decisionRing keeps a job's newest decisions. Consecutive identical decisions share a row. A pending decision
// is replaced by the next decision on the same firing.
type decisionRing struct{ rows []Decided }

func (r *decisionRing) add(job *jobspec.Job, v Decided) {
	if v.Count == 0 {
		v.First, v.Count = v.Firing, 1
	}
	r.rows = slices.DeleteFunc(r.rows, func(old Decided) bool {
		return old.Outcome == DecidedPending && !old.Firing.Before(v.First) && !old.Firing.After(v.Firing)
	})
	if n := len(r.rows); n > 0 {
		last := &r.rows[n-1]
		if v.Outcome != DecidedPending && repeats(v, last) && follows(v, job, last.Firing) {
			last.Firing, last.At = v.Firing, v.At
			last.Count += v.Count
			return
		}
		if n == decisionsKept {
			r.rows = slices.Delete(r.rows, 0, 1)
		}
	}
	r.rows = append(r.rows, v)
}

// repeats reports whether two decisions differ only in their firings.
func repeats(v Decided, other *Decided) bool {
	sameReason := v.Code == other.Code && v.Reason == other.Reason && v.Owner == other.Owner
	return sameReason && v.Outcome == other.Outcome && v.Trigger == other.Trigger
}

// follows reports whether a decision directly follows the given firing. Only retries and misses can leave a
// gap.
func follows(v Decided, job *jobspec.Job, firing time.Time) bool {
	if v.Firing.Before(firing) {
		return false
	}
	mayBeOutOfOrder := v.Trigger == TriggerRetry || v.Outcome == DecidedMissed
	leavesGap := mayBeOutOfOrder && job.Schedule != nil && job.Schedule.Next(firing, job.Location).Before(v.First)
	return !leavesGap
}

// newest returns the newest decision, or nil.
func (r *decisionRing) newest() *Decided {
	if len(r.rows) == 0 {
		return nil
	}
	v := r.rows[len(r.rows)-1]
	return &v
}

// Decisions returns the outcomes of the job's recent firings, oldest first.
func (d *Dispatcher) Decisions(name string) []Decided {
	d.mu.Lock()
	defer d.mu.Unlock()
	e := d.plan.tracked(name)
	if e == nil {
		return nil
	}
	return slices.Clone(e.decided.rows)
}

// Skips converts a job's SkipKind annotations to decisions, keeping the annotations that apply to this node. Unlike the
// result of Decisions, the annotations persist across restarts and include skips by the job's owner.
func (d *Dispatcher) Skips(name string, annotations []history.Annotation) []Decided {
	d.mu.Lock()
	node := d.plan.nodeFilter(d.plan.recorded(d.plan.names().ID(name)).lastJob)
	d.mu.Unlock()
	return SkipsOn(node, annotations)
}

// SkipsOn converts the SkipKind annotations of the given node to decisions. An empty node name selects the annotations
// about a job that the cluster shares.
func SkipsOn(node string, annotations []history.Annotation) (skips []Decided) {
	for _, s := range outcome.ReadSkips(node, annotations) {
		skips = append(skips, Decided{
			First: cmp.Or(s.First, s.Firing), Firing: s.Firing, Count: int(max(s.Count, 1)), At: s.Firing, Node: s.Node,
			Trigger: TriggerSchedule, Outcome: DecidedSkipped, Code: s.Code, Reason: s.Reason(),
		})
	}
	return skips
}
