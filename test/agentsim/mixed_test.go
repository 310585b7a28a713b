package agentsim

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
)

// relief is when the runs of mixed jobs become short and stop failing. Until then they may overload their limit.
const relief = faultsTo + 10*time.Second

// slaLimit is each limit in the sla of a mixed job, in seconds.
const slaLimit = 20

// drawEdition returns chains of random shapes, whose jobs have random settings. The jobs of a chain share a letter.
func (w *world) drawEdition() edition {
	e := edition{"tick": firstEdition()["tick"], "broken": firstEdition()["broken"]}
	for _, letter := range "pqrsu" {
		schedule, firsts, steps := every(pick(w, 5, 10, 15)), 1, pick(w, 0, 1, 1, 3)
		policies := pick(w, []string{leader}, []string{leader}, []string{prefer}, []string{leader, prefer}, []string{everyNode})
		if steps > 0 {
			firsts = pick(w, 1, 2, 2, 3)
		}
		var names []string
		for i := range firsts + steps {
			j := job{"clusterPolicy": pick(w, policies...), "schedule": schedule}
			if i >= firsts {
				needed := pick(w, names...)
				j["after"] = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return i > firsts && name != needed && pick(w, true, false) })
				j["schedule"], j["triggerRule"] = nil, pick[any](w, nil, nil, "all_done")
			}
			choices, alike := w.mixedChoices(j), i > 0 && i < firsts && w.rand.IntN(3) == 0
			for _, key := range slices.Sorted(maps.Keys(choices)) {
				if j[key] = pick(w, choices[key]...); alike && slices.Contains(queueKeys, key) {
					j[key] = e[names[0]][key]
				}
			}
			if check := pick(w, "maxTimeSinceSuccess", "lateAfter", "maxChainRuntime"); steps > 0 || check != "maxChainRuntime" {
				j["sla"] = object{check + "Seconds": slaLimit}
			}
			names = append(names, fmt.Sprint(string(letter), i))
			e[names[i]] = j
			w.logf("%s is %v", names[i], j)
		}
	}
	return e
}

// queueKeys are those in which first jobs must agree to wait in one backlog.
var queueKeys = []string{"onMissed", "uses", "concurrencyPolicy", "startingDeadlineSeconds"}

// mixedChoices returns the values that the keys of a job can have.
func (w *world) mixedChoices(j job) map[string][]any {
	choices := map[string][]any{
		"lasts":               {0, 300, 2000, 7000, 12_000},
		"fails":               {0, 2, 8},
		"onFailure":           {nil, retries(2, 1), retries(1, 7)},
		"concurrencyPolicy":   {nil, nil, "Forbid", "Replace"},
		"onlyIfLastSucceeded": {nil, nil, nil, nil, nil, nil, nil, true},
		"uses":                {nil, nil, nil, nil, []string{limit}},
	}
	if j["schedule"] != nil {
		choices["onMissed"] = []any{nil, nil, "run-once", "run-all"}
		choices["startingDeadlineSeconds"] = []any{nil, nil, 12}
		choices["catchupJitterSeconds"] = []any{nil, nil, 6}
	}
	if w.size > 1 && j["clusterPolicy"] != everyNode {
		choices["nodes"] = []any{nil, nil, nil, nil, []string{"a", "b"}, []string{"c"}}
	}
	return choices
}

// chain returns the jobs in the chain of a mixed job.
func (w *world) chain(name string) []string {
	return slices.DeleteFunc(w.editions[0].names(), func(other string) bool { return other[0] != name[0] })
}

// period returns the time between the firings of that chain.
func (w *world) period(name string) (d time.Duration) {
	_, _ = fmt.Sscanf(w.editions[0][w.chain(name)[0]]["schedule"].(string), "*/%d", &d)
	return d * time.Second
}

// chainAlways is always for all jobs of that chain.
func (w *world) chainAlways(name, key string, values ...any) bool {
	return !slices.ContainsFunc(w.chain(name), func(other string) bool { return !w.always(other, key, values...) })
}

// mayHalt reports whether a job before a mixed one, or beside it, may stay halted by a failure.
func (w *world) mayHalt(name string) bool {
	return w.mixed && name != "" && !w.chainAlways(name, "onlyIfLastSucceeded", nil)
}

