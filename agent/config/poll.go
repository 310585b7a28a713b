package config

import (
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/timetext"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

var pollKeys = jobKeys.key("poll")

// poll reads the key "poll", which takes the place of any retries from the defaults.
func (b *jobBuilder) poll() {
	n := b.own.Get("poll")
	if !n.Is(tree.Mapping) {
		return
	}
	p := &jobspec.Poll{Codes: []int{1}}
	b.overlay(n, pollKeys, "poll.", p)
	ownRetry := b.own.Get("onFailure").Get("retry")
	switch {
	case p.Every <= 0 || p.For <= 0: // reported by the checker
	case b.job.Approval:
		b.Fail(n.Pos, "poll", "an approval has no command to poll with", "remove poll")
	case b.job.Sensor:
		b.Fail(n.Pos, "poll", "a sensor already polls", "remove either poll or the type sensor")
	case ownRetry != nil && (b.job.DAG == "" || b.job.Retry.Maximum != 0): // Each task of a DAG gets this key.
		key := "onFailure.retry"
		if ownRetry.IsShort() {
			key = tree.Spell(ownRetry, "retry")
		}
		b.Fail(n.Pos, "poll", "poll and "+key+" are mutually exclusive", "remove "+key+", and list further exit codes in poll.codes")
	case p.For < p.Every:
		b.Fail(n.Get("for").Pos, "poll.for", "for is shorter than every, so the command would run only once", "increase for")
	case len(p.Codes) == 0:
		b.Fail(n.Get("codes").Pos, "poll.codes", "codes is an empty list", "list the exit codes that mean \"not yet\", or remove the key")
	default:
		b.job.Poll, b.job.Retry = p, p.Retry()
	}
}

// noteLongPoll notes polling that can last until the next firing. A step has its schedule only once its chain is linked.
func (jr *jobReader) noteLongPoll(r *rawJob) {
	j := r.job
	hasFirings := j.Enabled && j.Schedule != nil && j.Schedule.Timed()
	if j.Poll == nil || !hasFirings {
		return
	}
	interval := shortestInterval(j.Schedule)
	if j.Poll.For < interval {
		return
	}
	effect := "which then ends the polling as a failure"
	if j.IsStep() {
		effect = "whose round then has to wait for this step"
	}
	jr.Add(r.own.Get("poll").Get("for").Pos, Diagnostic{
		Severity: Note, Job: j.Name, Key: "poll.for",
		Message: "the polling can last until the next firing, " + effect,
		Hint:    "make for shorter than " + timetext.FormatDuration(interval) + ", the shortest interval of the schedule",
	})
}
