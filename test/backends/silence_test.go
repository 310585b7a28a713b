package backends

import (
	"errors"
	"strings"
	"testing"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// Each node is killed before its successor starts, and no node has a dataDir.
func TestSilenceSurvivesItsNodes(t *testing.T) {
	t.Parallel()
	onEach(t, false, func(t *testing.T, build builder) {
		f := build(t, steady, ticks)
		request := api.SilenceRequest{Match: leaderJob, Note: "<a & b>"}
		n := f.Nodes[0]
		n.Start()
		testcluster.Eventually(t, "a stored silence", func() error {
			result, err := n.Client.Silence(t.Context(), request)
			return errors.Join(err, testcluster.Expect("warning", result.Warning, ""))
		})
		for _, successor := range f.Nodes[1:] {
			n.Kill()
			n = successor
			n.Start()
			testcluster.Eventually(t, "the silence on "+n.NodeName, func() error {
				silences, err := n.Client.Silences(t.Context())
				return errors.Join(err, testcluster.Expect("silences", len(silences), 1))
			})
		}

		f.links[n.NodeName].Block()
		defer f.links[n.NodeName].Heal()
		if result, err := n.Client.Silence(t.Context(), request); err != nil || !strings.Contains(result.Warning, "may be lost") {
			t.Errorf("without the store: %+v, %v", result, err)
		}
	})
}
