//go:build unix

package agentsim

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// The node that ran the job stays down, so only the votes on the other disks show that the firing has been granted.
func TestPowerCutOfAllVotersRepeatsNoFiring(t *testing.T) {
	testutil.Costly(t)
	job := object{"name": "j", "schedule": "2 * * * *", "command": "60000", "onMissed": "run-all"}
	playJobs(t, place{setup: setup{name: "static", size: 3}}, []object{job}, func(f *fleet) {
		// A start rewrites the whole file. The voters would otherwise return without any data, and notice the loss.
		for _, n := range f.hosts {
			n.shutDown()
			n.start()
			sleep(5 * time.Second)
		}
		sleep(time.Until(f.began.Add(2*time.Minute + 100*time.Millisecond)))
		require.Len(f.t, f.processesOf("j"), 1, "starts before the power cut")

		for _, n := range f.hosts {
			n.losePower()
		}
		for _, n := range f.others(f.processesOf("j")[0].on.node) {
			n.start()
		}
		sleep(time.Minute)
		assert.Len(f.t, f.processesOf("j"), 1, "starts after the power cut")
	})
}
