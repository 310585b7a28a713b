package scheduler

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestApprovalAppliesOnlyToTheValuesThatWereShown(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.a.countRows()
		c.begin(gatedJobs(t)...)
		wait(90 * time.Second)
		approvalOfShown := func() Approval {
			round, _ := c.b.Chains.Round("ask", time.Time{})
			return Approval{Job: "ask", At: round.At, Granted: true, IfUnchanged: round.Fingerprints(nil)["ask"]}
		}
		before := approvalOfShown()
		_, err := c.a.StartFiring(t.Context(), "load", before.At, true, StartOptions{})
		require.NoError(t, err)
		wait(5 * time.Second)

		_, err = c.b.Chains.Decide(t.Context(), before)
		require.ErrorIs(t, err, ErrChanged)
		_, err = c.c.Chains.Decide(t.Context(), approvalOfShown())
		require.NoError(t, err, "a different node should accept the current fingerprint")
		wait(time.Second)
		assert.Equal(t, []string{"2"}, c.b.saw("announce", "ROWS"), "the approved value")
	})
}

func TestFingerprintRevealsNoHiddenValue(t *testing.T) {
	round := func(value string) *Chain {
		jobs := gatedJobs(t)
		return &Chain{Steps: []Step{{Job: jobs[1]}, {Job: jobs[2], Values: []StepValue{{Name: "ROWS", Value: value}}}}}
	}
	seesApproval := func(job string) bool { return job == "ask" }
	assert.NotEqual(t, round("1").Fingerprints(nil)["ask"], round("2").Fingerprints(nil)["ask"], "with all values")
	assert.Equal(t, round("1").Fingerprints(seesApproval)["ask"], round("2").Fingerprints(seesApproval)["ask"], "with hidden values")
}
