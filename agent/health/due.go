package health

import (
	"cmp"
	"time"

	"github.com/yacron2/yacron2/api"
)

// RecordDelay is how long after its deadline a firing needs no record. It allows for a failover and for replication.
const RecordDelay = 45 * time.Second

// Evidence is what a node knows about the newest firing of a job that must have an outcome by now.
type Evidence struct {
	Due time.Time // zero: none has been due

	Recorded bool // a run, a miss or a skip is recorded for it or after it; other rules judge that record
	Decided  bool // the stored state has its outcome, so at most the record is missing here
	Running  bool
	Waits    bool // for a slot, a retry, its chain or its catchupJitter
	Held     bool // by a pause or by onlyIfLastSucceeded
}

// Unaccounted returns the time of the due firing if there is no evidence of what happened to it. It returns the zero
// time if the firing is recorded, decided, running, waiting or held.
func (e Evidence) Unaccounted() time.Time {
	if e.Recorded || e.Decided || e.Running || e.Waits || e.Held {
		return time.Time{}
	}
	return e.Due
}

// unaccounted finds the firings that should have happened and have not, whatever the cause.
func (s subject) unaccounted() (found []finding) {
	add := func(node string, due time.Time, cause string) {
		if due.IsZero() {
			return
		}
		found = append(found, finding{since: api.At(due), covered: s.NoQuorum && !s.PerHost, Condition: api.Condition{
			Kind: api.ConditionOverdue, Code: api.CodeUnaccounted, Node: node,
			Detail: failureText(node, "the firing of "+instantText(api.At(due))+" has no record: "+cmp.Or(cause, "the cause is not known")),
			Advice: "To run it now", Command: s.startOn(node),
		}})
	}
	add("", s.Unaccounted, s.Obstacle)
	for _, p := range s.Places {
		add(p.Name, p.Unaccounted, "")
	}
	return found
}

// Miss is a missed firing after which the job has not succeeded.
type Miss struct {
	api.Missed
	Drained bool // its node was drained when it was due
	Rerun   bool // a later run is in progress, or has failed
}

func (s subject) missed() (found []finding) {
	for _, m := range s.Misses {
		f := finding{since: m.Firing, drained: m.Drained}
		f.Condition = api.Condition{Kind: api.ConditionMissed, Code: m.Code, Detail: firingsText(&m.Missed), Advice: "To run it now"}
		if s.PerHost || m.Code == codeDisabled { // otherwise the node has only written the record
			f.Node = m.Node
		}
		if f.Node != "" && !s.Alone && s.Host == "" { // otherwise the host goes without saying
			f.Detail += " on " + f.Node
		}
		f.Detail += ": " + m.Reason + s.clockCause()
		switch {
		case m.Rerun:
			f.Advice = "A later run has started, but has not succeeded. To see it"
			f.Command = s.history()
		case m.Code == codeDisabled:
			f.Advice = afterFix
			f.Command = reload
		case s.isApproval():
			f.Command = s.inRound("chain approve", m.Firing, "-again")
		case len(s.After) > 0:
			f.Command = s.inRound("chain retry", m.Firing)
		default:
			f.Command = s.startOn(f.Node)
		}
		found = append(found, f)
	}
	return found
}