// needsMajority reports whether the chain of a mixed PreferLeader job may make it wait for a majority.
func (w *world) needsMajority(name string) bool {
	return w.mixed && (!w.chainAlways(name, "clusterPolicy", prefer) || !w.chainAlways(name, "uses", nil))
}

// sample is how a node has shown a job.
type sample struct {
	api.Job
	at time.Time
}

// sampleJobs notes what all nodes show.
func (w *world) sampleJobs() {
	for _, n := range w.nodes {
		if n.up() {
			for _, j := range get[[]api.Job](n, "/jobs") {
				n.samples = append(n.samples, sample{j, time.Now()})
			}
		}
	}
}

// checkBacklogs checks that a backlog has the firings that start later, and says what they wait for.
func (n *node) checkBacklogs(processes []*process) {
	imminent := make(map[attempt]int)
	for _, s := range n.samples {
		if n.size > 1 && n.hit(nil, s.at.Add(-n.failover()), s.at, anyFault) {
			continue
		}
		owed := cmp.Or(s.Owed, new(api.Owed))
		if next := (attempt{job: s.Name, firing: owed.First.UTC()}); owed.Count > 0 && owed.Waits == "" {
			if imminent[next]++; imminent[next] == 3 {
				n.broken("a backlog waits without a reason", n.name, s.Name, clock(next.firing), clock(s.at))
			}
		}
		if n.always(s.Name, "schedule", nil) || n.size > 1 && n.always(s.Name, "clusterPolicy", prefer) {
			continue
		}
		for _, p := range processes {
			if p.job == s.Name && p.number == 1 && s.at.Sub(p.firing) > deadline*time.Second && p.result.StartedAt.Sub(s.at) > time.Second &&
				n.counts(p) && !n.manual(p) && p.firing.Sub(n.began)%n.period(p.job) == 0 && (p.firing.Before(owed.First.Time) || p.firing.After(owed.Last.Time)) {
				n.broken("not in the backlog", n.name, clock(s.at), p, *owed)
			}
		}
	}
}

// counts reports whether a process is part of what this node shows for its job.
func (n *node) counts(p *process) bool {
	return p.on.node == n || !n.always(p.job, "clusterPolicy", everyNode)
}

// checkMixed compares what why, the chains and the audit show with the processes and the settings of each job.
func (n *node) checkMixed(processes []*process, records []api.RunRecord) {
	from, to := n.began.Add(common*time.Second), n.began.Add(calmFrom)
	stamp := func(t time.Time) string { return t.UTC().Format(time.RFC3339) }
	for _, audit := range get[api.Audit](n, "/audit?from="+stamp(from)+"&to="+stamp(to)).Jobs {
		name, j := audit.Name, n.editions[0][audit.Name]
		if name == "broken" {
			continue
		}
		scope := "&scope=cluster"
		if j["clusterPolicy"] == everyNode {
			scope = ""
		}
		var due, ran, begun int64
		for at := from; at.Before(to); at = at.Add(n.period(name)) {
			runs := slices.DeleteFunc(slices.Clone(processes), func(p *process) bool { return p.job != name || !p.firing.Equal(at) || !n.counts(p) })
			if due++; len(runs) > 0 {
				begun++
			}
			if slices.ContainsFunc(runs, n.hasResult) {
				ran++
			}
			why := get[api.Why](n, "/jobs/"+name+"/why?at="+stamp(at)+scope)
			if len(runs) == 0 {
				n.checkWhy(at, why)
			}
			for _, step := range get[api.Chain](n, "/jobs/"+name+"/chain?at="+stamp(at)).Steps {
				if step.Name == name && step.State != "" && !n.manual(&process{attempt: attempt{firing: at}}) {
					n.checkStep(at, step, runs, why)
				}
			}
		}
		if j["schedule"] != nil && (n.size == 1 || j["clusterPolicy"] == leader) && (audit.Due != due || audit.Ran < ran || audit.Ran > begun) {
			n.broken("audit counts", n.name, audit, due, ran, begun)
		}
	}
	misses := n.received("onMiss")
	for _, r := range records {
		m := r.Missed
		if m == nil || m.Node != n.name {
			continue
		}
		refusedByForbid := m.Code == "running" && strings.HasPrefix(m.Reason, "manual start: ")
		needsReport := m.Code != "covered" && m.Code != "removed" && !refusedByForbid
		if needsReport && !slices.ContainsFunc(misses, func(sent report) bool { return sent.Job == r.Job && sent.Firing.Equal(m.Firing.Time) }) {
			n.broken("miss not reported", n.name, r.Job, clock(m.Firing.Time), m.Code)
		}
	}
}

