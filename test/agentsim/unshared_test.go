package agentsim

import (
	"slices"
	"testing"
	"time"

	"github.com/yacron2/yacron2/api"
)

// The leader runs jobs for a minute while its records do not reach the store. Then it loses its disk.
func TestFiringsOutliveUnsharedRecords(t *testing.T) {
	play(t, setup{size: 2, leases: true}, 1, func(w *world) {
		w.editions = append(w.editions, edition{"tick": {"schedule": every(5), "clusterPolicy": leader}})
		for _, n := range w.nodes {
			n.load()
		}
		w.after(12*time.Second, func() {
			n := w.leader()
			n.running.pageless.Store(true)
			w.after(time.Minute, func() { n.crash(true); n.start() })
		})
		w.after(2*time.Minute, func() {
			for _, n := range w.nodes {
				runs := get[api.Runs](n, "/jobs/tick/runs?scope=cluster").Runs
				for at := w.began.Add(15 * time.Second); at.Sub(w.began) <= 70*time.Second; at = at.Add(5 * time.Second) {
					if !slices.ContainsFunc(runs, func(r api.Run) bool { return r.Firing.Equal(at) && r.Outcome == api.OutcomeSuccess }) {
						w.broken("no record", n.name, clock(at))
					}
				}
			}
		})
	})
}
