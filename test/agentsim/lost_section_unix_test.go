//go:build unix

package agentsim

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestLeaseNodeWithoutItsSectionRepeatsNoFiring(t *testing.T) {
	reload := func(n *node) {
		n.remove("cluster.yaml")
		require.NoError(n.t, n.reload())
	}
	restart := func(n *node) {
		n.shutDown()
		n.remove("cluster.yaml")
		n.start()
	}
	for name, c := range map[string]struct {
		loseSection func(*node)
		isAlone     bool
	}{
		"at a reload":         {reload, false},
		"at a restart":        {restart, false},
		"alone, at a reload":  {reload, true},
		"alone, at a restart": {restart, true},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, setup{size: 2, leases: true, scripted: true}, 1, func(w *world) {
				for _, n := range w.nodes {
					n.write("jobs.yaml", object{"jobs": []object{{"name": "j", "schedule": everyMinute, "command": "0"}}})
					n.start()
				}
				sleep(time.Minute)
				other, n := w.nodes[0], w.nodes[1]
				runner := other
				if c.isAlone {
					require.NoError(w.t, n.reload()) // It stores the other node.
					other.shutDown()
					sleep(time.Second)
					runner = n
				}
				c.loseSection(n)
				from := time.Now().Add(sharedPeriod) // runnersSince rounds down.
				sleep(3 * time.Minute)
				runners, _ := w.runnersSince("j", from)
				assert.Equal(w.t, []string{runner.name}, runners, "nodes that ran the job")
			})
		})
	}
}
