package judge

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
)

// BackupJob is the job whose attempts are in Evidence.Backups. It has retry.interrupted and these limits.
const (
	BackupJob   = "backup"
	LostAfter   = 20 * time.Second
	KillTimeout = time.Second
)

// MirrorJob is the job whose attempts are in Evidence.Mirrors. It has retry.interrupted, and runs on every node.
const MirrorJob = "mirror"

// RetryLimit returns how soon BackupJob must be retried after its node has become silent.
func (s Setup) RetryLimit() time.Duration {
	const margin = 15 * time.Second
	return s.Failover + LostAfter + KillTimeout + margin + RetryDelay + slack
}

// attemptsOverlap checks that an attempt of BackupJob has ended before the next one starts, unless no agent was
// supervising it.
func attemptsOverlap(e *Evidence) Verdict {
	v := Verdict{Cases: len(e.Backups)}
	for i, r := range e.Backups {
		for _, old := range e.Backups[:i] {
			unsupervised := e.hit(old.Node, r.Start.Add(-LostAfter), r.Start, Kill, Crash, Freeze)
			if old.End.After(r.Start) && (!unsupervised || old.Node == r.Node) {
				v.run(r, "overlaps attempt %d, which ran on %s until %s", old.Attempt, old.Node, old.End)
			}
		}
	}
	return v
}

// unfinishedFiring checks that BackupJob succeeds in the end, and that its retry does not wait for a node that is
// down, or is cut off from the majority.
func unfinishedFiring(e *Evidence) Verdict {
	v := Verdict{Cases: len(e.Backups)}
	if len(e.Backups) > 0 && !slices.ContainsFunc(e.Backups, Run.succeeded) {
		v.run(e.Backups[len(e.Backups)-1], "has neither succeeded nor been retried")
	}
	for i, r := range e.Backups {
		for _, f := range e.faults(r.Node, r.Start, r.End.Add(slack), Cut, PowerOff) {
			deadline := f.From.Add(e.Setup.RetryLimit() + e.detectionDelay(f))
			retried := i+1 < len(e.Backups) && e.Backups[i+1].Start.Before(deadline)
			if !retried && !r.succeeded() && f.To.After(deadline) && e.quorate(f.From, deadline) {
				v.run(r, "was not retried by %s, although its node had been down or cut off since %s", deadline, f.From)
			}
		}
	}
	return v
}

// unfinishedMirror checks that MirrorJob succeeds in the end on every node. The job is configured together with BackupJob.
func unfinishedMirror(e *Evidence) Verdict {
	if len(e.Backups) == 0 {
		return Verdict{}
	}
	v := Verdict{Cases: len(e.Setup.Nodes)}
	for _, node := range e.Setup.Nodes {
		if !slices.ContainsFunc(e.Mirrors, func(r Run) bool { return r.Node == node && r.succeeded() }) {
			v.add(MirrorJob, time.Time{}, node, e.To, "has not succeeded")
		}
	}
	return v
}

// retriedLossSent checks that onProblem does not report a lost run of MirrorJob while the retry on its node is waiting.
func retriedLossSent(e *Evidence) Verdict {
	if e.Setup.Store != "" { // The checker stops and removes lease nodes, and the agents do not expect such a node to return.
		return Verdict{}
	}
	v := Verdict{Cases: len(e.Mirrors)}
	for _, m := range e.Messages {
		for _, p := range m.Problems {
			if m.Recovered || p.Job != MirrorJob || p.Code != api.OutcomeLost {
				continue
			}
			isRetry := func(r Run) bool { return r.Node == p.Node && r.Start.After(m.At) }
			if slices.ContainsFunc(e.Mirrors, isRetry) {
				v.add(p.Job, time.Time{}, m.Sender, m.At, "reported the lost run on %s, although its retry followed", p.Node)
			}
		}
	}
	return v
}
