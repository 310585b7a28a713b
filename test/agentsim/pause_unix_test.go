//go:build unix

package agentsim

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
)

// All voters are down while a worker accepts a pause. The worker answers more slowly than the voters do.
func TestReturningVoterWaitsForThePausesOfAWorker(t *testing.T) {
	const command = "1_001"
	for name, returning := range map[string]int{"alone": 1, "with a majority": 2} {
		t.Run(name, func(t *testing.T) {
			inPlaces(t, "worker", func(f *fleet) {
				f.setOnlyJob(object{"schedule": everyMinute, "command": command, "clusterPolicy": everyNode, "onMissed": "run-all"})
				sleep(time.Minute)
				for _, n := range f.voters() {
					n.shutDown()
				}
				f.victim.mustPost("/jobs/j/pause?scope=cluster", api.PauseRequest{})
				sleep(3 * time.Minute)
				before := f.startsOf(command)

				defer f.net.slow(&delay{from: f.victim, by: 100 * time.Millisecond})()
				for _, n := range f.voters()[:returning] {
					n.start()
				}
				sleep(10 * time.Second)
				assert.Equal(f.t, before, f.startsOf(command), "starts, after the voters have returned during the pause")

				f.victim.mustPost("/jobs/j/resume?scope=cluster", nil)
				sleep(time.Minute)
				assert.Equal(f.t, before+1+returning, f.startsOf(command), "starts, one firing after the pause")
			})
		})
	}
}
