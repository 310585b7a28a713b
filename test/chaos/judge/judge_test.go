package judge

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/yacron2/yacron2/api"
)

func at(seconds float64) time.Time {
	return time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC).Add(time.Duration(seconds * float64(time.Second)))
}

// world builds the evidence of three nodes. Its scheduled jobs are due at second 60.
type world struct{ Evidence }

// healthy returns a world in which every promise was kept.
func healthy() *world {
	w := &world{Evidence{
		Setup:  Setup{Nodes: []string{"a", "b", "c"}, Failover: 5 * time.Second},
		Limits: map[string]int{"db": 1}, From: at(1), Healed: at(100), To: at(110), Shown: map[string]Records{},
	}}
	for _, j := range []Job{
		{Name: "tick", MaxSinceSuccess: time.Minute}, {Name: "prefer", Policy: PreferLeader}, {Name: "all", OnMissed: RunAll},
		{Name: "forbid", Forbid: true}, {Name: "slot", Uses: "db"}, {Name: "pinned", Nodes: []string{"a"}},
		{Name: "flaky", Retries: 1, FinalCode: 2}, {Name: "first"}, {Name: "replace", Replace: true}, {Name: "careful", OnlyIfLastSucceeded: true},
	} {
		j.Period, j.Deadline = time.Minute, 5*time.Second
		w.Jobs = append(w.Jobs, j)
		w.run(j.Name, "a", 60, 1, 60, 0)
	}
	w.Jobs = append(w.Jobs, Job{Name: "step", After: []string{"first"}}, Job{Name: "tidy", After: []string{"step"}, AllDone: true},
		Job{Name: "gate", After: []string{"first"}, Approval: true}, Job{Name: "ship", After: []string{"gate"}})
	w.run("step", "a", 60, 1, 62, 0)
	w.run("tidy", "a", 60, 1, 64, 0)
	w.Requests = []Request{{Action: api.Approve, Job: "gate", Firing: at(60), Sent: at(62), Done: at(62)}}
	w.Shown["gate"] = Records{Runs: []api.Run{{Firing: api.Instant{Time: at(60)}, Outcome: api.OutcomeSuccess}}}
	w.run("ship", "a", 60, 1, 63, 0)
	return w
}

// run adds a run of one second, with its record and its report. Firing 0 is a manual start.
func (w *world) run(job, node string, firing float64, attempt int, start float64, exit int) {
	r := Run{Job: job, Node: node, ID: fmt.Sprint(job, node, start), Attempt: attempt, Start: at(start), End: at(start + 1), Exit: exit}
	if firing > 0 {
		r.Firing = at(firing)
	} else {
		w.Requests = append(w.Requests, Request{Action: Start, Job: job})
	}
	outcome, hook := api.OutcomeSuccess, onSuccess
	if exit != 0 {
		outcome, hook = api.OutcomeFailure, onFailure
	}
	w.Runs = append(w.Runs, r)
	w.Reports = append(w.Reports, Report{At: r.End, Sender: node, ID: r.ID, Hook: hook, Job: job, Firing: r.Firing, RunID: r.ID})
	w.Shown[job] = Records{Missed: w.Shown[job].Missed, Runs: append(w.Shown[job].Runs, api.Run{
		ID: r.ID, Node: node, Attempt: attempt, Outcome: outcome,
		Firing: api.Instant{Time: r.Firing}, StartedAt: api.Instant{Time: r.Start}, FinishedAt: api.Instant{Time: r.End}})}
}

// hang adds a manual run of the job replace from second 57 on, without a record.
func (w *world) hang(node string, end float64, exit int) *world {
	w.Requests = append(w.Requests, Request{Action: Start, Job: "replace"})
	w.Runs = append(w.Runs, Run{Job: "replace", Node: node, ID: "hang", Attempt: 1, Start: at(57), End: at(end), Exit: exit})
	return w
}

// careful adds manual runs of that job on node b, ten seconds apart.
func (w *world) careful(exits ...int) *world {
	for i, exit := range exits {
		w.run("careful", "b", 0, 1, float64(10+10*i), exit)
	}
	return w
}

// erase removes all traces of a job's runs.
func (w *world) erase(job string) *world {
	w.Runs = filter(w.Runs, func(r Run) bool { return r.Job != job })
	w.Reports = filter(w.Reports, func(r Report) bool { return r.Job != job })
	delete(w.Shown, job)
	return w
}

// miss records the firing of a job as missed, and reports that.
func (w *world) miss(job, reason string) *world {
	w.Shown[job] = Records{w.Shown[job].Runs, []api.Missed{{Firing: api.Instant{Time: at(60)}, At: api.Instant{Time: at(80)}, Node: "b", Reason: reason}}}
	w.Reports = append(w.Reports, Report{At: at(80), Sender: "b", Hook: onMiss, Job: job, Firing: at(60), Reason: reason})
	return w
}

const releasedGrant = "the node that was about to start it lost contact with the majority"

