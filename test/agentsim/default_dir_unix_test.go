//go:build unix

package agentsim

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// The agents use their default directories, run in memory for a while, and then return to these directories.
func TestOutdatedDefaultDataDirRepeatsNoFiring(t *testing.T) {
	for name, s := range map[string]setup{"single": {size: 1}, "gossip": {size: 3}} {
		t.Run(name, func(t *testing.T) {
			s.volatile, s.scripted = true, true
			play(t, s, 1, func(w *world) {
				f := &fleet{world: w, hosts: w.nodes}
				// runWith runs the agents for three firings, and then keeps them down for two.
				runWith := func(settings object) {
					end := time.Now().Add(5 * time.Minute)
					for _, n := range w.nodes {
						n.write("data.yaml", settings)
						n.start()
					}
					sleep(3 * time.Minute)
					for _, n := range w.nodes {
						n.running.stop(n.over)
					}
					sleep(time.Until(end))
				}
				for _, n := range w.nodes {
					n.defaultDir = n.file("state/default")
					n.write("jobs.yaml", object{"jobs": []object{{"name": "j", "schedule": everyMinute, "command": "0", "onMissed": "run-all"}}})
				}
				sleep(20 * time.Second)

				runWith(object{})
				runWith(object{"dataDir": ""})
				runWith(object{})
				assert.Len(w.t, f.runsOf("j"), 3*3, "runs after the return to the directories")
				runWith(object{})
				assert.Len(w.t, f.runsOf("j"), 4*3+2, "runs after a further restart, which catches up again")
				for _, n := range w.nodes {
					n.start()
				}
			})
		})
	}
}
