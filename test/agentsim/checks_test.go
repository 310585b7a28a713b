package agentsim

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/chaos/judge"
)

// check compares what really happened with the promises, and with what each node shows.
func (w *world) check() {
	var processes []*process
	w.locked(func() { processes = slices.Clone(w.processes) })
	processes = slices.DeleteFunc(processes, func(p *process) bool { return p.result.StartedAt.After(w.began.Add(calmTo)) })
	for _, p := range processes {
		<-p.done
	}
	w.checkStarts(processes)
	w.checkOrder(processes)
	w.checkCalm(processes)
	w.checkParts(processes)
	w.checkReports(processes)
	w.checkAlerts()
	w.checkIDs()
	if w.mixed {
		w.checkOverdue(processes)
	}
	for _, n := range w.nodes {
		page := get[api.RunPage](n, "/runs?limit=1000")
		for next := page; next.NextCursor != ""; page.Runs = append(page.Runs, next.Runs...) {
			next = get[api.RunPage](n, "/runs?limit=1000&cursor="+next.NextCursor)
		}
		if !w.volatile { // it keeps only the newest records
			n.checkRecords(processes, page.Runs)
			n.checkFirings(processes, page.Runs)
			n.checkApprovals(processes, page.Runs)
		}
		if w.mixed {
			n.checkBacklogs(processes)
			n.checkMixed(processes, page.Runs)
		}
		if w.maintained {
			n.checkMaintenance(processes, page.Runs)
		}
		n.checkAudit(processes)
		n.checkStatus()
		n.checkVersion()
	}
	w.checkContention()
}

// checkContention checks that no request fails because the other nodes write the same value.
func (w *world) checkContention() {
	if w.size == 1 {
		return
	}
	for _, path := range []string{"/drain?force=true", "/undrain", "/jobs/tick/start"} {
		var requests sync.WaitGroup
		for _, n := range w.nodes {
			requests.Go(func() {
				var answer api.Start
				if err := n.running.call(http.MethodPost, path, nil, &answer); err != nil || answer.Reason != "" {
					w.broken("contention", w.net.latency, err, answer.Reason)
				}
			})
		}
		requests.Wait()
	}
}

func (w *world) broken(rule string, about ...any) {
	w.t.Helper()
	w.t.Errorf("a rule is broken: %s: %v", rule, about)
}

// hit reports whether a node had a fault at some time of a period.
func (w *world) hit(n *node, from, to time.Time, match func(fault) bool) bool {
	return slices.ContainsFunc(w.faults, func(f fault) bool {
		return (n == nil || slices.Contains(f.nodes, n)) && !f.from.After(to) && !f.to.Before(from) && match(f)
	})
}

func anyFault(f fault) bool { return f.kind != "reload" }
func down(f fault) bool     { return slices.Contains(downs, f.kind) }
func wipe(f fault) bool     { return f.wipe }

// mayLack reports whether all copies of a state or a record from an instant may have been lost before this node had one.
// A store has only the page of a node's present disk, and no node passes on the records of another.
func (n *node) mayLack(from time.Time) bool {
	wiped := slices.DeleteFunc(slices.Clone(n.nodes), func(o *node) bool { return !n.hit(o, from, time.Now(), wipe) })
	if n.leases {
		return len(wiped) > 0 && n.hit(n, from, time.Now(), anyFault)
	}
	return len(wiped) > n.size/2
}

// repeated reports whether a backfill may repeat a firing: the job follows the one that was asked for, or a
// majority has lost its data.
func (w *world) repeated(step string, firing time.Time) bool {
	kept := slices.DeleteFunc(slices.Clone(w.nodes), func(n *node) bool { return w.hit(n, firing, firing.Add(time.Minute), wipe) })
	asked := attempt{job: step, firing: firing}
	if slices.Contains(w.repeats, asked) || !w.leases && len(kept) <= w.size/2 && slices.Contains(w.backfills, asked) {
		return true
	}
	var before []string
	for _, e := range w.editions {
		after, _ := e[step]["after"].([]string)
		before = append(before, after...)
	}
	slices.Sort(before)
	return slices.ContainsFunc(slices.Compact(before), func(job string) bool {
		return slices.Contains(w.backfills, attempt{job: job, firing: firing}) || w.repeated(job, firing)
	})
}