// hasResult reports whether a process has ended by itself, and its agent had the time to record that.
func (w *world) hasResult(p *process) bool {
	return !p.cancelled.Load() && !p.killed && !w.hit(p.on.node, p.result.StartedAt, p.result.FinishedAt.Add(time.Second), down)
}

// checkWhy checks that a firing without a process has a cause, and that the settings of its job allow that cause.
func (n *node) checkWhy(at time.Time, why api.Why) {
	name, causes := why.Name, make(map[string]string)
	for _, d := range why.Decisions {
		if d.Outcome == "skipped" && (d.Owner == "" || d.Code == "running-elsewhere") {
			causes[d.Code] = d.Reason
		}
	}
	for _, m := range why.Missed {
		causes[m.Code] = m.Reason
	}
	first, unset := n.editions[0][name]["schedule"] != nil, func(key string) bool { return n.always(name, key, nil) }
	if first && len(causes)+len(why.Runs) == 0 {
		n.broken("no explanation", n.name, name, clock(at), why.Decisions)
	}
	for code, reason := range causes {
		wrong := map[string]bool{
			"running":         unset("concurrencyPolicy"),
			"replaced":        n.always(name, "concurrencyPolicy", nil, "Forbid"),
			"covered":         n.always(name, "onMissed", nil, "run-all"),
			"last-failed":     unset("onlyIfLastSucceeded"),
			"no-node":         unset("nodes"),
			"paused":          !n.paused(name, at, at),
			"removed":         unset("onMissed") && unset("uses") && !n.chainAlways(name, "clusterPolicy", prefer), // it has another state without a majority
			"late":            n.size == 1 && unset("onMissed") && unset("uses"),                                   // no agent is ever frozen
			"superseded":      n.always(name, "onMissed", n.editions[0][name]["onMissed"]) && (n.size == 1 || !n.always(name, "clusterPolicy", everyNode)),
			"upstream-failed": first || !unset("triggerRule"),
		}
		if wrong[code] || reason == "" || strings.Contains(reason, "startingDeadlineSeconds") && unset("startingDeadlineSeconds") {
			n.broken("wrong cause", n.name, name, clock(at), code, reason)
		}
	}
}

// checkStep checks the state of a job in a round that is over.
func (n *node) checkStep(at time.Time, step api.Step, runs []*process, why api.Why) {
	want := []string{api.StepFailed, api.StepLost, api.StepSkipped, api.StepBlocked, api.StepMissed}
	switch last := len(runs) - 1; {
	case last < 0 && !n.always(step.Name, "concurrencyPolicy", nil, "Forbid"): // a replaced job counts as missed
	case last < 0 && len(why.Missed)+len(why.Runs) == 0:
		want = []string{api.StepSkipped, api.StepBlocked}
	case last < 0:
	case last > 0 && runs[last].number <= last, !n.hasResult(runs[last]): // it ran twice, or was interrupted
		want = append(want, api.StepSucceeded)
	case runs[last].result.ExitCode == 0:
		want = []string{api.StepSucceeded}
	default:
		want = []string{api.StepFailed, api.StepLost}
	}
	if !slices.Contains(want, step.State) {
		n.broken("wrong state", n.name, step.Name, clock(at), step.State, step.Reason, runs)
	}
}

// checkOverdue checks the alerts of mixed jobs against their processes.
func (w *world) checkOverdue(processes []*process) {
	for _, a := range w.received("onLate") {
		from := a.at.Add(-slaLimit * time.Second)
		if a.Recovered || a.Job == "tick" || a.Job == "broken" || w.hit(nil, from, a.at, anyFault) {
			continue
		}
		for _, p := range processes {
			at := p.result.StartedAt
			if a.Check == "maxTimeSinceSuccess" && p.result.ExitCode == 0 {
				at = p.result.FinishedAt
			} else if a.Check != "lateAfter" {
				continue
			}
			if p.job == a.Job && a.from.counts(p) && at.After(from) && at.Before(a.at.Add(-5*time.Second)) {
				w.broken("false alarm", a, p)
			}
		}
	}
}
