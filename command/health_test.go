package command

import (
	"bytes"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
)

func TestDriftIsNormalOnlyBrieflyAndWithAQuorum(t *testing.T) {
	for _, c := range []struct {
		seconds         int
		quorate, normal bool
	}{{599, true, true}, {600, true, false}, {0, false, false}} {
		cluster := threeNodes()
		cluster.Quorate = c.quorate
		cluster.Peers[0].Status, cluster.Peers[0].DiffersFor = api.PeerDrifted, c.seconds
		got := Advice(&cluster)[0]
		assert.Equal(t, c.normal, strings.Contains(got, "normal"), "%+v: whether the advice calls the drift normal: %s", c, got)
	}
}

func TestRetryOfAStepThatMayStillRun(t *testing.T) {
	chain := api.Chain{Steps: []api.Step{{Name: "dump", State: api.StepSucceeded}, {Name: "upload", After: []string{"dump"}, State: api.StepUnknown, Node: "b"}}}
	for _, test := range []struct {
		from, answer      string
		terminal, repeats bool
	}{{"", "", false, true}, {"", "y\n", true, true}, {"", "\n", true, false}, {"dump", "n\n", true, false}} {
		var notes bytes.Buffer
		c := &Command{Env: Env{Stdin: bytes.NewBufferString(test.answer), Stderr: &notes, Terminal: func(io.Writer) bool { return test.terminal }}}
		err := confirmSecondCopy(c, &chain, startingPoints(&chain, strings.Fields(test.from)...))
		if (err == nil) != test.repeats || !strings.Contains(notes.String(), "upload may still be running on b") {
			t.Errorf("%+v: %v after %q", test, err, &notes)
		}
	}
}

func TestLongCellWidensOnlyItsRow(t *testing.T) {
	var out strings.Builder
	long := strings.Repeat("x", 60)
	new(testEnv(nil, &out, nil)).Table([]string{"JOB", "STATE"}, [][]string{{long, "due"}, {"backup", "due"}})
	if want := "JOB     STATE\n" + long + "  due\nbackup  due\n"; out.String() != want {
		t.Errorf("got\n%s", &out)
	}
}

func TestEveryPauseOfAStepSaysThatItsRoundsWait(t *testing.T) {
	t.Parallel()
	env := runningAgent(t, `jobs: [{name: dump, command: exit 0, schedule: manual}, {name: upload, command: exit 0, after: dump}]`)
	for _, args := range []string{"upload", "upload -cluster", "-match=up*", "-all"} {
		run(t, env, strings.Fields("job pause "+args)...).expect(t, ExitOK, []string{"the chain", " wait", "after the pause"}, nil)
	}
}

func TestRemovedNodeDoesNotActForAllNodes(t *testing.T) {
	env := map[string]string{EnvAddress: serve(t, map[string]any{"/cluster": api.Cluster{Enabled: true, NoVote: "it was removed"}, "/jobs/j": api.Job{}})}
	for _, verb := range []string{"run", "cancel"} {
		run(t, env, "job", verb, "-node=all", "j").expect(t, ExitFailed, nil, []string{"no other node can be reached: it was removed"})
	}
}