// lose records the run of a job as lost.
func (w *world) lose(job string) *world {
	r := &w.Shown[job].Runs[0]
	r.Outcome, r.FinishedAt = api.OutcomeLost, r.StartedAt
	return w
}

// moveDuringRetry adds a step that fails, and a record that its retry was dropped because the step has moved.
func (w *world) moveDuringRetry() *world { return w.abandonRetry("the job was moved to another chain") }

// abandonRetry adds a step that fails, and a record that its retry was dropped at second 64.
func (w *world) abandonRetry(reason string) *world {
	w.Jobs = append(w.Jobs, Job{Name: "load", After: []string{"first"}, Retries: 2})
	w.run("load", "a", 60, 1, 62, 1)
	w.Shown["load"] = Records{Runs: append(w.Shown["load"].Runs, api.Run{
		Firing: api.At(at(60)), Attempt: 2, FinishedAt: api.At(at(64)),
		Outcome: api.OutcomeCancelled, FailReason: api.NullString("retry abandoned: " + reason),
	})}
	return w
}

// shiftClock adds a fault that shifts the clock of a node from the given second on.
func (w *world) shiftClock(node string, from float64, by time.Duration) *world {
	w.fault(WrongClock, from, 90, node).lastFault().Shift = by
	return w
}

// retryEarly lets a job fail on node a, and starts the retry without the delay.
func (w *world) retryEarly() *world {
	w.erase("flaky").run("flaky", "a", 60, 1, 60, 1)
	w.run("flaky", "b", 60, 2, 61.5, 0)
	return w
}

// reportLossWithoutID records a run on node a as lost, and lets node b report that at second 70 under a different ID.
func (w *world) reportLossWithoutID() *world {
	w.lose("tick").Reports[0] = Report{At: at(70), Sender: "b", Hook: onFailure, Job: "tick", Firing: at(60), RunID: "guess", Lost: true}
	return w
}

// moveDuringRun adds a step that fails and is not retried, and a record that the step after it has moved.
func (w *world) moveDuringRun() *world {
	w.Jobs = append(w.Jobs, Job{Name: "load", After: []string{"first"}, Retries: 2}, Job{Name: "mail", After: []string{"load"}})
	w.run("load", "a", 60, 1, 62, 1)
	return w.miss("mail", "it was pending when the job was moved to another chain, which may have run it")
}

// skip adds a record that the firing of a job was skipped.
func (w *world) skip(job, code string) *world {
	w.Skips = map[string][]Skip{job: {{Firing: at(60), Code: code, Node: "a", At: at(65)}}}
	return w
}

// moved adds a record that a job was skipped because it was in a different chain.
func (w *world) moved(job string) *world { return w.skip(job, skipMoved) }

// move adds a reload that moves a job to a different chain.
func (w *world) move(job string, second float64) *world {
	w.fault(Reload, second, second+1, w.Setup.Nodes...).lastFault().Moves = []string{job}
	return w
}

func (w *world) fault(kind Kind, from, to float64, nodes ...string) *world {
	w.Faults = append(w.Faults, Fault{Kind: kind, Nodes: nodes, From: at(from), Undoing: at(to), To: at(to)})
	return w
}

// withoutReserve kills node a on a full disk that is too small for the log's reserve.
func (w *world) withoutReserve() *world {
	w.Setup.NoReserve = true
	return w.fault(DiskFull, 50, 70, "a").fault(Kill, 68, 70, "a")
}

func (w *world) pause(job string) *world {
	w.Requests = append(w.Requests, Request{Action: Pause, Job: job, Node: "b", Sent: at(50), Done: at(50), Length: 20 * time.Second})
	return w
}

func (w *world) late(second float64, recovered bool) *world {
	w.Reports = append(w.Reports, Report{At: at(second), Sender: "a", Hook: onLate, Job: "tick", Recovered: recovered})
	return w
}

// unready adds a job for the nodes a and b that runs on a, which lacks its program.
func (w *world) unready() *world {
	w.Jobs = append(w.Jobs, Job{Name: "needy", Period: time.Minute, Nodes: []string{"a", "b"}, Unready: "a"})
	w.run("needy", "a", 60, 1, 60, 127)
	return w
}

// stillOpen lets a node go on showing a problem of a job, or a trouble.
func (w *world) stillOpen(job string) *world {
	w.StillOpen = map[string][]api.OpenProblem{"b": {{Job: job}}}
	return w
}

// audited adds an audit of the job tick.
func (w *world) audited(j api.JobAudit) {
	j.Name = "tick"
	w.Audits = map[string]api.Audit{"a": {Jobs: []api.JobAudit{j}}}
}

// unaccounted lets the job all catch up at second 80, and adds an audit that finds no record of that.
func (w *world) unaccounted() *world {
	w.erase("all").run("all", "a", 60, 1, 80, 0)
	finding := api.AuditFinding{Kind: api.AuditUnaccounted, First: api.At(at(60)), Last: api.At(at(60))}
	w.Audits = map[string]api.Audit{"a": {Jobs: []api.JobAudit{{Name: "all", Due: 1, Findings: []api.AuditFinding{finding}}}}}
	return w
}

