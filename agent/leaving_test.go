package agent

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/roster"
	"github.com/yacron2/yacron2/test/lib/testutil"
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

const jobsOfEachPolicy = `limits: {db: 1}
jobs:
  - {name: leader, schedule: manual, command: 'true'}
  - {name: prefer, schedule: manual, command: 'true', clusterPolicy: PreferLeader}
  - {name: limited, schedule: manual, command: 'true', clusterPolicy: EveryNode, uses: [db]}
  - {name: every, schedule: manual, command: 'true', clusterPolicy: EveryNode}
  - {name: local, schedule: manual, command: 'true', clusterPolicy: Local}
`

// The enabled ones of jobsOfEachPolicy.
const (
	enabledAlone = "leader prefer limited every local"
	enabledHeld  = "every local"
)

// wantEnabled makes the periodic check, and compares the names of the enabled jobs.
func (a *testAgent) wantEnabled(want string) {
	a.t.Helper()
	a.reloadIfChanged(a.t.Context(), true)
	var names []string
	for _, j := range a.config.Load().Jobs {
		if j.Enabled {
			names = append(names, j.Name)
		}
	}
	if got := strings.Join(names, " "); got != want {
		a.t.Fatalf("enabled are %q, want %q", got, want)
	}
}

// leaveStoppedCluster returns a voter that is down, and a member that has since lost its cluster section.
func leaveStoppedCluster(t *testing.T) (voter, member *testAgent, next Options) {
	t.Helper()
	agents := startVoterAndWaiter(t, "")
	voter = agents[0]
	member = agents[1]
	testutil.Must(t, voter.Stop(t.Context()))
	next = member.dropClusterSection()
	member.write("policies.yaml", jobsOfEachPolicy)
	testutil.Must(t, member.Reload(t.Context()))
	member.wantEnabled(enabledAlone)
	return voter, member, next
}

func TestStartWithLeftoverMemberListHoldsTheJobsOfTheCluster(t *testing.T) {
	t.Parallel()
	for name, release := range map[string]func(t *testing.T, voter, member *testAgent){
		"file is deleted": func(t *testing.T, _, member *testAgent) {
			testutil.Must(t, os.Remove(filepath.Join(member.DataDir(), roster.FileName)))
		},
		"member is removed": func(t *testing.T, voter, _ *testAgent) {
			_, err := voter.membership.roster.Remove(t.Context(), "b", false)
			testutil.Must(t, err)
		},
	} {
		t.Run(name, func(t *testing.T) {
			voter, member, _ := leaveStoppedCluster(t)
			member.startAgain()
			member.wantEnabled(enabledHeld)

			voter.startAgain()
			testutil.Must(t, member.Reload(t.Context()))
			member.wantEnabled(enabledHeld)
			if warnings := member.loaded.Load().Problems.Warnings(); !strings.Contains(warnings.Error(), "cluster remove b") {
				t.Errorf("no warning names the ways out: %v", warnings)
			}

			release(t, voter, member)
			member.wantEnabled(enabledAlone)
			testutil.Must(t, voter.Stop(t.Context()))
			member.startAgain()
			member.wantEnabled(enabledAlone)
		})
	}
}

func TestSingleAgentHoldsTheJobsWhenItsClusterReturns(t *testing.T) {
	t.Parallel()
	voter, member, _ := leaveStoppedCluster(t)
	voter.startAgain()
	member.wantEnabled(enabledHeld)
}

func TestChecksBeforeAnUpgradeNameALeftoverMemberList(t *testing.T) {
	t.Parallel()
	_, _, next := leaveStoppedCluster(t)
	if err := Check(next); err == nil || !strings.Contains(err.Error(), roster.FileName) {
		t.Errorf("upgrade in place: %v", err)
	}
	if _, diags := Validate(next); !strings.Contains(diags.Warnings().Error(), roster.FileName) {
		t.Errorf("validate: %v", diags)
	}
}

func TestUnusableMemberListCountsAsAMembership(t *testing.T) {
	t.Parallel()
	_, member, next := leaveStoppedCluster(t)
	path := filepath.Join(member.DataDir(), roster.FileName)
	require.NoError(t, os.WriteFile(path, []byte("{"), 0o600))
	_, diags := Validate(next)
	assert.ErrorContains(t, diags.Warnings(), "may list other members ("+path+" is damaged")
	member.startAgain()
	member.wantEnabled(enabledHeld)
	require.NoError(t, os.Remove(path))
	member.wantEnabled(enabledAlone)
}

func TestChecksNameAnUnusableKey(t *testing.T) {
	t.Parallel()
	voter := startVoterAndWaiter(t, "")[0]
	opts := voter.opts
	opts.DataDir = voter.DataDir()
	require.NoError(t, voter.Stop(t.Context()))
	require.NoError(t, os.WriteFile(filepath.Join(opts.DataDir, roster.FileName), []byte("{"), 0o600))
	const want = "this node cannot take part in its cluster"
	_, diags := Validate(opts)
	assert.ErrorContains(t, diags.Warnings(), want, "validate")
	assert.ErrorContains(t, Check(opts), want, "upgrade in place")
}
