package e2e

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestPreviousVersionDoesNotWidenAPauseWithLabels(t *testing.T) {
	testutil.Long(t, "builds the previous version")
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{Interval: 1, Jobs: func(testcluster.Journal) []testcluster.Job {
		return []testcluster.Job{{Name: "shared", Schedule: "manual", Command: "true"}, {Name: "marker", Schedule: "manual", Command: "true"}}
	}})
	ctx, current, old := t.Context(), c.Nodes[0], c.Nodes[2]
	current.WriteFile("own.yaml", "jobs: [{name: own, clusterPolicy: Local, schedule: manual, command: 'true', labels: {team: data}}]")
	c.Start()
	c.AwaitAgreement(current.NodeName)
	labels := api.LabelsOf(map[string]string{"team": "data"})
	_, err := current.Client.PauseLabelled(ctx, "*", labels, api.PauseRequest{})
	require.NoError(t, err)
	_, err = current.Client.PauseAll(ctx, "marker", api.PauseRequest{})
	require.NoError(t, err)

	old.Stop()
	old.UseBinary(testcluster.PreviousBinary(t))
	old.Start()
	testutil.Await(t, "labels are refused", func() bool {
		_, err = current.Client.Silence(ctx, api.SilenceRequest{Labels: labels})
		return err != nil
	})
	require.ErrorContains(t, err, "have version 0.10: "+old.NodeName)
	_, err = current.Client.PauseLabelled(ctx, "o*", labels, api.PauseRequest{})
	require.ErrorContains(t, err, "have version 0.10: "+old.NodeName)

	for name, isPaused := range map[string]bool{"marker": true, "shared": false} {
		job, err := old.Job(name)
		require.NoError(t, err)
		assert.Equal(t, isPaused, job.Paused != nil, "whether the previous version has paused %s", name)
	}
	_, err = current.Client.ResumeLabelled(ctx, "*", labels)
	assert.NoError(t, err, "ending the pause should remain possible")
}