// broken returns the rules with findings. Nodes show all records by default.
func (w *world) broken() []string {
	if w.Final == nil {
		w.Final = map[string]map[string]Records{"a": w.Shown, "b": w.Shown, "c": w.Shown}
	}
	slices.SortStableFunc(w.Runs, func(a, b Run) int { return a.Start.Compare(b.Start) })
	var names []string
	for _, f := range Judge(&w.Evidence) {
		names = append(names, f.Rule)
	}
	return names
}

func TestEachRuleCatchesAViolation(t *testing.T) {
	tested := map[string]bool{}
	for i, c := range []struct {
		rule  string
		plant func(*world)
	}{
		{"agent-failed", func(w *world) { w.Problems = []string{"a had exited"} }},
		{"ran-twice", func(w *world) { w.fault(Kill, 60, 61, "a").fault(Cut, 50, 70, "b").run("tick", "b", 60, 1, 62, 0) }},
		{"ran-twice", func(w *world) { // also while the nodes connect, and without a dataDir
			w.From = at(61)
			w.Setup.Volatile = true
			w.Setup.Rules = []string{RanTwice}
			w.fault(Kill, 60, 61, "a").run("tick", "a", 60, 1, 62, 0)
		}},
		{"prefer-leader-twice", func(w *world) { w.fault(Reload, 50, 70, "b").run("prefer", "b", 60, 1, 60, 0) }},
		{"prefer-leader-twice", func(w *world) { w.fault(Wipe, 50, 70, "c").run("prefer", "b", 60, 1, 60, 0) }},
		{"drained-start", func(w *world) {
			w.Requests = append(w.Requests, Request{Action: Drain, Target: "a", Sent: at(50), Done: at(50)})
		}},
		{"attempts-overlap", func(w *world) { w.fault(Cut, 20, 100, "a").retriedBackup(101, 58) }},
		{"unfinished-firing", func(w *world) { w.Backups = w.retriedBackup(41, 58).Backups[:1] }},
		{"unfinished-mirror", func(w *world) { w.retriedBackup(41, 58).Setup.Rules = []string{"unfinished-mirror"} }},
		{"lost-in-wait", func(w *world) { w.leftAlone(55).fault(Stop, 63, 64, "a") }},
		{"unused-grant", func(w *world) { w.strandGrant() }},
		{"displaced-firing", func(w *world) { w.refill(60, 60, 60.5, Terminated) }},
		{"stale-token", func(w *world) { w.fenced(7, 7, 9) }},
		{"retried-loss-sent", func(w *world) { w.sentLoss("a") }},
		{"unreported-long-run", func(w *world) { w.longRun() }},
		{"ran-twice", func(w *world) { w.withoutReserve().run("tick", "a", 60, 1, 71, 0); w.Jobs[0].Policy = EveryNode }},
		{"unrecorded-run", func(w *world) { delete(w.fault(DiskFull, 50, 70, "a").fault(Kill, 68, 70, "a").Shown, "tick") }},
		{"unrecorded-run", func(w *world) { delete(w.fault(Retire, 68, 70, "a").Shown, "tick") }},
		{"unready-start", func(w *world) { w.unready() }},
		{"problem-stays", func(w *world) { w.stillOpen("") }},
		{"problem-stays", func(w *world) { w.stillOpen("tick").run("tick", "a", 120, 1, 120, 0) }},
		{"wrong-start", func(w *world) { w.Setup.Workers = []string{"a"} }},
		{"wrong-start", func(w *world) { w.erase("pinned").run("pinned", "b", 60, 1, 60, 0) }},
		{"wrong-start", func(w *world) { w.run("tick", "a", 61, 1, 61, 0) }},
		{"wrong-start", func(w *world) { w.erase("tick").run("tick", "a", 60, 1, 80, 0) }},
		{"wrong-start", func(w *world) { w.erase("replace").fault(Kill, 60, 80, "a").run("replace", "a", 60, 1, 80, 0) }},
		{"wrong-start", func(w *world) { w.erase("replace").hang("a", 60.3, Terminated).run("replace", "a", 60, 1, 80, 0) }},
		{"wrong-start", func(w *world) { w.fault(WrongClock, 50, 70, "b").run("tick", "a", 120, 1, 65, 0) }},
		{"early-start", func(w *world) {
			w.fault(WrongClock, 50, 70, "a").run("tick", "a", 180, 1, 65, 0)
			w.Jobs[0].Policy = Leader
		}},
		{"unreported-gap", func(w *world) { w.stuck() }},
		{"wrong-route", func(w *world) { w.stuck().routed().reported() }},
		{"sent-while-silenced", func(w *world) { w.stuck().silenced().reported() }},
		{"no-recovery", func(w *world) { w.message("", 30, false) }},
		{"not-run", func(w *world) { w.erase("tick").miss("tick", "").fault(WrongClock, 10, 90, "a") }},
		{"not-run", func(w *world) { w.erase("tick").miss("tick", "").fault(NoSecret, 59, 70, "a") }},
		{"not-run", func(w *world) { w.erase("tick").miss("tick", "").fault(Cut, 52, 90, "a") }},
		{"not-run", func(w *world) { w.erase("tick").miss("tick", "").cut(10, 20, "b").cut(47, 90, "a") }},
		{"ran-in-pause", func(w *world) { w.pause("tick") }},
		{"ran-in-pause", func(w *world) { w.erase("all").pause("all").fault(Stop, 45, 90, "a").run("all", "a", 60, 1, 90, 0) }},
		{"forbid-overlap", func(w *world) { w.run("forbid", "a", 0, 1, 60.5, 0) }},
		{"replace-overlap", func(w *world) { w.hang("a", 60.3, Terminated).fault(Kill, 58, 59, "a") }},
		{"replace-overlap", func(w *world) { w.hang("a", 60.3, Terminated).fault(DiskHang, 40, 52, "a").fault(Kill, 58, 59, "a") }},
		{"replace-overlap", func(w *world) { w.hang("b", 62, 0) }},
		{"replace-overlap", func(w *world) { w.run("replace", "a", 0, 1, 60.5, 0) }},
		{"wrong-replace", func(w *world) { w.erase("replace").hang("a", 62.5, 0).run("replace", "a", 60, 1, 63, 0) }},
		{"wrong-replace", func(w *world) { w.erase("replace").hang("a", 61, Terminated); w.Runs[len(w.Runs)-1].Firing = at(57) }},
		{"wrong-replace", func(w *world) { w.run("replace", "a", 0, 1, 59, Terminated); w.Reports = nil }},
		{"wrong-replace", func(w *world) { w.run("replace", "a", 0, 1, 59, Terminated); delete(w.Shown, "replace") }},
		{"ran-after-failure", func(w *world) { w.careful(0, 1) }},
		{"ran-after-failure", func(w *world) { w.careful(1).fault(Kill, 30, 40, "a", "b", "c") }},
		{"ran-after-failure", func(w *world) { w.fault(Cut, 5, 40, "a").run("careful", "a", 0, 1, 10, 1) }},
		{"ran-after-failure", func(w *world) {
			w.erase("careful").careful(0).lose("careful")
			w.Reports[len(w.Reports)-1].Hook = onFailure
			w.run("careful", "a", 60, 1, 60, 0)
		}},
		{"limit-exceeded", func(w *world) { w.fault(Cut, 50, 70, "b").run("slot", "b", 0, 1, 60.5, 0) }},
		{"node-limit-exceeded", func(w *world) {
			w.Limits, w.NodeLimits = nil, w.Limits
			w.run("slot", "b", 0, 1, 60.2, 0) // This node has its own slot.
			w.run("slot", "a", 0, 1, 60.5, 0)
		}},
		{"wrong-script", func(w *world) { w.Executions = []Execution{{ID: w.Runs[0].ID, Script: "1", File: "2"}} }},
		{"wrong-script", func(w *world) {
			w.Executions, w.Stamps = []Execution{{ID: w.Runs[0].ID, Script: "1", File: "1"}}, map[int64]string{7: "2"}
			w.Shown[ScriptedJob] = Records{Runs: []api.Run{{ID: w.Runs[0].ID, Version: 7}}}
		}},
		{"retry-stays", func(w *world) { w.retriedOn("a") }},
		{"wrong-retry", func(w *world) { w.run("flaky", "a", 60, 2, 63, 0) }},
		{"wrong-retry", func(w *world) { w.erase("tick").run("tick", "a", 60, 1, 60, 1); w.run("tick", "a", 60, 2, 63, 0) }},
		{"wrong-retry", func(w *world) { w.erase("flaky").run("flaky", "a", 60, 1, 60, 2); w.run("flaky", "a", 60, 2, 63, 0) }},
		{"wrong-retry", func(w *world) {
			w.erase("flaky").run("flaky", "a", 60, 1, 60, 1)
			w.run("flaky", "a", 60, 2, 63, 0)
			w.Requests = append(w.Requests, Request{Action: CancelRetries, Job: "flaky", Sent: at(61), Done: at(61)})
			w.Shown["flaky"] = Records{Runs: append(w.Shown["flaky"].Runs, api.Run{
				Firing: api.At(at(60)), Attempt: 2, FinishedAt: api.At(at(61)), Outcome: api.OutcomeCancelled, FailReason: "a user cancelled it",
			})}
		}},
		{"wrong-retry", func(w *world) { w.retryEarly() }},
		{"wrong-retry", func(w *world) { w.retryEarly().shiftClock("a", 60.5, time.Hour) }},
		{"wrong-retry", func(w *world) { w.retryEarly().shiftClock("a", 62, -time.Hour) }},
		{"wrong-retry", func(w *world) { w.retryEarly().shiftClock("c", 60.5, -time.Hour) }},
		{"unrecorded-firing", func(w *world) { w.erase("tick").fault(Kill, 59, 70, "a") }},
		{"not-run", func(w *world) { w.erase("tick").miss("tick", "it may have run").fault(Kill, 10, 90, "c") }},
		{"not-run-on-node", func(w *world) { w.Jobs[0].Policy = EveryNode }},
		{"not-run-anywhere", func(w *world) { w.erase("prefer").miss("prefer", "").fault(Kill, 10, 90, "a", "b") }},
		{"not-run-anywhere", func(w *world) { w.erase("prefer").miss("prefer", releasedGrant) }},
		{"not-run", func(w *world) { w.erase("careful").careful(1, 0) }},
		{"wrong-skip", func(w *world) { w.erase("careful").careful(1, 0).skip("careful", skipLastFailed) }},
		{"not-run", func(w *world) { w.erase("replace") }},
		{"wrong-skip", func(w *world) { // as under Forbid
			w.erase("replace").skip("replace", skipRunning).hang("a", 62, 0).run("replace", "a", 30, 1, 30, 0)
			w.run("replace", "a", 120, 1, 120, 0)
		}},
		{"no-catch-up", func(w *world) { w.erase("all").miss("all", "").fault(Stop, 50, 70, "a", "b", "c") }},
		{"no-catch-up", func(w *world) { w.erase("all").miss("all", releasedGrant).fault(Stop, 50, 70, "a", "b", "c") }},
		{"no-retry", func(w *world) { w.erase("flaky").run("flaky", "a", 60, 1, 60, 1) }},
		{"false-miss", func(w *world) { w.miss("tick", "no quorum") }},
		{"false-miss", func(w *world) { w.miss("tick", "no agent was running").fault(Kill, 65, 75, "a", "b", "c") }},
		{"false-miss", func(w *world) { w.miss("tick", "a node that is out of reach may have run it") }},
		{"false-record", func(w *world) { w.Runs[0].Exit = 1 }},
		{"false-record", func(w *world) { w.Runs = w.Runs[1:] }},
		{"false-record", func(w *world) { w.lose("tick").fault(Wipe, 63.5, 70, "a") }},
		{"false-record", func(w *world) { w.lose("tick").fault(Cut, 61.5, 62, "a").fault(Wipe, 65, 70, "a") }},
		{"false-record", func(w *world) { w.lose("tick").fault(Cut, 61.5, 66, "a").fault(PowerOff, 65, 70, "a") }}, // It stays lost.
		{"unrecorded-run", func(w *world) { delete(w.Shown, "tick") }},
		{"unrecorded-run", func(w *world) { delete(w.Shown, "replace") }},
		{"nodes-disagree", func(w *world) { w.Final = map[string]map[string]Records{"a": w.Shown, "b": w.Shown, "c": {}} }},
		{"audit", func(w *world) {
			w.audited(api.JobAudit{Due: 1, Findings: []api.AuditFinding{{Kind: api.AuditUnaccounted}}})
		}},
		{"audit", func(w *world) { w.audited(api.JobAudit{Due: 1, Findings: []api.AuditFinding{{Kind: api.AuditTwice}}}) }},
		{"audit", func(w *world) { w.audited(api.JobAudit{}) }},
		{"audit", func(w *world) { w.audited(api.JobAudit{Due: 2, Ran: 2}) }},
		{"audit", func(w *world) {
			w.Audits = map[string]api.Audit{"a": {Jobs: []api.JobAudit{{Name: "tick", Due: 1}, {Name: "tick", Due: 1}}}}
		}},
		{"audit", func(w *world) { w.unaccounted().fault(DiskHang, 79, 85, "a") }},
		{"audit", func(w *world) { w.unaccounted().fault(DiskHang, 68, 72, "a").fault(Kill, 70, 74, "a") }},
		{"chain-order", func(w *world) { w.erase("first").run("first", "a", 60, 1, 60, 1) }},
		{"chain-order", func(w *world) { w.erase("tidy").run("tidy", "a", 60, 1, 62.5, 0) }},
		{"chain-order", func(w *world) { w.Requests[0].Action = api.Reject }},
		{"chain-stalled", func(w *world) { w.erase("ship") }},
		{"chain-stalled", func(w *world) { w.moveDuringRetry() }}, // without a reload
		{"chain-stalled", func(w *world) { w.moveDuringRun() }},
		{"chain-stalled", func(w *world) { w.abandonRetry(releasedGrant).fault(Freeze, 50, 55, "b") }},
		{"chain-stalled", func(w *world) { w.erase("ship").moved("ship") }},    // without a reload
		{"chain-stalled", func(w *world) { w.erase("ship").move("ship", 61) }}, // without a record
		{"chain-stalled", func(w *world) { w.erase("ship").moved("ship").move("tidy", 61) }},
		{"chain-stalled", func(w *world) { w.erase("ship").moved("ship").move("ship", 52) }}, // before the round
		{"chain-stalled", func(w *world) { w.erase("ship").moved("ship").move("ship", 66) }}, // after the record
		{"wrong-value", func(w *world) { w.piped("first", 0) }},
		{"wrong-value", func(w *world) { w.piped("of a later round", 0) }},
		{"wrong-value", func(w *world) { w.piped("", 0) }},
		{"unfinished-round", func(w *world) { w.piped("second", 1).fault(Wipe, 90, 95, "b") }},
		{"unfinished-round", func(w *world) { w.Setup.Pipeline = true }},
		{"repaired-twice", func(w *world) { w.repairs(1, 0, 0) }},
		{"unrepaired-firing", func(w *world) { w.repairs(1, 1) }},
		{"lost-order", func(w *world) { w.Orders = []Order{{Host: "a", IsGone: true}} }},
		{"lost-order", func(w *world) { w.Orders = []Order{{Host: "a", Last: api.Order{State: api.OrderGivenUp}}} }},
		{"false-repair", func(w *world) {
			results := []api.OrderResult{{Firing: api.At(at(60)), Result: api.ResultRepaired}}
			w.Orders = []Order{{Host: "a", Last: api.Order{State: api.OrderFinished, Total: 1, Results: results}}}
		}},
		{"wrong-standing", func(w *world) {
			w.repairs(1).Standings = map[int64]NodeStanding{at(60).Unix(): {"a", api.StandingDone}}
		}},
		{"two-decisions", func(w *world) { w.Requests = append(w.Requests, w.Requests[0]) }},
		{"false-report", func(w *world) { w.Reports[0].Hook = onFailure }},
		{"false-report", func(w *world) { w.miss("tick", "no quorum") }},
		{"repeated-report", func(w *world) { w.Reports = append(w.Reports, w.Reports[0]) }},
		{"missing-report", func(w *world) { w.Reports = w.Reports[1:] }},
		{"missing-report", func(w *world) { w.fault(Wipe, 70, 80, "a").Reports = w.Reports[1:] }},
		{"missing-report", func(w *world) { w.reportLossWithoutID().fault(PowerOff, 60.5, 75, "a") }},
		{"false-alarm", func(w *world) { w.late(90, false) }},
		{"false-alarm", func(w *world) { w.late(30, true) }},
		{"ignored-condition", func(w *world) { w.part(Command, 21, 0) }},
		{"missing-command", func(w *world) { w.part(Condition, 20, 0) }},
		{"missing-cleanup", func(w *world) { w.command() }},
		{"wrong-cleanup", func(w *world) { w.command().part(Cleanup, 22, 0).part(Cleanup, 23, 0) }},
		{"repeated-alarm", func(w *world) { w.late(30, false).late(31, false) }},
		{"missing-alarm", func(w *world) { w.late(30, false) }},
		{"missing-alarm", func(w *world) { w.Jobs[0].Broken = true }},
		{"missing-alarm", func(w *world) { w.fault(Kill, 5, 55, "b").fault(Kill, 5, 55, "c") }},
	} {
		w := healthy()
		c.plant(w)
		if tested[c.rule] = true; !slices.Contains(w.broken(), c.rule) {
			t.Errorf("case %d: %s finds nothing; others: %v", i, c.rule, w.broken())
		}
	}
	for _, r := range rules {
		if !tested[r.name] {
			t.Errorf("rule %s has no case", r.name)
		}
	}
}

