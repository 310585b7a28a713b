package e2e

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// Version 0.6.0 neither pauses the jobs of a silence, nor rejects a dataDir that contains one.
func TestOlderVersionIgnoresSilences(t *testing.T) {
	testutil.Long(t, "builds version 0.6.0")
	t.Parallel()
	previous := testcluster.BinaryOf060(t)
	c := testcluster.New(t, testcluster.Options{Durable: true, Jobs: reported})
	current, old := c.Nodes[0], c.Nodes[2]
	old.UseBinary(previous)
	c.Start()
	awaitCommonLeader(c)
	result, err := current.Client.Silence(t.Context(), api.SilenceRequest{Match: "*"})
	require.NoError(t, err)
	require.Equal(t, []string{old.NodeName}, result.Unreached, "nodes that the silence did not reach")
	restartWith := func(n *testcluster.Node, binary string) {
		n.Stop()
		n.UseBinary(binary)
		n.Start()
		awaitCommonLeader(c)
	}

	restartWith(current, previous)
	for _, n := range c.Nodes {
		jobs, err := n.Client.Jobs(t.Context())
		if err != nil || slices.ContainsFunc(jobs, func(j api.Job) bool { return j.Paused != nil }) {
			t.Errorf("the jobs of %s: %+v, %v", n.NodeName, jobs, err)
		}
	}
	restartWith(old, "")
	testcluster.Eventually(t, "the upgraded node has the silence", func() error {
		silences, _ := old.Client.Silences(t.Context())
		return testcluster.Expect("silences", len(silences), 1)
	})
}
