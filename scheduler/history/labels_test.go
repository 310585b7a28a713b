package history

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/internal/jobset"
)

func TestPauseFollowsLabels(t *testing.T) {
	billing := map[string]string{"team": "billing"}
	text := jobset.Target{Pattern: "*", Labels: billing}.String()
	began := time.Now().UTC().Truncate(time.Second)
	for name, pause := range map[string]func(*DB) error{
		"at once": func(db *DB) error {
			_, err := db.Pauses.SetEverywhere(Pause{Job: text, Pattern: true, Since: began, Until: began.Add(time.Hour)}, false)
			return err
		},
		"planned": func(db *DB) error {
			_, err := db.Planned().Set(PlannedPeriod{Kind: PlannedPause, Match: text, Pattern: true, From: began, Until: began.Add(time.Hour)})
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			db := NewMemoryWith(DefaultLimits(), func() time.Time { return began.Add(time.Minute) })
			require.NoError(t, pause(db))
			_, paused := db.Pause("invoices")
			assert.False(t, paused, "a job without the label")
			db.TakeChangedJobs()

			db.Pauses.SetLabels(map[string]map[string]string{"invoices": billing})
			_, paused = db.Pause("invoices")
			assert.True(t, paused, "a job that has got the label")
			assert.Len(t, db.Pauses.Periods("invoices"), 1, "periods")
			assert.Contains(t, db.TakeChangedJobs(), HostJob{AllNodes, AllJobs}, "changed jobs")
			assert.Nil(t, db.PauseEverywhere("invoices", nil), "another host's job with the same name, but without the label")
			assert.NotNil(t, db.PauseEverywhere("dunning", billing), "another host's job with the label")
		})
	}
}
