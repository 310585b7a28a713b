package command

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/view"
)

func TestDriftIsNormalOnlyBrieflyAndWithAQuorum(t *testing.T) {
	for _, c := range []struct {
		seconds         int
		quorate, normal bool
	}{{599, true, true}, {600, true, false}, {0, false, false}} {
		cluster := threeNodes()
		cluster.Quorate = c.quorate
		cluster.Peers[0].Status, cluster.Peers[0].DiffersFor = api.PeerDrifted, c.seconds
		got := view.Advice(&cluster)[0]
		assert.Equal(t, c.normal, strings.Contains(got, "normal"), "%+v: whether the advice calls the drift normal: %s", c, got)
	}
}

func TestEveryPauseOfAStepSaysThatItsRoundsWait(t *testing.T) {
	t.Parallel()
	env := runningAgent(t, `jobs: [{name: dump, command: exit 0, schedule: manual}, {name: upload, command: exit 0, after: dump}]`)
	for _, args := range []string{"upload", "upload -cluster", "-match=up*", "-all"} {
		run(t, env, strings.Fields("job pause "+args)...).expect(t, base.ExitOK, []string{"the chain", " wait", "after the pause"}, nil)
	}
}

func TestRemovedNodeDoesNotActForAllNodes(t *testing.T) {
	env := map[string]string{base.EnvAddress: serve(t, map[string]any{"/cluster": api.Cluster{Enabled: true, NoVote: "it was removed"}, "/jobs/j": api.Job{}})}
	for _, verb := range []string{"run", "cancel"} {
		run(t, env, "job", verb, "-node=all", "j").expect(t, base.ExitFailed, nil, []string{"no other node can be reached: it was removed"})
	}
}
