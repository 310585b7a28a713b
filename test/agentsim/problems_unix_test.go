//go:build unix

package agentsim

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

const (
	// sentWithin allows for the next firing, the longest delay of a problem, and that of its message.
	sentWithin = 8 * time.Minute
	// overWithin allows for the next success, the time for which a lost run stays listed, and the message.
	overWithin = 4 * time.Minute
)

// TestNoJobStopsSilently crosses mistakes with places and kinds of job. Each job succeeds, or else every connected voter
// names it and onProblem is sent. After the repair, both end.
func TestNoJobStopsSilently(t *testing.T) {
	testutil.Costly(t)
	for _, p := range places {
		for _, m := range mistakes {
			if m.clusterOnly && p.size == 1 {
				continue
			}
			t.Run(p.name+"-"+m.name, func(t *testing.T) {
				if p.size > 1 {
					testutil.Long(t, "a cluster takes seconds")
				}
				playFleet(t, p, func(f *fleet) {
					f.expectNoMessage()
					f.logf("MISTAKE")
					repair := m.make(f)
					sleep(sentWithin)
					f.expectSuccessOrProblem()
					f.logf("REPAIR")
					repair()
					sleep(overWithin)
					f.expectAllWell("after the repair")
				})
			})
		}
	}
}

// TestMaintenanceSendsNoMessage drains and restarts each node in turn. Each is down while its jobs are due.
func TestMaintenanceSendsNoMessage(t *testing.T) {
	testutil.Long(t, "a cluster takes seconds")
	for _, p := range places[1:] {
		t.Run(p.name, func(t *testing.T) {
			playFleet(t, p, func(f *fleet) {
				for _, n := range f.hosts {
					f.logf("MAINTENANCE of %s", n)
					through := n
					if n.confined {
						through = f.spare
					}
					through.mustPost("/drain?force=true&node="+n.name, nil)
					sleep(5 * time.Second)
					n.shutDown()
					sleep(90 * time.Second)
					n.start()
					sleep(10 * time.Second)
					through.mustPost("/undrain?node="+n.name, nil)
					sleep(15 * time.Second)
				}
				sleep(sentWithin)
				f.expectAllWell("after the maintenance")
				f.expectNoMessage()
			})
		})
	}
}

func (f *fleet) expectSuccessOrProblem() {
	for _, k := range f.kinds() {
		switch {
		case f.succeeds(k):
		case k.tag == sharedTag && !f.leases:
			f.t.Errorf("%s has stopped, although %s is ready for it", k.name, f.spare)
		default:
			f.expectProblem(k)
		}
	}
	// A job that works wherever it should is no problem. The others cannot know that of an absent host.
	for _, k := range append(f.kinds(), kind{name: safeJob}) {
		onVictim := k.tag == ownTag || k.policy == everyNode || k.policy == localPolicy
		if f.succeeds(k) && (f.absent == nil || !onVictim) {
			f.expectNoProblem(k)
		}
	}
}

func (f *fleet) expectProblem(k kind) {
	for _, n := range f.voters() {
		if shown := n.problems(); !k.isNamedIn(shown) {
			f.t.Errorf("%s has stopped, but %s shows only %q", k.name, n, summaries(shown))
		}
	}
	if sent := f.sentProblems(); !k.isNamedIn(sent) {
		f.t.Errorf("%s has stopped, but onProblem has only %q", k.name, summaries(sent))
	}
}

func (f *fleet) expectNoProblem(k kind) {
	for _, n := range f.voters() {
		outvoted := f.spare != nil && n.jobSetID() != f.spare.jobSetID() // so its own version of the job does not run
		if shown := n.problems(); k.isNamedIn(shown) && !outvoted {
			f.t.Errorf("%s succeeds, but %s shows %q", k.name, n, summaries(shown))
		}
	}
}

func (f *fleet) expectAllWell(when string) {
	for _, k := range f.kinds() {
		if !f.succeeds(k) {
			f.t.Errorf("%s, %s does not succeed", when, k.name)
		}
	}
	for _, n := range f.hosts {
		if shown := n.problems(); len(shown) > 0 {
			f.t.Errorf("%s, %s shows %q", when, n, summaries(shown))
		}
	}
	if sent := f.sentProblems(); len(sent) > 0 {
		f.t.Errorf("%s, onProblem has not ended %q", when, summaries(sent))
	}
}

func (f *fleet) expectNoMessage() {
	for _, r := range f.received("onProblem") {
		f.t.Errorf("%s has sent %q at %s", r.from, summaries(r.Problems), clock(r.at))
	}
}

// succeeds reports whether the newest firing that can have ended has succeeded, on each host where it should run.
func (f *fleet) succeeds(k kind) bool {
	const startsWithin = 5 * time.Second
	firing := time.Now().Add(-k.lasts - startsWithin).Truncate(time.Minute)
	hosts := make(map[*node]bool)
	f.locked(func() {
		for _, p := range f.processes {
			// A host with a wrong clock decides its firings by that clock, but a step has the firing of its round.
			isNewest := p.firing.Equal(firing.Add(p.ahead)) || k.step && p.firing.Equal(firing)
			if k.is(p.job) && isNewest && p.hasSucceeded() {
				hosts[p.on.node] = true
			}
		}
	})
	if k.policy == everyNode && k.tag == "" {
		return len(hosts) == len(f.hosts)
	}
	return len(hosts) > 0
}

func (p *process) hasSucceeded() bool {
	select {
	case <-p.done:
		return p.result.ExitCode == 0
	default:
		return false
	}
}

// sentProblems returns the problems of which the receiver has heard the beginning, and not the end.
func (f *fleet) sentProblems() []problem {
	open := make(map[string]problem)
	for _, r := range f.received("onProblem") {
		for _, p := range r.Problems {
			if r.Recovered {
				delete(open, p.Key)
			} else {
				open[p.Key] = p
			}
		}
	}
	return slices.Collect(maps.Values(open))
}

func (k kind) isNamedIn(problems []problem) bool {
	return slices.ContainsFunc(problems, func(p problem) bool {
		// A crontab line that cannot be read is no job, so the cause names its file.
		return k.is(p.Job) || slices.ContainsFunc(p.Jobs, k.is) || k.is(p.Cause)
	})
}

func summaries(problems []problem) (lines []string) {
	for _, p := range problems {
		lines = append(lines, p.Key+": "+p.Cause)
	}
	slices.Sort(lines)
	return lines
}
