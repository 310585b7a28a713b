//go:build unix

package agentsim

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// playJobs runs a script on a cluster that has some jobs and onProblem. The script begins after 40 seconds.
func playJobs(t *testing.T, p place, jobs []object, script func(*fleet)) {
	p.scripted = true
	play(t, p.setup, 1, func(w *world) {
		f := newFleet(w, p)
		f.jobs = jobs
		f.form()
		sleep(time.Until(w.began.Add(40 * time.Second)))
		script(f)
	})
}

// processesOf returns the processes of a job.
func (w *world) processesOf(job string) (list []*process) {
	w.locked(func() { list = slices.Clone(w.processes) })
	return slices.DeleteFunc(list, func(p *process) bool { return p.job != job })
}

// flap interrupts the node's link several times.
func (n *node) flap(times int, down, up time.Duration) {
	for range times {
		heal := n.disconnect()
		sleep(down)
		heal()
		sleep(up)
	}
}

func TestBusyLinkOnlyDelaysFirings(t *testing.T) {
	testutil.Long(t, "a cluster takes seconds")
	const period = 5 * time.Second
	// A Leader firing that is due before a new cluster has a majority is reported as missed, so this job is added later.
	leaderJob := object{"name": "leader", "schedule": every(5), "command": "0"}
	jobs := []object{
		{"name": "prefer", "schedule": every(5), "command": "0", "clusterPolicy": prefer},
		{"name": "forbid", "schedule": every(10), "command": "3600000", "concurrencyPolicy": "Forbid"},
	}
	faults := map[string]func(*node){
		"stalls": func(n *node) { n.flap(8, longestStall, 8300*time.Millisecond) },
		"full link": func(n *node) {
			defer n.fillLink()()
			sleep(2 * time.Minute)
		},
	}
	for _, s := range []setup{{name: "gossip", size: 3}, {name: "lease", size: 4, leases: true, longLease: true}} {
		for name, fault := range faults {
			for i, role := range []string{"leader", "follower"} {
				t.Run(fmt.Sprint(s.name, ", ", name, " at the ", role), func(t *testing.T) {
					playJobs(t, place{setup: s}, jobs, func(f *fleet) {
						f.jobs = append(slices.Clone(jobs), leaderJob)
						for _, n := range f.hosts {
							f.writeJobs(n)
							testutil.Must(f.t, n.reload())
						}
						sleep(4 * period)

						from := time.Now()
						fault(f.nodes[i])
						to := time.Now()
						sleep(time.Minute)

						for firing := from; firing.Before(to); firing = firing.Add(period) {
							f.expectOneStart("leader", firing)
							f.expectOneStart("prefer", firing)
						}
						if starts := f.processesOf("forbid"); len(starts) != 1 {
							f.t.Errorf("the Forbid job has the runs %v, want one", starts)
						}
						f.expectNoMessage()
						if sent := f.received("onTrouble"); len(sent) > 0 {
							f.t.Errorf("onTrouble has sent %v, want nothing", sent)
						}
					})
				})
			}
		}
	}
}

func (w *world) expectOneStart(job string, firing time.Time) {
	starts := slices.DeleteFunc(w.processesOf(job), func(p *process) bool { return !p.firing.Equal(firing) })
	if len(starts) != 1 {
		w.t.Errorf("%s has the runs %v for %s, want one", job, starts, clock(firing))
	}
}

func TestUnstableNodeIsOneProblem(t *testing.T) {
	testutil.Long(t, "a cluster takes seconds")
	term := newTerminal(t)
	onVoters := []object{{"name": "idle", "schedule": "@yearly", "command": "0"}}
	onVictim := []object{{"name": "idle", "schedule": "@yearly", "command": "0", "nodes": []string{ownTag}}}
	voter, worker := places[1], places[3]
	mayBeAway := worker
	mayBeAway.removeAfter = 24 * time.Hour
	timeOut := func(n *node) { n.flap(6, 18*time.Second, 20*time.Second) }
	timeOutBystander := func(n *node) { n.flap(6, 25*time.Second, 20*time.Second) }
	restart := func(n *node) {
		for range 6 {
			n.shutDown()
			n.start()
			sleep(20 * time.Second)
		}
	}
	for name, c := range map[string]struct {
		place    place
		jobs     []object
		fault    func(*node)
		reported bool
	}{
		"the leader":                {voter, onVoters, timeOut, true},
		"a confined worker":         {worker, onVictim, timeOut, true},
		"a bystander":               {worker, onVoters, timeOutBystander, true},
		"a worker that may be away": {mayBeAway, onVictim, timeOut, false},
		"restarts":                  {voter, onVoters, restart, false},
	} {
		t.Run(name, func(t *testing.T) {
			playJobs(t, c.place, c.jobs, func(f *fleet) {
				c.fault(f.victim)
				sleep(8 * time.Minute)
				status := term.run(f.spare, "yacron2 status")
				if status.code != 0 {
					f.t.Errorf("status exits with %d, want 0:\n%s", status.code, status.output)
				}
				if shown := strings.Contains(status.output, "Check the network of a"); shown != c.reported {
					f.t.Errorf("status names the network: %t, want %t:\n%s", shown, c.reported, status.output)
				}

				sleep(3 * time.Minute)
				var got, want []string
				for _, r := range f.received("onProblem") {
					got = append(got, r.Title)
				}
				if c.reported {
					want = []string{"Node a keeps losing its network connection", "Node a no longer loses its network connection"}
				}
				if !slices.Equal(got, want) {
					f.t.Errorf("onProblem has sent %q, want %q", got, want)
				}
			})
		})
	}
}