func TestOnlyJudgedFiringsCountAsAQueue(t *testing.T) {
	w := healthy()
	w.erase("all").run("all", "a", 60, 1, 200, 0)
	w.run("tick", "a", 240, 1, 240, 0)
	if got := w.LastQueuedStart(); !got.Equal(at(200)) {
		t.Errorf("got %v", got)
	}
}

func TestDocumentedBehaviourPasses(t *testing.T) {
	for name, change := range map[string]func(*world){
		"no fault": func(*world) {},
		"an overlap after a crash on a hanging disk": func(w *world) {
			w.Setup.Rules = []string{"replace-overlap"}
			w.hang("a", 60.3, Terminated).fault(DiskHang, 50, 58.5, "a").fault(Kill, 58, 59, "a")
		},
		"a recorded miss":              func(w *world) { w.erase("tick").miss("tick", "").fault(Kill, 59, 70, "a") },
		"a miss that may have run":     func(w *world) { w.miss("tick", "it may have run").fault(Cut, 59, 90, "a") },
		"PreferLeader on both sides":   func(w *world) { w.fault(Cut, 50, 70, "b").run("prefer", "b", 60, 1, 60, 0) },
		"PreferLeader during a join":   func(w *world) { w.fault(Wipe, 50, 70, "c").run("prefer", "b", 60, 1, 60, 0); w.Setup.Joins = true },
		"PreferLeader without a store": func(w *world) { w.fault(Wipe, 50, 59, "b", "c").run("prefer", "b", 60, 1, 60, 0) },
		"an end behind a cut":          func(w *world) { w.lose("tick").fault(Cut, 61.5, 66, "a").fault(Wipe, 65, 70, "a") },
		"an end that was not shared":   func(w *world) { w.lose("tick").fault(Wipe, 62.5, 70, "a") },
		"a record without the reserve": func(w *world) { delete(w.withoutReserve().Shown, "tick") },
		"a released grant":             func(w *world) { w.erase("all").miss("all", releasedGrant).fault(Cut, 60.2, 75, "b") },
		"a released PreferLeader job":  func(w *world) { w.erase("prefer").miss("prefer", releasedGrant).fault(Cut, 60.2, 75, "b") },
		"a released retry":             func(w *world) { w.abandonRetry(releasedGrant).fault(Freeze, 63, 64, "b") },
		"a retry after a slow clock":   func(w *world) { w.retryEarly().shiftClock("a", 60.5, -time.Hour) },
		"a loss without the run's ID":  func(w *world) { w.reportLossWithoutID().fault(Wipe, 60.5, 75, "a") },
		"a pause skips":                func(w *world) { w.erase("all").pause("all").skip("all", skipPaused) },
		"a pause does not cross a cut": func(w *world) { w.pause("prefer").fault(Cut, 45, 70, "b") },
		"Forbid skips":                 func(w *world) { w.erase("forbid").skip("forbid", skipRunning).run("forbid", "b", 0, 1, 59.5, 0) },
		"Replace terminates":           func(w *world) { w.hang("a", 60, Terminated) },
		"Replace skips":                func(w *world) { w.erase("replace").hang("b", 62, 0).skip("replace", skipRunningElsewhere) },
		"a manual start runs beside":   func(w *world) { w.run("replace", "b", 0, 1, 60.5, 0) },
		"a failure skips":              func(w *world) { w.erase("careful").careful(0, 1).skip("careful", skipLastFailed) },
		"a success ends the skips":     func(w *world) { w.careful(1, 0) },
		"a failure behind a cut":       func(w *world) { w.careful(1).fault(Cut, 10, 70, "b") },
		"a move drops a retry":         func(w *world) { w.moveDuringRetry().fault(Reload, 63, 64, "a", "b", "c") },
		"no retry after a move":        func(w *world) { w.moveDuringRun().fault(Reload, 62, 63, "a", "b", "c") },
		"a step that joins is skipped": func(w *world) { w.erase("ship").moved("ship").move("ship", 61) },
		"no retry after a final code":  func(w *world) { w.erase("flaky").run("flaky", "a", 60, 1, 60, 2) },
		"a retry":                      func(w *world) { w.erase("flaky").run("flaky", "a", 60, 1, 60, 1); w.run("flaky", "a", 60, 2, 62, 0) },
		"an alarm and its recovery":    func(w *world) { w.late(30, false).late(62, true) },
		"the ready node is down":       func(w *world) { w.unready().fault(Kill, 50, 70, "b") },
		"no success since the faults":  func(w *world) { w.stillOpen("tick") },
		"a job goes on failing":        func(w *world) { w.stillOpen("tick").run("tick", "a", 120, 1, 120, 1) },
		"a node that returns learns of a pause too late": func(w *world) {
			w.erase("all").pause("all").fault(Stop, 45, 90, "a").run("all", "a", 60, 1, 92.1, 0)
		},
		"a slow failover after a false alarm": func(w *world) {
			w.erase("tick").miss("tick", "").cut(10, 20, "b").cut(52, 90, "a")
		},
		"PreferLeader before the nodes have connected": func(w *world) {
			w.From = at(61)
			w.run("prefer", "b", 60, 1, 60, 0)
		},
		"the record of a late run ends with a hung disk": func(w *world) {
			w.unaccounted().fault(DiskHang, 79, 85, "a").fault(Kill, 84, 90, "a")
		},
		"Forbid skips until a node can tell of the end": func(w *world) {
			w.erase("forbid").skip("forbid", skipRunning).fault(Kill, 40, 45, "b").fault(Kill, 48, 58, "b").run("forbid", "b", 0, 1, 39.5, 0)
		},
		"a failure is recorded after a concurrent success": func(w *world) {
			w.stillOpen("tick").run("tick", "a", 120, 1, 120, 1)
			w.run("tick", "b", 0, 1, 120.05, 0)
		},
		"Replace continues after a crash": func(w *world) {
			w.erase("replace").hang("a", 60.3, Terminated).fault(Kill, 60.1, 80, "a").run("replace", "a", 60, 1, 80, 0)
		},
		"a queued report and its disk are lost": func(w *world) {
			w.fault(Wipe, 61.02, 70, "a").Reports = w.Reports[1:]
			w.Shown["tick"].Runs[0].FinishedAt.Time = at(66)
		},
	} {
		w := healthy()
		if change(w); w.broken() != nil {
			t.Errorf("%s: want no findings, got %v", name, Judge(&w.Evidence))
		}
	}
}

