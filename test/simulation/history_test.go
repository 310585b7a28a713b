package simulation

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/outcome"
)

// In the scenarios with records, each disk also has a real history. The real rules of package outcome fill it, and the real merge
// takes in the records of other nodes. The core still gets its facts from records_test.go, whose history is far shorter.

const (
	allRecords = 1 << 20
	// mergeEvery is how often a node fetches the records of another one.
	mergeEvery Time = 900
)

// addHistory gives a new disk its history.
func (n *node) addHistory() {
	if !n.records {
		return
	}
	limits := history.Limits{RunsPerJob: allRecords, Runs: allRecords, MissedPerJob: allRecords, Missed: allRecords}
	n.disk.history = history.NewMemoryWith(limits, func() time.Time { return n.now().UTC() })
	n.disk.history.Replica.OnChange(func() {})
	n.disk.replicaID, _ = n.disk.history.ReplicaID()
	n.disks = append(n.disks, n.disk)
}

func (a *agent) asAuthor() outcome.Agent {
	return outcome.Agent{Node: a.name, Holder: a.disk.holder, Now: a.now().UTC(), Started: (a.booted + a.offset).UTC(), InCluster: true}
}

func (a *agent) describeJob(name core.JobID) outcome.Job {
	j := a.jobs[name]
	return outcome.Job{Name: string(name), Chain: core.JobID(a.keyOf(a.chainOf[name])), Enabled: true, After: keysOf(j.After), Replaces: j.Concurrency == core.Replace}
}

func (w *world) newRunID() string {
	w.runIDs++
	return fmt.Sprintf("%06d", w.runIDs)
}

// recordStart and recordEnd write the records of a node's own runs.
func (a *agent) recordStart(p *process) {
	if !a.records {
		return
	}
	p.stored = history.Run{
		ID: a.newRunID(), Job: string(p.Job), Node: a.name, Firing: p.Firing.UTC(), RepeatedAt: p.RequestedAt.UTC(), Attempt: p.Attempt,
		StartedAt: a.now().UTC(), AloneSince: p.record.AloneSince.UTC(),
	}
	a.byRunID[p.stored.ID] = p
	a.disk.history.AddStarted(p.stored)
}

func (a *agent) recordEnd(p *process, result core.Result) {
	if !a.records {
		return
	}
	if result == core.Cancelled {
		a.disk.history.DropStarted(p.stored.ID)
		a.write(outcome.Replaced(a.describeJob(p.Job), a.asAuthor(), p.Run, p.RequestedAt))
		return
	}
	p.stored.Outcome = map[core.Result]history.Outcome{core.Succeeded: history.Success, core.Failed: history.Failure, core.Lost: history.Lost}[result]
	p.stored.FinishedAt = a.now().UTC().Add(time.Microsecond)
	a.disk.history.AddRun(p.stored)
}

// recoverRecords ends the runs that a new agent does not find.
func (a *agent) recoverRecords() {
	if !a.records {
		return
	}
	for _, run := range a.disk.history.ClusterStarted() {
		if p := a.byRunID[run.ID]; p.holder == a.disk.holder && p.result != 0 {
			a.recordEnd(p, core.Lost)
		}
	}
}

func (a *agent) write(r outcome.Record) {
	switch h := a.disk.history; {
	case r.Run != nil:
		h.AddRun(*r.Run)
	case r.Missed != nil:
		h.AddMissed(*r.Missed)
	case r.Annotation != nil:
		h.AddAnnotation(*r.Annotation)
	}
}

func (a *agent) inputFor(o core.Outcome) *outcome.Input {
	in := &outcome.Input{
		Outcome: o, Job: a.describeJob(o.Job), Agent: a.asAuthor(), NewID: a.newRunID(),
		Known: outcome.LookUp(a.disk.history, o, a.name, ""),
	}
	if holder := a.holders[o.Holder]; holder != nil {
		in.HolderNode = holder.name
		in.NodeAnswers = a.hears(holder)
		in.HolderAnswers = in.NodeAnswers && !a.lostDisk[o.Holder]
	}
	return in
}

// publishedOutcome is an outcome whose run may still lack its record.
type publishedOutcome struct {
	core.Outcome
	at Time
}

// recordOutcomes and completeOutcomes are the two stages of package outcome.
func (a *agent) recordOutcomes(outcomes []core.Outcome) {
	if !a.records {
		return
	}
	for _, o := range outcomes {
		if !outcome.HasOtherAuthor(o) {
			a.write(outcome.Publish(a.inputFor(o)))
		}
		// The node of an approval writes no record here, so there is none to wait for.
		if o.Holder != 0 && core.LaneOf(o.Chain) == core.Shared && outcome.AwaitsRecord(o, a.asAuthor()) {
			a.incomplete = append(a.incomplete, publishedOutcome{o, a.time})
		}
	}
}

