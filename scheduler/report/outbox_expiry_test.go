package report

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestOnlyARecoveryExpiresDuringALongOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		back := time.Now().Add(recoveryLifetime + time.Hour)
		b := newPipedFixture(t, func(string) string {
			if time.Now().Before(back) {
				return "502 Bad Gateway"
			}
			return "200 OK"
		})
		problem := b.postProblem(problemHook(), "x", false)
		recovery := b.postProblem(problemHook(), "y", true)
		b.queues.wait()
		assert.True(t, problem.accepted.Load(), "the open problem should arrive after the outage")
		assert.False(t, recovery.accepted.Load(), "the recovery should have expired")
	})
}
