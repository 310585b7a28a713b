//go:build unix

package agentsim

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// In these tests, more jobs are due in each minute than any node has slots for.
const (
	heavySlots = 2
	heavyJobs  = 6
	heavyLasts = 10 * time.Second
)

// heavyFile returns the jobs that use the limit of each node, with further keys.
func heavyFile(keys object) object {
	var jobs []object
	for i := range heavyJobs {
		job := object{"name": fmt.Sprint("heavy-", i), "schedule": everyMinute, "command": fmt.Sprint(heavyLasts.Milliseconds()), "uses": []string{"heavy"}}
		jobs = append(jobs, edited(job, keys))
	}
	return object{"limits": object{"heavy": object{"perNode": heavySlots}}, "jobs": jobs}
}

// loadOnAll replaces the jobs of all hosts.
func (f *fleet) loadOnAll(file object) {
	for _, n := range f.hosts {
		n.write("jobs.yaml", file)
		testutil.Must(f.t, n.reload())
	}
}

func nextMinute() time.Time { return time.Now().Truncate(time.Minute).Add(time.Minute) }

// checkNodeLimit checks that no node has exceeded its slots, and that some node has used all of them.
func (w *world) checkNodeLimit() {
	processes := w.startsSince(0)
	most := 0
	for _, p := range processes {
		beside := slices.DeleteFunc(slices.Clone(processes), func(other *process) bool {
			return other.on.node != p.on.node || !other.wasRunningAt(p.result.StartedAt)
		})
		assert.LessOrEqual(w.t, len(beside), heavySlots, "runs at the start of %v", p)
		most = max(most, len(beside))
	}
	assert.Equal(w.t, heavySlots, most, "most runs of one node at a time")
}

func (p *process) wasRunningAt(at time.Time) bool {
	if p.result.StartedAt.After(at) {
		return false
	}
	select {
	case <-p.done:
		return p.result.FinishedAt.After(at)
	default:
		return true
	}
}

// expectHeavyStarts checks how often each heavy job has started for a firing.
func (w *world) expectHeavyStarts(firing time.Time, want int) {
	for i := range heavyJobs {
		starts := slices.DeleteFunc(w.processesOf(fmt.Sprint("heavy-", i)), func(p *process) bool { return !p.firing.Equal(firing) })
		assert.Len(w.t, starts, want, "starts of heavy-%d for %s", i, clock(firing))
	}
}

// waitingJob returns a heavy job that has not started for a firing.
func (w *world) waitingJob(firing time.Time) string {
	for i := range heavyJobs {
		name := fmt.Sprint("heavy-", i)
		if !slices.ContainsFunc(w.processesOf(name), func(p *process) bool { return p.firing.Equal(firing) }) {
			return name
		}
	}
	require.FailNow(w.t, "no job waits for a slot")
	return ""
}

func TestNodeLimitOnConfinedWorkers(t *testing.T) {
	testutil.Long(t, "a cluster takes seconds")
	term := newTerminal(t)
	file := heavyFile(object{"nodes": []string{poolTag}, "distribution": "spread"})
	playPoolWith(t, 2, func(n *node) { n.write("jobs.yaml", file) }, func(p *pool) {
		first := nextMinute()
		sleep(time.Until(first.Add(heavyLasts / 2)))
		job := p.waitingJob(first)
		owner := p.nodes[slices.IndexFunc(p.nodes, func(n *node) bool { return n.name == p.voters[0].owners()[job] })]
		for _, n := range []*node{owner, p.voters[0]} {
			assert.Contains(p.t, term.run(n, "yacron2 why "+job).output, "limit heavy on "+owner.name, "why on %s", n)
		}

		owner.crash(false) // Its waiting work moves to the other worker.
		sleep(time.Until(first.Add(110 * time.Second)))
		owner.start()
		sleep(time.Until(first.Add(170 * time.Second)))
		for minute := range 3 {
			p.expectHeavyStarts(first.Add(time.Duration(minute)*time.Minute), 1)
		}
		p.checkNodeLimit()
	})
}

// playNodeLimit runs a script in the middle of the first runs of the heavy jobs.
func playNodeLimit(t *testing.T, placeNames string, keys object, script func(f *fleet, term *terminal, firing time.Time)) {
	for _, p := range places {
		if !slices.Contains(strings.Fields(placeNames), p.name) {
			continue
		}
		t.Run(p.name, func(t *testing.T) {
			if p.size > 1 {
				testutil.Long(t, "a cluster takes seconds")
			}
			term := newTerminal(t)
			playJobs(t, p, []object{}, func(f *fleet) {
				f.loadOnAll(heavyFile(keys))
				firing := nextMinute()
				sleep(time.Until(firing.Add(heavyLasts / 2)))
				script(f, term, firing)
				f.checkNodeLimit()
			})
		})
	}
}

func TestNodeLimitDelaysWorkOnItsOwner(t *testing.T) {
	playNodeLimit(t, "single voter lease", nil, func(f *fleet, term *terminal, firing time.Time) {
		job := f.waitingJob(firing)
		owner := f.startsSince(0)[0].on
		for _, n := range f.hosts {
			assert.Contains(f.t, term.run(n, "yacron2 why "+job).output, "limit heavy on "+owner.name, "why on %s", n)
		}
		f.expectOpen(40 * time.Second)
		f.expectHeavyStarts(firing, 1)
	})
}

func TestNodeLimitKeepsWaitingWorkAcrossARestart(t *testing.T) {
	playNodeLimit(t, "single lease", nil, func(f *fleet, _ *terminal, firing time.Time) {
		owner := f.startsSince(0)[0].on.node
		owner.shutDown()
		owner.start()
		sleep(time.Until(firing.Add(55 * time.Second)))
		f.expectHeavyStarts(firing, 1)
	})
}

func TestNodeLimitOfEveryNodeJobsNeedsNoMajority(t *testing.T) {
	playNodeLimit(t, "voter confined lease", object{"clusterPolicy": everyNode}, func(f *fleet, _ *terminal, firing time.Time) {
		lasting(100*time.Second, f.victim.disconnect())
		f.expectHeavyStarts(firing, len(f.hosts))
		f.expectHeavyStarts(firing.Add(time.Minute), len(f.hosts))
	})
}