// mayRunTwice reports whether the manual allows two runs of an attempt.
func (w *world) mayRunTwice(first, second *process) bool {
	job, from, to := first.job, first.firing.Add(-w.failover()), second.result.StartedAt
	switch {
	case w.repeated(job, first.firing):
		return true
	case w.size == 1, w.always(job, "clusterPolicy", leader):
		return false
	case w.always(job, "clusterPolicy", everyNode):
		return first.on.node != second.on.node || w.hit(first.on.node, from, to, wipe)
	case w.always(job, "clusterPolicy", prefer):
		root := strings.Replace(job, "store", "fetch", 1)
		return w.hit(nil, from, to, anyFault) || !w.always(root, "schedule", w.editions[0][root]["schedule"])
	}
	return true
}

// limitChanged reports whether a run may have been granted by a definition without the limit. That of a manual
// start may be as old as its request. An open round keeps its old command, which mixed jobs have for long.
func (w *world) limitChanged(p *process) bool {
	return !w.always(p.job, "uses", []string{limit}) && (w.mixed || p.firing.IsZero() || p.result.StartedAt.Sub(p.loaded) < time.Second)
}

// removedDuring reports whether the node of a process was removed while that ran, before an instant. The process then
// counts as lost. A removal takes a moment to reach the node.
func (w *world) removedDuring(p *process, before time.Time) bool {
	from := p.result.StartedAt.Add(-time.Second)
	return w.hit(p.on.node, from, before, func(f fault) bool { return f.kind == "leave" && f.from.After(from) })
}

func (w *world) checkStarts(processes []*process) {
	attemptOf := func(p *process) judge.Attempt { return judge.Attempt{Job: p.job, Firing: p.firing, Number: p.number} }
	for first, second := range judge.Repeats(processes, attemptOf) {
		if !w.mayRunTwice(first, second) {
			w.broken("twice", first, second)
		}
	}
	for i, p := range processes {
		for _, old := range processes[:i] {
			began, ended := p.result.StartedAt, old.result.FinishedAt
			switch {
			case !ended.After(began):
			case old.on.node != p.on.node && w.removedDuring(old, began):
			case old.limited && p.limited && !w.limitChanged(old) && !w.limitChanged(p):
				w.broken("over the limit", old, p)
			case old.job == p.job && w.always(p.job, "concurrencyPolicy", "Forbid") &&
				(old.on == p.on || w.always(p.job, "clusterPolicy", leader) && !w.hit(nil, old.result.StartedAt.Add(-5*time.Second), began, anyFault)):
				w.broken("overlap", old, p)
			}
		}
	}
}

// checkOrder checks that a retry follows an attempt that did not succeed, and a step the jobs before it.
func (w *world) checkOrder(processes []*process) {
	for i, p := range processes {
		ended := func(job string, number int, success bool) bool {
			return slices.ContainsFunc(processes[:i], func(old *process) bool {
				return old.job == job && old.firing.Equal(p.firing) && (number == 0 || old.number == number) &&
					(old.result.ExitCode == 0) == success && !old.result.FinishedAt.After(p.result.StartedAt)
			})
		}
		if p.number > 1 && !ended(p.job, p.number-1, false) && !w.hit(nil, p.firing, p.result.StartedAt, down) {
			w.broken("retry without a failure", p)
		}
		before := map[string]string{"left": "dump", "right": "dump", "ship": "left", "store": "fetch"}[p.job]
		if before != "" && !w.manual(p) && !ended(before, 0, true) {
			w.broken("out of order", p)
		}
		after, _ := w.editions[0][p.job]["after"].([]string)
		if w.mixed && !w.manual(p) && w.always(p.job, "triggerRule", nil) && slices.ContainsFunc(after, func(job string) bool { return !ended(job, 0, true) }) {
			w.broken("out of order", p)
		}
	}
}

// manual reports whether a person may have started a process.
func (w *world) manual(p *process) bool {
	return p.firing.IsZero() || slices.ContainsFunc(w.backfills, func(b attempt) bool { return b.firing.Equal(p.firing) })
}

// checkApprovals checks that nothing passes the gate unless a person has let it.
func (n *node) checkApprovals(processes []*process, records []api.RunRecord) {
	for _, p := range processes {
		approves := func(r api.RunRecord) bool {
			return r.Job == "gate" && r.Status == api.OutcomeSuccess && r.Run.Firing.Equal(p.firing)
		}
		if (p.job == "seal" || p.job == "ship") && !n.manual(p) && !slices.ContainsFunc(records, approves) && !n.mayLack(p.firing) {
			n.broken("not approved", n.name, p)
		}
	}
}

