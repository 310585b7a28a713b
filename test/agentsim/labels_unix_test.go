//go:build unix

package agentsim

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestPauseAndSilenceByLabelReachAllNodes(t *testing.T) {
	withTerminal(t, "single voter lease", func(f *fleet, term *terminal) {
		f.setOnlyJob(object{"schedule": notDue, "command": failsSoon, "labels": object{"team": "billing"}})
		sleep(10 * time.Second)
		term.expect(f.victim, "silence -label team=billing", 0)
		term.expect(f.victim, "pause -label team=billing", 0)
		f.victim.mustPost("/jobs/j/start", nil)
		f.expectTitles(40 * time.Second)
		for _, n := range f.hosts {
			n.crash(false)
		}
		for _, n := range f.hosts {
			n.start()
		}
		f.expectTitles(2 * time.Minute)
		for _, n := range f.hosts {
			term.expect(n, "status -label team=billing", 0, "failing (silenced)", "yacron2 resume -label team=billing")
		}

		f.setOnlyJob(object{"schedule": notDue, "command": failsSoon, "labels": object{"team": "data"}})
		f.expectTitles(time.Minute, "Job j failed")
		why := term.run(f.victim, "yacron2 why j").output
		assert.Contains(f.t, why, "Next run", "why without the label")
		assert.NotContains(f.t, why, "does not run", "why without the label")
	})
}
