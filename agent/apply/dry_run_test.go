package apply

import (
	"errors"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/bundle"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
)

// dryRunPair returns two voters, and a dry run of their first version.
func dryRunPair(t *testing.T) (a, b *testNode, signed api.Bundle) {
	t.Helper()
	a = newTestNode(t, t.TempDir(), newKey())
	b = newTestNode(t, t.TempDir(), a.key)
	connect(a, b, false)
	return a, b, a.next(a.key, time.Now(), func(s *bundle.Statement) { s.DryRun = true })
}

func TestDryRunLoadsOnPeersAndLeavesNothingToCommit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b, signed := dryRunPair(t)
		b.cfg.Try = func(files *config.Bundle) (*config.Config, config.Diagnostics) {
			return &config.Config{JobSetID: string(files.Files["a.yaml"])}, nil
		}
		result := must(a.Apply(t.Context(), signed))
		require.True(t, result.Passed, "the dry run should pass: %+v", result)
		assert.False(t, result.Applied, "the dry run should not apply the version")
		assert.Equal(t, "# 1", result.Nodes[1].JobSetID, "job-set ID that the peer has loaded")
		for _, n := range []*testNode{a, b} {
			if files := must(os.ReadDir(n.cfg.DataDir)); len(files) > 0 {
				t.Errorf("the dry run has left %v", files)
			}
			commit := Request{Update: true, Commit: must(bundle.ParseForCheck(signed)).Hash}
			if _, err := n.Answer(commit); !errors.Is(err, ErrUnknown) {
				t.Errorf("a commit returns %v", err)
			}
		}
	})
}

func TestNodeDoesNotFollowADryRun(t *testing.T) {
	t.Parallel()
	n := newTestNode(t, t.TempDir(), newKey())
	signed := n.next(n.key, time.Now(), func(s *bundle.Statement) { s.DryRun = true })
	n.offered = &signed
	require.Empty(t, n.checkHere(t.Context(), signed).Error, "error of the dry run")
	agreed := headOf(must(bundle.ParseForCheck(signed)))
	err := errors.Join(keeper{n.Node}.Agreed(agreed.encode()), n.sync(t.Context()))
	if err == nil || must(n.Files()) != nil {
		t.Errorf("the dry run has become the current version: %v", err)
	}
}