// checkCalm checks that all jobs run once and on time after the faults.
func (w *world) checkCalm(processes []*process) {
	newest, firing := w.editions[len(w.editions)-1], w.began.Add(calmFrom)
	for name, j := range newest {
		want := 1
		switch {
		case j["absent"] == true || j["enabled"] == false:
			want = 0
		case j["schedule"] == nil || name == "boot" || isBeat(name) || j["onlyIfLastSucceeded"] != nil || j["uses"] != nil || j["concurrencyPolicy"] != nil || name == "assets" && !w.unlimited(name):
			continue
		case j["clusterPolicy"] == everyNode:
			nodes, _ := j["nodes"].([]string)
			want = cmp.Or(len(nodes), w.size)
		}
		starts := slices.DeleteFunc(slices.Clone(processes), func(p *process) bool { return p.job != name || !p.firing.Equal(firing) || p.number > 1 })
		if len(starts) != want || want > 0 && starts[0].command != j.command() || want > 0 && starts[0].result.StartedAt.Sub(firing) > time.Second+20*w.net.latency {
			w.broken("not as scheduled", name, j, starts)
		}
	}
}

// checkRecords checks that each run has a record, and that the records are true.
func (n *node) checkRecords(processes []*process, records []api.RunRecord) {
	for _, p := range processes {
		outcome := map[int]string{0: api.OutcomeSuccess, 1: api.OutcomeFailure}[p.result.ExitCode]
		from, to := p.result.StartedAt, p.result.FinishedAt.Add(time.Second)
		wiped, crashed := n.hit(p.on.node, from, time.Now(), wipe), n.hit(p.on.node, from, to, down)
		i := slices.IndexFunc(records, func(r api.RunRecord) bool { return r.Run != nil && r.Run.ID == p.id })
		if i < 0 && (crashed || wiped) && !p.firing.IsZero() { // the record may be from another node, which does not know its ID
			i = slices.IndexFunc(records, func(r api.RunRecord) bool {
				return r.Run != nil && cmp.Or(r.Run.Node, p.on.name) == p.on.name && p.attempt == attempt{r.Job, r.Run.Firing.UTC(), r.Run.Attempt} &&
					!slices.ContainsFunc(processes, func(other *process) bool {
						// A node without its disk may begin the firing again, and abandon the retry of that run.
						again := wiped && other.on.name == p.on.name &&
							other.result.StartedAt.After(from) && other.attempt == attempt{r.Job, p.firing, r.Run.Attempt - 1}
						return other.id == r.Run.ID || again && r.Status == api.OutcomeCancelled
					})
			})
		}
		mayBeReplaced := !n.always(p.job, "concurrencyPolicy", nil, "Allow", "Forbid")
		stateless := p.firing.IsZero() || !n.always(p.job, "clusterPolicy", leader, everyNode) // no state may name its firing
		switch {
		case i < 0 && (wiped && (p.firing.IsZero() || !n.always(p.job, "clusterPolicy", leader) || n.mayLack(from)) || p.cancelled.Load() && !p.killed): // a replaced run has none
		case i < 0 && p.cancelled.Load() && mayBeReplaced: // also if its agent crashed before the end
		case i < 0 && stateless && n.hit(p.on.node, from, from.Add(time.Second), func(f fault) bool { return f.kind == "power" }):
		case i < 0 && crashed && (n.migrates || n.leases && n.hit(nil, from, time.Now(), wipe)): // its round or its record stayed behind
		case i < 0 && crashed && slices.ContainsFunc(records, func(r api.RunRecord) bool { return covers(r, p.job, p.firing) && r.Missed.Code == "fenced" }):
		case i < 0:
			n.broken("no record", n.name, p)
		case records[i].Status == api.OutcomeLost && (crashed || wiped):
		case records[i].Status != cmp.Or(outcome, api.OutcomeCancelled):
			n.broken("false record", n.name, p, records[i].Status, records[i].Run.FailReason)
		}
	}
	for _, r := range records {
		m := r.Missed
		if m == nil || m.Code == "fenced" || m.Code == "removed" && (n.regroups || n.migrates) || !n.always(r.Job, "clusterPolicy", leader) {
			continue
		}
		for _, p := range processes {
			if covers(r, p.job, p.firing) && p.result.StartedAt.Before(m.At.Time) && !slices.Contains(n.backfills, attempt{job: p.job, firing: p.firing}) {
				n.broken("false miss", n.name, p, m.Code, m.Reason)
			}
		}
	}
}

