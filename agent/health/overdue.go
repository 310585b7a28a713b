package health

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
)

// This file has the rule that does not depend on a cause: a job is overdue if it has not succeeded by the end of the
// grace period of the oldest firing since its last success.

// overdueGrace is the Problem.Grace of an overdue job. It allows for the replication of a success.
const overdueGrace = 10 * time.Second

// Outstanding describes the oldest firing since a job's last success. It has durations instead of a deadline, so that
// another node can judge it with its own clock and its own health.minGrace. Its JSON form is stored.
type Outstanding struct {
	Firing time.Time `json:"firing"`
	// Waited is the time since the firing became due. It does not include the start delay, pauses, drains and excused waits.
	Waited time.Duration `json:"waited"`
	Grace  time.Duration `json:"grace"` // See GraceInput.
	Cause  string        `json:"cause,omitempty"`
	RunID  string        `json:"run,omitempty"` // RunID is set only for a run that lasts too long.
	// IsBacklog is set if the job succeeds, but does not catch up. Firing is then the oldest one that waits.
	IsBacklog bool `json:"backlog,omitempty"`
}

// IsOverdue reports whether the grace period has ended. o may be nil.
func (o *Outstanding) IsOverdue(minGrace time.Duration) bool {
	return o != nil && o.Waited > max(o.Grace, minGrace)
}

// addOverdue applies the rule to the job as a whole, and to each host that runs its own firings.
func (v *Verdict) addOverdue() {
	s := v.subject
	if s.Exempt {
		return
	}
	v.addOverdueOn("", s.Shared.Outstanding)
	for _, p := range s.Places {
		v.addOverdueOn(p.Name, p.Outstanding)
	}
}

// addOverdueOn reports an overdue job only once. If another rule has already found the cause, that condition is used, and
// it is sent even if it would otherwise wait, for example for a retry.
func (v *Verdict) addOverdueOn(node string, o *Outstanding) {
	s := v.subject
	if !o.IsOverdue(s.MinGrace) {
		return
	}
	detail := "no run has succeeded since the firing of "
	if o.IsBacklog {
		detail = "the job has only reached the firing of "
	}
	detail += instantText(api.At(o.Firing)) + " (grace period " + durationText(max(o.Grace, s.MinGrace)) + ")"
	if o.Cause != "" {
		detail += ": " + o.Cause
	}

	anyNodeCounts := node == "" || s.Alone
	explains := func(c condition) bool {
		concernsNode := anyNodeCounts || c.Node == "" || c.Node == node
		wouldDelayHang := c.isDelayed() && slices.ContainsFunc(s.Slow, func(run SlowRun) bool { return anyNodeCounts || run.Node == node })
		return concernsNode && !c.hidden && c.Code != api.CodeUndone && c.noticeAt.IsZero() && !wouldDelayHang
	}
	i := slices.IndexFunc(v.conditions, explains)
	if i < 0 {
		i = len(v.conditions)
		v.add(s.noSuccess(node, o, detail))
	}
	known := &v.conditions[i]
	known.overdue = true
	if known.manual && s.Steps != nil { // The rounds do not succeed either.
		known.Blocks = s.Steps()
	}
	if known.isQuiet() {
		known.retryAhead, known.tolerated, known.drained = false, false, false
		known.Detail += "; the job is overdue, because " + detail
	}
	for _, run := range s.slowRunsElsewhere(known.Node) {
		v.add(s.noSuccess(run.Node, o, detail))
	}
}

func (s subject) noSuccess(node string, o *Outstanding, detail string) condition {
	f := condition{since: api.At(o.Firing), overdue: true}
	f.inhibited = s.NoQuorum && !s.PerHost // This node may lack the newest records.
	f.Condition = api.Condition{Kind: api.ConditionOverdue, Code: api.CodeNoSuccess, Node: node}
	running := slices.IndexFunc(s.RunningOn, func(r api.RunningRun) bool { return node == "" || r.Node == node })
	switch {
	case o.IsBacklog:
		f.Advice = "Make the job faster, or its schedule less frequent. To see its run times"
		f.advise(api.Remedy{Action: api.RemedyHistory, Job: s.Name, Node: s.Host})
	case running >= 0:
		f.Node = s.RunningOn[running].Node
		f.RunID = s.RunningOn[running].ID
		f.Advice = s.hangAdvice()
		f.advise(api.Remedy{Action: api.RemedyCancel, Job: s.Name, Node: f.Node})
	default:
		f.Advice = "For the cause"
		f.advise(api.Remedy{Action: api.RemedyWhy, Job: s.Name, Node: s.Host})
	}
	f.Detail = failureText(f.Node, detail)
	return f
}

// durationText formats a duration in whole seconds, without trailing units that are zero. Long durations are in days.
func durationText(d time.Duration) string {
	if days := int64(d / (24 * time.Hour)); days >= 10 {
		return fmt.Sprint(days, " days")
	}
	return strings.NewReplacer("h0m0s", "h", "m0s", "m").Replace(d.Round(time.Second).String())
}