func TestLossIsReportedAgainOnlyIfTheFirstSenderCouldNotSaySo(t *testing.T) {
	for outage, allowed := range map[float64]bool{70.9: true, 80: false} {
		w := healthy().fault(StoreDown, outage, 85, "a", "b", "c")
		first := Report{At: at(70), Sender: "c", ID: "loss", Hook: onFailure, Job: "tick", Firing: at(60), Lost: true}
		second := first
		second.At, second.Sender = at(90), "b"
		w.Reports = []Report{first, second}
		if got := len(repeatedReport(&w.Evidence).Findings) == 0; got != allowed {
			t.Errorf("with an outage of the store from second %v, the repeat is allowed: %t, want %t", outage, got, allowed)
		}
	}
}

func TestReplacedNodeRepeatsALossOnlyIfTheLossStayedInTheState(t *testing.T) {
	for name, c := range map[string]struct {
		cut      float64 // of the first sender
		replaced string
		allowed  bool
	}{
		"the second sender is new": {75, "b", true},
		"a different node is new":  {75, "a", false},
		"the loss left the state":  {80, "b", false},
	} {
		t.Run(name, func(t *testing.T) {
			w := healthy().fault(Cut, c.cut, 95, "c").fault(Retire, 82, 83, c.replaced)
			w.Setup.Store = "etcd"
			first := Report{At: at(70), Sender: "c", ID: "loss", Hook: onFailure, Job: "tick", Firing: at(60), Lost: true}
			second := first
			second.At, second.Sender = at(90), "b"
			w.Reports = []Report{first, second}
			if found := repeatedReport(&w.Evidence).Findings; (len(found) == 0) != c.allowed {
				t.Errorf("findings %v, want allowed = %t", found, c.allowed)
			}
		})
	}
}

