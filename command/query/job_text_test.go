package query

import (
	"testing"
	"time"

	"github.com/yacron2/yacron2/api"
)

// A job due within a second is shown as "due now", not "in 0 second".
func TestStateTextOfWhatIsDue(t *testing.T) {
	for in, want := range map[float64]string{-1: "due now", 0.4: "due now", 1: "due in 1 second", 90: "due in 90 seconds"} {
		if got := stateText(&api.Job{Enabled: true, ScheduledIn: &in}, noon); got != want {
			t.Errorf("%v gives %q, want %q", in, got, want)
		}
	}
}

func TestRetryOfAnotherNodeIsShownUntilItIsDue(t *testing.T) {
	failed := api.Run{Outcome: api.OutcomeFailure, FinishedAt: api.At(noon), RetryAt: api.At(noon.Add(time.Minute))}
	job := &api.Job{Enabled: true, ScheduledIn: new(90.0), LastRun: &failed}
	for now, want := range map[time.Time]string{noon.Add(time.Second): "retry due in 59 seconds", noon.Add(time.Hour): "due in 90 seconds"} {
		if got := stateText(job, now); got != want {
			t.Errorf("at %v: %q, want %q", now, got, want)
		}
	}
}

var noon = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