// covers reports whether a record says that a firing was missed.
func covers(r api.RunRecord, job string, firing time.Time) bool {
	m := r.Missed
	return m != nil && r.Job == job && !firing.Before(cmp.Or(m.First.Time, m.Firing.Time)) && !firing.After(m.Firing.Time)
}

// checkFirings checks that firings run unless a fault prevents it, and have a record otherwise.
func (n *node) checkFirings(processes []*process, records []api.RunRecord) {
	for name, j := range n.editions[0] {
		constant := func(key string) bool { return n.always(name, key, j[key]) }
		if j["schedule"] == nil || name == "boot" || !constant("absent") || !constant("enabled") || !constant("clusterPolicy") ||
			!n.always(name, "schedule", every(5), every(10), every(15), every(common)) || !n.always(name, "concurrencyPolicy", nil) || !n.always(name, "onlyIfLastSucceeded", nil) {
			continue
		}
		period := common
		if constant("schedule") {
			_, _ = fmt.Sscanf(j["schedule"].(string), "*/%d", &period)
		}
		for at := n.began.Add(common * time.Second); at.Before(n.began.Add(calmTo)); at = at.Add(time.Duration(period) * time.Second) {
			own := func(node string) bool { return j["clusterPolicy"] != everyNode || node == n.name }
			if n.paused(name, at, at) || slices.ContainsFunc(processes, func(p *process) bool { return p.job == name && p.firing.Equal(at) && own(p.on.name) }) {
				continue
			}
			if slices.ContainsFunc(n.unmetConditions(name, at), func(p *process) bool { return own(p.on.name) }) {
				continue // checkAudit demands a record
			}
			code := ""
			for _, r := range records {
				if m := r.Missed; covers(r, name, at) && own(m.Node) {
					code = m.Code
				} else if r.Job == name && r.Run != nil && own(r.Run.Node) && r.Run.Firing.Equal(at) && (code != api.OutcomeLost || r.Run.Attempt == 1) { // its retry may be abandoned
					code = r.Status
				}
			}
			free := n.unlimited(name) && n.always(name, "nodes", nil)
			wiped := n.mayLack(at.Add(-n.failover()))
			if j["clusterPolicy"] == everyNode { // only its own disk has its state, and a new one may get none before the job runs
				wiped = n.hit(n, n.lastStart(processes, name, at), time.Now(), wipe)
			}
			if n.applies && n.hit(nil, at.Add(-30*time.Second), at, wipe) {
				continue // a node may have no jobs until it reaches a majority
			}
			switch {
			case !n.unlimited(name) && !slices.ContainsFunc(processes, func(p *process) bool { return p.job == name && p.firing.After(at) }): // it waits
			case code == "" && n.migrates && at.Sub(n.began) == common*time.Second: // no earlier record may show that the job existed
			case code == "" && n.migrates && j["clusterPolicy"] == prefer: // a later one may have run before the new state existed
			case code == "" && !wiped && (free || n.always(name, "clusterPolicy", leader)):
				n.broken("disappeared", n.name, name, clock(at))
			case !free:
			case j["onMissed"] == "run-all" && constant("onMissed") && n.always(name, "startingDeadlineSeconds", nil) && constant("schedule") && !wiped && code != api.OutcomeLost && !((n.migrates || n.wipes) && code == "fenced"):
				n.broken("not caught up", n.name, name, clock(at), code)
			case n.possible(name, at):
				n.broken("not run", n.name, name, clock(at), code)
			}
		}
	}
}

// lastStart returns when a job last started on this node before an instant; zero if it never did.
func (n *node) lastStart(processes []*process, name string, before time.Time) time.Time {
	for _, p := range slices.Backward(processes) {
		if p.job == name && p.on.node == n && p.result.StartedAt.Before(before) {
			return p.result.StartedAt
		}
	}
	return time.Time{}
}

// unlimited reports whether a job never waits for a slot. The first jobs of a chain wait for each other.
func (w *world) unlimited(name string) bool {
	return w.always(name, "uses", nil) && (name != "assets" || !w.regroups || w.always("dump", "uses", nil))
}

