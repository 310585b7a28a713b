package agent

import (
	"errors"
	"fmt"
	"testing"

	"github.com/yacron2/yacron2/test/testutil"
)

// dropClusterSection removes the section from the files of a member, and returns the options of its next agent.
func (a *testAgent) dropClusterSection() Options {
	a.write("jobs.yaml", fmt.Sprintf("dataDir: %q\n", a.DataDir()))
	return Options{ConfigDirs: []string{a.dir}, DataDir: a.DataDir(), Stdout: a.log, Stderr: a.log}
}

func TestNoPathLeavesARunningCluster(t *testing.T) {
	t.Parallel()
	agents := startVoterAndWaiter(t, "")
	voter, member := agents[0], agents[1]
	next := member.dropClusterSection()
	refused := func(path string, err error) {
		t.Helper()
		if !errors.Is(err, errOthersRun) {
			t.Fatalf("%s: got %v, want a refusal", path, err)
		}
	}
	refused("reload", member.Reload(t.Context()))
	refused("upgrade, in the old program", member.CheckCluster(t.Context()))
	refused("upgrade, in the new program", Check(next))
	testutil.Must(t, member.Stop(t.Context()))
	_, err := New(next)
	refused("start", err)

	testutil.Must(t, voter.Stop(t.Context()))
	launch(t, next)
}

func TestLastMemberLeavesByReload(t *testing.T) {
	t.Parallel()
	agents := startVoterAndWaiter(t, "")
	testutil.Must(t, agents[0].Stop(t.Context()))
	next := agents[1].dropClusterSection()
	testutil.Must(t, agents[1].Reload(t.Context()))
	testutil.Must(t, Check(next))
}

func TestMemberThatWasRemovedWhileDownLeaves(t *testing.T) {
	t.Parallel()
	agents := startVoterAndWaiter(t, "")
	testutil.Must(t, agents[1].Stop(t.Context()))
	_, err := agents[0].membership.roster.Remove(t.Context(), "b", false)
	testutil.Must(t, err)
	launch(t, agents[1].dropClusterSection())
}
