package alarm

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/internal/wallclock"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

func TestClockThatIsCorrectedDuringACheckKeepsTheLastSuccess(t *testing.T) {
	for wrongReadings := 1; wrongReadings <= 8; wrongReadings++ {
		w := newWorld(t, 1, 1)
		m := w.nodes[0]
		w.job = newJob(t, jobspec.SLA{MaxTimeSinceSuccess: 10 * time.Minute})
		w.applyAll(true, w.job)
		w.idle(5 * time.Minute)
		require.NoError(t, m.succeed(w.now))

		m.start()
		readings := 0
		m.watcher.cfg.Clock = wallclock.New(func() (wall, monotonic time.Time) {
			readings++
			if readings <= wrongReadings {
				return time.Unix(60, 0).Add(w.now.Sub(epoch)), w.now
			}
			return w.now, w.now
		})
		w.idle(8 * time.Minute)
		assert.Empty(t, m.watcher.Late(w.job.Name), "exceeded limits after %d readings in 1970", wrongReadings)
	}
}