func (w *world) failover() time.Duration {
	if w.leases || w.migrates {
		return 2 * ttl
	}
	return 8 * time.Second
}

// paused reports whether a job may have been paused, or a node drained, at some time of a period.
func (w *world) paused(name string, from, to time.Time) bool {
	return slices.ContainsFunc(w.pauses, func(p pause) bool { return p.name == name && !p.from.After(to.Add(time.Second)) && !p.to.Before(from) })
}

// possible reports whether no fault prevented a firing. For an EveryNode job, that is the firing on this node.
func (n *node) possible(name string, at time.Time) bool {
	from, to := at.Add(-n.failover()), at.Add(time.Second)
	switch policy := n.editions[0][name]["clusterPolicy"]; {
	case policy == everyNode:
		return !n.hit(n, at, at.Add(3*time.Second), down) // a node that was away first waits for the pauses of the others
	case policy == prefer && (name != "fetch" || n.unlimited("store")) && !n.needsMajority(name): // a chain with a limit needs a majority
		return !n.hit(nil, at, to, func(f fault) bool { return down(f) && f.from.After(from) }) &&
			slices.ContainsFunc(n.nodes, func(o *node) bool {
				return !n.hit(o, at, at.Add(30*time.Second), down) && !n.paused(o.name, at, at.Add(30*time.Second))
			})
	}
	healthy := slices.DeleteFunc(slices.Clone(n.nodes), func(o *node) bool { return n.hit(o, from, to, anyFault) })
	changes := func(f fault) bool { return f.kind == "reload" || f.from.After(from) || f.to.Before(to) }
	return len(healthy) > n.size/2 && !n.hit(nil, from, to, changes)
}

// checkAudit checks that no firing has disappeared. checkStarts judges those that did run twice.
func (n *node) checkAudit(processes []*process) {
	added := n.began
	n.locked(func() { added = cmp.Or(n.applied, added) })
	for _, j := range get[api.Audit](n, "/audit?to="+n.began.Add(calmTo).UTC().Format(time.RFC3339)).Jobs {
		for _, f := range j.Findings {
			starts := slices.DeleteFunc(slices.Clone(processes), func(p *process) bool { return p.attempt != attempt{j.Name, f.First.UTC(), 1} })
			if f.Kind == api.AuditTwice && len(starts) < 2 || f.Kind != api.AuditTwice && (!n.leases || !n.mayLack(f.First.Time)) {
				n.broken("audit", n.name, j.Name, f.Kind, clock(f.First.Time), clock(f.Last.Time), f.Node)
			}
		}
		for _, p := range j.NotJudged {
			if p.Count > 0 && !n.wipes && !n.regroups && !n.migrates && n.always(j.Name, "clusterPolicy", leader) && n.always(j.Name, "absent", nil) && n.always(j.Name, "enabled", nil) &&
				n.always(j.Name, "schedule", n.editions[0][j.Name]["schedule"]) && p.To.Before(n.began.Add(calmFrom)) && p.To.After(added) {
				n.broken("not judged", n.name, j.Name, p.Reason, clock(p.From.Time), clock(p.To.Time))
			}
		}
	}
}

// checkStatus checks that nothing is left over from the faults.
func (n *node) checkStatus() {
	if c := get[api.Cluster](n, "/cluster"); c.Enabled && (!n.leases && c.Agreeing != n.size || !n.volatile && len(c.Troubles) > 0 || len(c.Drained) > 0) {
		n.broken("cluster", n.name, c.Agreeing, c.Troubles, c.Drained)
	}
	newest := n.editions[len(n.editions)-1]
	for _, j := range get[[]api.Job](n, "/jobs?scope=cluster") {
		for _, r := range j.RunningOn {
			if time.Since(r.StartedAt.Time) > 15*time.Second {
				n.broken("still running", n.name, j.Name, r.Node, clock(r.StartedAt.Time))
			}
		}
		if r := j.Retry; r != nil && r.Waits == "" && time.Since(r.At.Time) > time.Second {
			n.broken("a retry waits without a reason", n.name, j.Name, *r)
		}
		if j.Paused != nil || j.Owed != nil && !n.nameless && j.Owed.First.Before(n.began.Add(faultsTo)) && newest[j.Name]["uses"] == nil && newest[j.Name]["lasts"] != 12_000 {
			n.broken("still waiting", n.name, j.Name, j.Paused, *cmp.Or(j.Owed, new(api.Owed)))
		}
	}
}