func TestOwnFiringsNeedARecordOnceANewNodeHasStoredItsStates(t *testing.T) {
	for name, c := range map[string]struct {
		powerOff float64
		allowed  bool
	}{
		"the node fails at once": {40.1, true},
		"the node fails later":   {45, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := healthy().fault(Retire, 30, 40, "a").fault(PowerOff, c.powerOff, 70, "a")
			w.Jobs = []Job{{Name: "every", Policy: EveryNode, Period: time.Minute, Nodes: []string{"a"}}}
			if found := unrecordedFiring(&w.Evidence).Findings; (len(found) == 0) != c.allowed {
				t.Errorf("findings %v, want allowed = %t", found, c.allowed)
			}
		})
	}
}

func TestRetryOfASuccessNeedsARemovalBeforeTheResultWasShared(t *testing.T) {
	for name, c := range map[string]struct {
		powerOff float64
		removal  Request
		allowed  bool
	}{
		"removed with the result": {63.1, Request{Target: "b", Sent: at(80)}, true},
		"the result was shared":   {70, Request{Target: "b", Sent: at(80)}, false},
		"the removal was refused": {63.1, Request{Target: "b", Sent: at(80), Error: "it still answers"}, false},
		"the removal timed out":   {63.1, Request{Target: "b", Sent: at(80), Error: "context deadline exceeded"}, true},
		"a different node":        {63.1, Request{Target: "c", Sent: at(80)}, false},
		"removed after the retry": {63.1, Request{Target: "b", Sent: at(85)}, false},
	} {
		w := healthy().fault(PowerOff, c.powerOff, 86, "b")
		w.Jobs = append(w.Jobs, Job{Name: "load", After: []string{"first"}, Retries: 1})
		w.run("load", "b", 60, 1, 62, 0)
		w.run("load", "a", 60, 2, 82, 0)
		c.removal.Action = Remove
		w.Requests = append(w.Requests, c.removal)
		if found := wrongRetry(&w.Evidence).Findings; (len(found) == 0) != c.allowed {
			t.Errorf("%s: findings %v, want allowed = %t", name, found, c.allowed)
		}
	}
}

