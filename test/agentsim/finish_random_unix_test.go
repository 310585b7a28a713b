//go:build unix

package agentsim

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

var spreadPlace = place{setup: setup{name: "spread", size: 5, spread: true}}

// TestInterruptedJobsFinish gives jobs with lostAfter and retry.interrupted random faults, most of which last longer than
// lostAfter. It checks that the attempts of a job never overlap, and that each firing that has started also succeeds.
func TestInterruptedJobsFinish(t *testing.T) {
	const minutesOfFaults = 8
	for _, seed := range testutil.Seeds(1) {
		for _, p := range append(slices.Clone(places), spreadPlace) {
			t.Run(fmt.Sprint(p.name, "-", seed), func(t *testing.T) {
				if p.size > 1 {
					testutil.Long(t, "a cluster takes seconds")
				}
				p.scripted = true
				play(t, p.setup, seed, func(w *world) {
					f := newFleet(w, p)
					f.jobs = f.repeatableJobs(minutesOfFaults)
					f.form()
					w.repeat(minutesOfFaults*time.Minute, 90*time.Second, f.longFault)
					w.after((minutesOfFaults+8)*time.Minute, f.checkRepeatableJobs)
				})
			})
		}
	}
}

// TestHealthyMajorityFinishesJobs cuts a node that runs jobs off from all nodes but one voter, and never heals that cut. The
// faults and checks of TestInterruptedJobsFinish follow.
func TestHealthyMajorityFinishesJobs(t *testing.T) {
	testutil.Long(t, "a cluster takes seconds")
	const minutesOfFaults = 5
	for _, seed := range testutil.Seeds(1) {
		for _, p := range []place{places[2], places[3], {setup: setup{name: "five", size: 5}}, spreadPlace} {
			t.Run(fmt.Sprint(p.name, "-", seed), func(t *testing.T) {
				p.scripted = true
				play(t, p.setup, seed, func(w *world) {
					f := newFleet(w, p)
					f.jobs = f.repeatableJobs(minutesOfFaults)
					f.form()

					// A grant that is being written during the cut would have no run, and so no record that could end it.
					minute := time.Duration(1+w.rand.IntN(2)) * time.Minute
					sleep(time.Until(w.began.Add(minute + 5*time.Second + w.upTo(40*time.Second))))
					f.halfConnect(pick(w, f.startsSince(0)...).on.node)

					w.repeat(minutesOfFaults*time.Minute-minute, 2*time.Minute, f.longFault)
					w.after((minutesOfFaults+8)*time.Minute, f.checkRepeatableJobs)
				})
			})
		}
	}
}

// halfConnect leaves a node only its link to one voter.
func (f *fleet) halfConnect(n *node) {
	f.absent = n
	kept := pick(f.world, f.voters()...)
	f.logf("FAULT: %s reaches only %s from now on", n, kept)
	f.net.cut([]*node{n}, f.others(n, kept))
}

// repeatableJobs returns jobs that keep a fleet busy for some minutes. Most fire only once, so that no newer firing can
// excuse a missing retry.
func (f *fleet) repeatableJobs(minutes int) (jobs []object) {
	add := func(name string, keys object) {
		j := object{
			"name": stubborn + name, "command": "80000", "lostAfter": lostAfter.String(), "killTimeout": killTimeout.String(),
			"onFailure": object{"retry": object{"maximumRetries": 30, "maximumDelay": 2, "interrupted": true}},
		}
		if f.spare != nil && f.victim.worker {
			j["nodes"] = []string{sharedTag}
		}
		maps.Copy(j, keys)
		jobs = append(jobs, j)
	}
	for minute := 1; minute <= minutes; minute++ {
		add(fmt.Sprint("-", minute), object{"schedule": fmt.Sprint(minute, " * * * *")})
	}
	add("-forbid", object{"schedule": fmt.Sprintf("1-%d * * * *", minutes), "concurrencyPolicy": "Forbid"})
	add("-step", object{"after": []string{stubborn + "-2"}})
	if !f.victim.confined {
		add("-slot-0", object{"schedule": "1 * * * *", "uses": []string{limit}, "command": "80000 0 true"})
		add("-slot-1", object{"schedule": "3 * * * *", "uses": []string{limit}, "command": "80000 0 true"})
		add("-slot-2", object{"schedule": "3 * * * *", "uses": []string{limit}, "command": "80000 0 true"})
	}
	return jobs
}

// longFault injects a fault of up to two minutes, and plans its end. Faults can overlap.
func (f *fleet) longFault() {
	w := f.world
	n := pick(w, f.victim, pick(w, f.hosts...))
	kind := pick(w, "cut", "cut", "link", "inbound", "outbound", "power", "reboot")
	if n == f.absent && kind == "power" { // Its next agent would not have seen the runs end, so they would wait for the node.
		kind = "reboot"
	}
	length := w.upTo(pick(w, 2*lostAfter, 2*time.Minute, 2*time.Minute))
	undo := n.start
	switch kind {
	case "cut":
		undo = n.disconnect()
	case "link":
		undo = w.net.cut([]*node{n}, []*node{pick(w, f.hosts...)})
	case "inbound":
		undo = w.net.slow(&delay{to: n, by: min(length, 50*time.Second)})
	case "outbound":
		undo = w.net.slow(&delay{from: n, by: min(length, 50*time.Second)})
	case "power":
		heal := n.disconnect()
		n.losePower()
		undo = func() { heal(); n.start() }
	case "reboot":
		if n.up() {
			n.cancelAtShutdown()
		}
	}
	w.during(fault{nodes: []*node{n}, from: time.Now(), kind: kind}, length, undo)
}

func (f *fleet) checkRepeatableJobs() {
	all := f.startsSince(0)
	if len(all) == 0 {
		f.t.Error("no job has started")
	}
	for i, p := range all {
		superseded := false
		for _, later := range all[i+1:] {
			mustNotOverlap := later.job == p.job || later.limited && p.limited
			if mustNotOverlap && !p.endedBefore(later) {
				f.t.Errorf("attempts overlap: %v and %v", p, later)
			}
			superseded = superseded || later.job == p.job
		}
		if !superseded && !p.hasSucceeded() {
			f.t.Errorf("%v is the last attempt of its job, want a success or a retry", p)
		}
	}
}
