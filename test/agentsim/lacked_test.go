package agentsim

import (
	"cmp"
	"slices"
	"testing"
	"time"

	"github.com/yacron2/yacron2/api"
)

// TestHolderLacksAJob checks that the firings of a job are missed if the node that resumes it had it while the holder of
// the lease did not. Otherwise they count as skipped.
func TestHolderLacksAJob(t *testing.T) {
	play(t, setup{size: 2, leases: true}, 1, func(w *world) {
		tick := job{"schedule": every(10), "clusterPolicy": leader}
		with, without := edition{"tick": tick, "other": tick}, edition{"other": tick}
		load := func(e edition, nodes ...*node) {
			w.editions = append(w.editions, e)
			for _, n := range nodes {
				n.load()
			}
		}
		load(with, w.nodes...)
		w.after(15*time.Second, func() { load(without, w.leader()) })
		w.after(45*time.Second, func() { load(with, w.nodes...) }) // the holder resumes the job
		w.after(55*time.Second, func() { load(without, w.leader()) })
		w.after(82*time.Second, func() { // the other node does
			n := w.leader()
			n.crash(false)
			load(with, n)
			w.after(13*time.Second, n.start)
		})
		w.after(105*time.Second, func() { load(without, w.nodes...) })
		w.after(135*time.Second, func() { load(with, w.nodes...) })
		w.after(145*time.Second, func() {
			expect := func(what string, got []time.Time, want ...int) {
				var seconds []int
				for _, at := range got {
					seconds = append(seconds, int(at.Sub(w.began).Seconds()))
				}
				if slices.Sort(seconds); !slices.Equal(seconds, want) {
					w.t.Errorf("%s: the firings of seconds %v, want %v", what, seconds, want)
				}
			}
			for _, n := range w.nodes {
				var ran, missed []time.Time
				records := get[api.Runs](n, "/jobs/tick/runs?scope=cluster")
				for _, r := range records.Runs {
					ran = append(ran, r.Firing.Time)
				}
				for _, m := range records.Missed {
					if m.Code != "removed" {
						w.broken("wrong cause", n.name, m.Code, m.Reason)
					}
					for at := cmp.Or(m.First.Time, m.Firing.Time); !at.After(m.Firing.Time); at = at.Add(10 * time.Second) {
						missed = append(missed, at)
					}
				}
				expect("runs on "+n.name, ran, 10, 50, 90, 100, 140)
				expect("misses on "+n.name, missed, 60, 70, 80)
			}
		})
	})
}