func TestForbidAllowsOnlySimultaneousManualStartsWithoutAMajority(t *testing.T) {
	const manual, scheduled = 0, 60 // firings
	for name, c := range map[string]struct {
		hasMajority   bool
		first, second float64
		secondNode    string
		after         float64
		allowed       bool
	}{
		"two manual runs":      {false, manual, manual, "b", 0.01, true},
		"the first is manual":  {false, manual, scheduled, "b", 0.01, true},
		"the second is manual": {false, scheduled, manual, "b", 0.01, true},
		"two scheduled runs":   {false, scheduled, scheduled, "b", 0.01, false},
		"with a majority":      {true, manual, manual, "b", 0.01, false},
		"seconds later":        {false, manual, manual, "b", 2.5, false},
		"on one node":          {false, manual, manual, "a", 0.01, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := healthy().erase("forbid").fault(DiskFull, 20, 80, "a")
			if !c.hasMajority {
				w.fault(Kill, 20, 80, "c")
			}
			w.run("forbid", "a", c.first, 1, 60, 0)
			w.Runs[len(w.Runs)-1].End = at(65)
			w.run("forbid", c.secondNode, c.second, 1, 60+c.after, 0)
			if found := forbidOverlap(&w.Evidence).Findings; (len(found) == 0) != c.allowed {
				t.Errorf("findings %v, want allowed = %t", found, c.allowed)
			}
		})
	}
}
