package testutil

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestPollFollowsItsPaceUntilTheLimit(t *testing.T) {
	for name, test := range map[string]struct {
		pace Pace
		want []int // the seconds at which the checks start; each takes one second
	}{
		"every":   {Every(6 * time.Second), []int{0, 6, 12, 18, 20}},
		"backoff": {Backoff(time.Second, 4*time.Second), []int{0, 2, 5, 10, 15, 20}},
	} {
		synctest.Test(t, func(t *testing.T) {
			start := time.Now()
			var got []int
			err := Within(20*time.Second, test.pace).Poll(func() error {
				got = append(got, int(time.Since(start).Seconds()))
				<-time.After(time.Second)
				return fmt.Errorf("check %d", len(got))
			})
			assert.Equal(t, test.want, got, "%s: times of the checks", name)
			assert.EqualError(t, err, fmt.Sprint("not within 20s: check ", len(test.want)), name)
		})
	}
}

// fatalRecorder records a failure instead of ending the test.
type fatalRecorder struct {
	testing.TB
	message string
}

func (r *fatalRecorder) Fatalf(format string, args ...any) { r.message = fmt.Sprintf(format, args...) }

func TestWaitFailsOnlyAtTheLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &fatalRecorder{TB: t}
		checks := 0
		Await(r, "the third check", func() bool { checks++; return checks >= 3 })
		assert.Equal(t, 3, checks, "checks")
		assert.Empty(t, r.message, "failure of a condition that became true")

		Await(r, "a leader", func() bool { return false })
		assert.Equal(t, "not within 30s: a leader", r.message, "failure of Await")

		Within(time.Minute, Every(time.Second)).Eventually(r, "a leader", func() error { return errFalse })
		assert.Equal(t, "a leader: not within 1m0s: the condition is false", r.message, "failure of Eventually")
	})
}
