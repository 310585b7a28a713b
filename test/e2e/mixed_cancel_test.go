package e2e

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// The previous version would cancel all runs of the job.
func TestOneRunIsNotCancelledOnThePreviousVersion(t *testing.T) {
	testutil.Long(t, "builds the previous version")
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{Interval: 1, Jobs: func(testcluster.Journal) []testcluster.Job {
		return []testcluster.Job{{Name: "long", Schedule: "manual", Command: "exec sleep 600"}}
	}})
	current, old := c.Nodes[0], c.Nodes[2]
	old.UseBinary(testcluster.PreviousBinary(t))
	c.Start()
	c.AwaitAgreement(current.NodeName)
	start, err := old.Client.StartRun(t.Context(), "long")
	require.NoError(t, err)

	_, err = current.Client.CancelRun(t.Context(), "long", start.RunID, old.NodeName)
	require.ErrorContains(t, err, "has version 0.10, which cannot stop a single run")
	result, err := current.Get("/output?text=needle&coverage=true")
	require.NoError(t, err)
	assert.Contains(t, result, old.NodeName+" has version 0.10", "omissions of a search")
	assert.NoError(t, old.Client.Cancel(t.Context(), "long"), "the run should still have been in progress")
}
