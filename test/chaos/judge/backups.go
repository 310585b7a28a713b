package judge

import (
	"slices"
	"time"
)

// BackupJob is the job whose attempts are in Evidence.Backups. It has retry.interrupted and these limits.
const (
	BackupJob   = "backup"
	LostAfter   = 20 * time.Second
	KillTimeout = time.Second
)

// RetryLimit returns how soon BackupJob must be retried after its node has become silent.
func (s Setup) RetryLimit() time.Duration {
	const margin = 15 * time.Second
	return s.Failover + LostAfter + KillTimeout + margin + RetryDelay + slack
}

// attemptsOverlap checks that an attempt of BackupJob has ended before the next one starts, unless no agent was
// supervising it.
func attemptsOverlap(e *Evidence) []Finding {
	var fs findings
	for i, r := range e.Backups {
		for _, old := range e.Backups[:i] {
			unsupervised := e.hit(old.Node, r.Start.Add(-LostAfter), r.Start, Kill, Crash, Freeze)
			if old.End.After(r.Start) && (!unsupervised || old.Node == r.Node) {
				fs.run(r, "overlaps attempt %d, which ran on %s until %s", old.Attempt, old.Node, old.End)
			}
		}
	}
	return fs
}

// unfinishedFiring checks that BackupJob succeeds in the end, and that its retry does not wait for a silent node.
func unfinishedFiring(e *Evidence) []Finding {
	var fs findings
	if len(e.Backups) > 0 && !slices.ContainsFunc(e.Backups, Run.succeeded) {
		fs.run(e.Backups[len(e.Backups)-1], "has neither succeeded nor been retried")
	}
	for i, r := range e.Backups {
		for _, f := range e.faults(r.Node, r.Start, r.End.Add(slack), Cut, PowerOff) {
			deadline := f.From.Add(e.Setup.RetryLimit())
			retried := i+1 < len(e.Backups) && e.Backups[i+1].Start.Before(deadline)
			if !retried && !r.succeeded() && f.To.After(deadline) && e.quorate(f.From, deadline) {
				fs.run(r, "was not retried by %s, although its node had been silent since %s", deadline, f.From)
			}
		}
	}
	return fs
}
