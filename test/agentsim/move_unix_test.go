//go:build unix

package agentsim

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
)

// Both chains of dump record the firings that were due during its move. The record of the former chain counts.
func TestFiringsThatWereDueDuringAMoveStayMissed(t *testing.T) {
	inPlaces(t, "voter lease", func(f *fleet) {
		dump := object{"name": "dump", "schedule": everyMinute, "command": "1000"}
		f.setJobsOfAll(dump)
		sleep(150 * time.Second)
		for _, n := range f.hosts {
			n.crash(false)
			n.write("jobs.yaml", object{"jobs": []object{
				dump, {"name": "assets", "schedule": everyMinute, "command": "1001"},
				{"name": "tidy", "after": []string{"assets", "dump"}, "command": "1002"},
			}})
		}
		sleep(3 * time.Minute)
		at := time.Now().Add(-2 * time.Minute).Truncate(time.Minute)
		for _, n := range f.hosts {
			n.start()
		}
		sleep(3 * time.Minute)

		audit := get[api.Audit](f.victim, "/audit?job=dump").Jobs[0]
		assert.EqualValues(f.t, 3, audit.Missed["removed"], "missed firings in %+v", audit)
		assert.Empty(f.t, audit.Skipped, "skipped firings")
		why := get[api.Why](f.victim, "/jobs/assets/why?scope=cluster&at="+at.Format(time.RFC3339))
		assert.Empty(f.t, why.Decisions, "decisions about a firing from before the new job existed")
	})
}