func (a *agent) completeOutcomes() {
	a.incomplete = slices.DeleteFunc(a.incomplete, func(p publishedOutcome) bool {
		waited := a.time - p.at
		if waited < a.recordDelay {
			return false
		}
		action, record := outcome.Complete(a.inputFor(p.Outcome), time.Duration(waited)*time.Millisecond)
		a.write(record)
		return action != outcome.Wait
	})
}

// replicateFrom is called often for each node that this one hears.
func (a *agent) replicateFrom(other *node) {
	if !a.records || other.disk == nil || a.time < a.merged[other.index]+mergeEvery {
		return
	}
	a.merged[other.index] = a.time
	a.merge(a.disk, other.disk)
	a.completeOutcomes()
}

// merge copies the records that one disk has of all disks, and gives up the runs of those that are gone.
func (w *world) merge(to, from *disk) {
	has, offered := to.history.Replica.Marks(), from.history.Replica.Marks()
	gone := make(map[string]bool)
	for _, d := range w.disks {
		if offered[d.replicaID] > has[d.replicaID] {
			to.history.Replica.Merge(from.history.Replica.Batch(d.replicaID, has[d.replicaID], 1<<30))
		}
		gone[d.replicaID] = w.isGone(d.holder)
	}
	to.history.Replica.LoseRuns(func(_ *history.Run, replicaID string) bool { return gone[replicaID] })
}

func (w *world) isGone(h core.Holder) bool { return w.lostDisk[h] || w.holders[h].dead }

// finishHistories lets all records arrive, and checks that each node then has the same true ones.
func (w *world) finishHistories() {
	disks := slices.DeleteFunc(slices.Clone(w.disks), func(d *disk) bool { return w.isGone(d.holder) })
	if len(disks) == 0 {
		return
	}
	for i := range 3 * len(disks) {
		w.merge(disks[(i+1)%len(disks)], disks[i%len(disks)])
	}
	for _, job := range slices.Sorted(maps.Keys(w.jobs)) {
		want := summary(disks[0].history, job)
		for _, d := range disks[1:] {
			differences := differences(summary(d.history, job), want)
			w.check(len(differences) == 0, "nodes have different records", []any{job, differences})
		}
		w.checkRecords(disks[0].history, job)
	}
}

// recordSummary has what all nodes must agree on about a record.
type recordSummary struct {
	id, node, result string
	first, firing    Time
	certainty        history.Certainty
}

func summary(h *history.DB, job core.JobID) map[recordSummary]bool {
	all := make(map[recordSummary]bool)
	for _, r := range append(h.ClusterRuns(string(job), allRecords), h.Running(string(job))...) {
		all[recordSummary{id: r.ID, node: r.Node, result: string(r.Outcome), firing: core.TimeOf(r.Firing), certainty: r.Certainty()}] = true
	}
	for _, m := range h.ClusterMissed(string(job), allRecords) {
		all[recordSummary{node: m.Node, result: m.Code, first: core.TimeOf(m.Oldest()), firing: core.TimeOf(m.Firing)}] = true
	}
	for _, n := range h.Annotations(outcome.SkipKind, string(job)) {
		all[recordSummary{id: n.ID, node: n.Node}] = true
	}
	return all
}

// differences returns the records that only one of two nodes has.
func differences(a, b map[recordSummary]bool) (only []recordSummary) {
	for _, records := range []map[recordSummary]bool{a, b} {
		for r := range records {
			if a[r] != b[r] {
				only = append(only, r)
			}
		}
	}
	return only
}

// checkRecords compares the records of a job with what its processes did.
func (w *world) checkRecords(h *history.DB, job core.JobID) {
	runs := h.ClusterRuns(string(job), allRecords)
	explained := make(map[string]bool)
	for _, p := range w.byRunID {
		if p.Job != job {
			continue
		}
		var records []history.Run
		for i := range runs {
			if runs[i].Same(&p.stored) {
				records = append(records, runs[i])
				explained[runs[i].ID] = true
			}
		}
		w.checkRecordsOf(p, records)
	}
	for _, r := range runs {
		claimsProcess := r.Outcome == history.Success || r.Outcome == history.Failure
		w.check(explained[r.ID] || !claimsProcess, "record without a process", r)
	}
}

func (w *world) checkRecordsOf(p *process, records []history.Run) {
	w.check(len(records) <= 1, "two records of one run", records)
	ownRecordSurvives := p.stored.Outcome != "" && !w.isGone(p.holder)
	w.check(len(records) > 0 || !ownRecordSurvives, "run without a record", p.stored)
	for _, r := range records {
		w.check(r.Outcome == history.Lost || outcome.ResultOf(r.Outcome) == p.result, "record with a wrong result", r)
		w.check(!ownRecordSurvives || r.Certainty() >= p.stored.Certainty(), "a guess has replaced the record of the run's node", r)
	}
}
