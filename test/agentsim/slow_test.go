package agentsim

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// For two minutes, something is slow or hangs, and no connection ends. Either each firing starts, or people are told.
func TestSlowParts(t *testing.T) {
	testutil.Long(t, "it simulates several whole clusters")
	disks := func(takes time.Duration, nodes ...int) func(*world) func() {
		return func(w *world) func() {
			set := func(d time.Duration) {
				for _, i := range nodes {
					w.nodes[i].running.disk.Store(int64(d))
				}
			}
			set(takes)
			return func() { set(0) }
		}
	}
	wires := func(from, to time.Duration) func(*world) func() {
		return func(w *world) func() {
			return w.net.slow(&delay{from: w.nodes[0], by: from}, &delay{to: w.nodes[0], by: to})
		}
	}
	for name, c := range map[string]struct {
		fault    func(*world) (heal func())
		runner   string        // of the last firing; "": none runs
		late     time.Duration // at most
		troubles []string      // that are reported
		shownBy  int           // the node whose status has this text:
		text     string
		stranded int // firings whose grants have stayed with the slow node
	}{
		"leader's disk is slow":    {fault: disks(1200*time.Millisecond, 0), runner: "a", late: 100 * time.Millisecond},
		"leader's disk hangs":      {disks(time.Hour, 0), "b", 100 * time.Millisecond, []string{"disk"}, 0, "has not completed a write", 0},
		"follower's disk hangs":    {disks(time.Hour, 2), "a", 100 * time.Millisecond, []string{"disk"}, 2, "has not completed a write", 0},
		"all disks are slow":       {fault: disks(1200*time.Millisecond, 0, 1, 2), runner: "a", late: 8 * time.Second},
		"followers' disks hang":    {disks(time.Hour, 1, 2), "", 0, []string{"disk", "disk", "no-quorum"}, 0, "do not answer", 0},
		"leader's link is slow":    {fault: wires(time.Second, time.Second), runner: "a", late: 8 * time.Second},
		"leader's requests expire": {fault: wires(2300*time.Millisecond, 0), runner: "b", late: 8 * time.Second, text: "cannot write the states", stranded: 1},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, setup{size: 3}, 1, func(w *world) {
				w.net.latency = time.Millisecond
				w.editions = append(w.editions, edition{"tick": {"schedule": every(10), "clusterPolicy": leader, "startingDeadline": 30}})
				for _, n := range w.nodes {
					n.load()
				}
				var heal func()
				w.after(35*time.Second, func() { heal = c.fault(w) })
				w.after(159*time.Second, func() {
					starts := w.startsSince(40 * time.Second)
					startedAsExpected := len(starts) == 0
					if c.runner != "" {
						startedAsExpected = len(starts) == 12-c.stranded && starts[len(starts)-1].on.name == c.runner
					}
					isLate := func(p *process) bool { return p.result.StartedAt.Sub(p.firing) > c.late }
					if !startedAsExpected || slices.ContainsFunc(starts, isLate) {
						w.broken("starts", starts)
					}
					shown := strings.Join(get[api.Cluster](w.nodes[c.shownBy], "/cluster").Troubles, "\n")
					isFalseAlarm := c.text == "" && shown != ""
					if !strings.Contains(shown, c.text) || isFalseAlarm {
						w.broken("status", shown)
					}
					heal()
				})
				w.after(205*time.Second, func() {
					if starts := w.startsSince(200 * time.Second); len(starts) != 1 || starts[0].on.name != "a" {
						w.broken("starts afterwards", starts)
					}
					for _, recovered := range []bool{false, true} {
						var troubles []string
						for _, r := range w.received("onTrouble") {
							if r.Recovered == recovered {
								troubles = append(troubles, r.Trouble)
							}
						}
						if slices.Sort(troubles); !slices.Equal(troubles, c.troubles) {
							w.broken("reports", recovered, troubles)
						}
					}
				})
			})
		})
	}
}

// The store is too slow for all nodes, or only for the holder of the lease.
func TestSlowStore(t *testing.T) {
	for _, all := range []bool{false, true} {
		play(t, setup{size: 2, leases: true}, 1, func(w *world) {
			w.editions = append(w.editions, edition{"tick": {"schedule": every(10), "clusterPolicy": leader}})
			for _, n := range w.nodes {
				n.load()
			}
			w.after(35*time.Second, func() {
				slow := &delay{from: w.leader(), by: 4 * time.Second}
				if all {
					slow.from, slow.to = nil, w.store.node
				}
				w.after(2*time.Minute, w.net.slow(slow))
			})
			w.after(154*time.Second, func() {
				starts, troubles := w.startsSince(time.Minute), w.received("onTrouble")
				wantStarts := 10
				if all {
					wantStarts = 0
				}
				if len(starts) != wantStarts {
					w.broken("starts", all, starts)
				}
				if all && len(troubles) == 0 {
					w.broken("the slow store was not reported")
				}
			})
			w.after(205*time.Second, func() {
				if starts := w.startsSince(190 * time.Second); len(starts) != 2 {
					w.broken("starts afterwards", all, starts)
				}
			})
		})
	}
}

// startsSince returns the processes of the firings from some time after the beginning.
func (w *world) startsSince(d time.Duration) (starts []*process) {
	w.locked(func() { starts = slices.Clone(w.processes) })
	return slices.DeleteFunc(starts, func(p *process) bool { return p.firing.Before(w.began.Add(d)) })
}
