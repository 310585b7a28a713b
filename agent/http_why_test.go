package agent

import (
	"cmp"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestWhyTellsWhatBecameOfAFiring(t *testing.T) {
	testutil.Long(t, "it needs three firings in a row to start in time")
	t.Parallel()
	a := startAgent(t, `
jobs:
  - name: ticking
    command: "true"
    schedule: "* * * * * * *"
`, "")
	ctx := t.Context()
	var firing time.Time
	// A firing missed because this process was busy is listed among those that ran.
	testutil.Await(t, "three firings in a row ran", func() bool {
		why, err := a.client.Why(ctx, "ticking", time.Time{})
		if err != nil {
			t.Fatal(err)
		}
		if len(why.Decisions) == 0 {
			return false
		}
		d := why.Decisions[len(why.Decisions)-1]
		firing = d.First.Add(time.Second)
		if d.Count < 3 || !slices.ContainsFunc(why.Runs, func(r api.Run) bool { return r.Firing.Equal(firing) }) {
			return false
		}
		require.Equal(t, "run", d.Outcome, "outcome of the last decision")
		require.NotEmpty(t, d.Reason, "reason of the last decision")
		require.Equal(t, "schedule", d.Trigger, "trigger of the last decision")
		require.NotNil(t, why.Now, "decision about a firing that is due now")
		require.Equal(t, "run", why.Now.Action, "action for a firing that is due now")
		require.Equal(t, "node-a", why.Node, "responding node")
		return true
	})
	why, err := a.client.Why(ctx, "ticking", firing)
	if err != nil {
		t.Fatal(err)
	}
	require.Len(t, why.Runs, 1, "runs of one firing")
	assert.WithinDuration(t, firing, why.Runs[0].Firing.Time, 0, "firing of the run")
	assert.Len(t, why.Decisions, 1, "decisions about one firing")
	assert.Nil(t, why.Now, "the answer about a past firing should not describe the present")
	if none, err := a.client.Why(ctx, "ticking", firing.Add(-time.Hour)); err != nil || len(none.Runs)+len(none.Decisions)+len(none.Missed) != 0 {
		t.Errorf("of a firing before the start: %+v, %v", none, err)
	}
	if resp, _ := a.request("GET", "/jobs/ticking/why?at=yesterday", nil); resp.StatusCode != 400 {
		t.Errorf("a bad instant: %d", resp.StatusCode)
	}
}

func TestWhyFindsOldFiringsInTheArchive(t *testing.T) {
	t.Parallel()
	a := startAgent(t, `jobs: [{name: j, command: "true", schedule: "0 0 1 1 *"}]`+"\ndataDir: "+t.TempDir(), "")
	first := time.Now().Add(-time.Hour).Truncate(time.Second)
	for i := range 2 * history.DefaultLimits().RunsPerJob {
		at := first.Add(time.Duration(i) * time.Second)
		run := history.Run{ID: fmt.Sprintf("%032x", i), Job: "j", Node: "node-a", Attempt: 1, Outcome: history.Success, Firing: at, StartedAt: at, FinishedAt: at}
		skip := history.Annotation{Kind: scheduler.SkipKind, Job: "j", Node: "node-a", At: at.Add(-time.Hour), Data: []byte(`{"code": "paused"}`)}
		if err := cmp.Or(a.history.AddRun(run), a.history.AddAnnotation(skip)); err != nil {
			t.Fatal(err)
		}
	}
	for _, client := range []*api.Client{a.client, a.client.AllNodes()} {
		ran, err := client.Why(t.Context(), "j", first)
		require.NoError(t, err)
		require.Len(t, ran.Runs, 1, "runs of the archived firing")
		assert.WithinDuration(t, first, ran.Runs[0].Firing.Time, 0, "firing of the archived run")

		skipped, err := client.Why(t.Context(), "j", first.Add(-time.Hour))
		require.NoError(t, err)
		require.Len(t, skipped.Decisions, 1, "decisions about the skipped firing")
		assert.Equal(t, "paused", skipped.Decisions[0].Code, "code of the skipped firing")
	}
}

// awaitSkip waits until a node has skipped a firing of a job for a cause, and returns the firing.
func (a *testAgent) awaitSkip(job, code string) (firing time.Time) {
	a.t.Helper()
	testutil.Await(a.t, job+" is skipped", func() bool {
		for _, d := range a.dispatcher.Decisions(job) {
			if d.Code == code {
				firing = d.Firing
			}
		}
		return !firing.IsZero()
	})
	return firing
}

func TestWhyKnowsSkipsAfterARestart(t *testing.T) {
	t.Parallel()
	a := startAgent(t, `jobs: [{name: j, command: "false", schedule: "* * * * * * *", onlyIfLastSucceeded: true}]`+"\ndataDir: "+t.TempDir(), "")
	firing := a.awaitSkip("j", "last-failed")
	a.startAgain()
	for _, at := range []time.Time{firing, {}} {
		why, err := a.client.Why(t.Context(), "j", at)
		require.NoError(t, err, "asking about %v", at)
		skipped := func(d api.Decision) bool { // the next agent may add later firings to the row
			return !d.First.After(firing) && !d.Firing.Before(firing) && d.Code == "last-failed"
		}
		assert.True(t, slices.ContainsFunc(why.Decisions, skipped),
			"the decisions at %v should include the skip of %v: %+v", at, firing, why.Decisions)
		if at.IsZero() {
			assert.Equal(t, "last-failed", why.Now.Code, "code for a firing that is due now")
		}
	}
}

func TestWhyOnAFollowerKnowsTheSkipOfTheOwner(t *testing.T) {
	t.Parallel()
	agents := startCluster(t, 3, `jobs: [{name: j, command: "false", schedule: "* * * * * * *", onlyIfLastSucceeded: true, clusterPolicy: Leader}]`, "")
	leader := awaitLeader(t, agents)
	i := slices.IndexFunc(agents, func(a *testAgent) bool { return a.node() == leader })
	testutil.Await(t, "the follower names the cause", func() bool {
		why, err := agents[(i+1)%3].client.Why(t.Context(), "j", agents[i].awaitSkip("j", "last-failed"))
		return err == nil && len(why.Decisions) == 1 && why.Decisions[0].Code == "last-failed"
	})
	testutil.Await(t, "the follower lists the skips of the owner", func() bool {
		why, err := agents[(i+1)%3].client.AllNodes().Why(t.Context(), "j", time.Time{})
		last := len(why.Decisions) - 1
		return err == nil && last > 0 && why.Decisions[last].Code == "last-failed" && why.Decisions[last].Node == leader
	})
}

func TestSplayOfTheSelectedNode(t *testing.T) {
	t.Parallel()
	a := startAgent(t, "jobs: [{name: update, command: 'true', schedule: '0 0 1 1 * 2099', clusterPolicy: EveryNode, splay: 24h}]\n", "")
	due := time.Date(2099, 1, 1, 0, 0, 0, 0, time.UTC)
	for _, node := range []string{"", "web1", "web2"} {
		delay := (&jobspec.Job{Name: "update", Splay: 24 * time.Hour}).SplayOn(cmp.Or(node, "node-a"))
		latest := time.Until(due.Add(delay)).Seconds()
		job, err := a.client.OnNode(node).Job(t.Context(), "update")
		testutil.Must(t, err)
		earliest := time.Until(due.Add(delay)).Seconds()
		assert.Equal(t, delay.Seconds(), job.Delay, "delay on node %q", node)
		assert.Equal(t, node, job.DelayNode, "node of the delay")
		assert.GreaterOrEqual(t, *job.ScheduledIn, earliest, "seconds until the start on node %q", node)
		assert.LessOrEqual(t, *job.ScheduledIn, latest, "seconds until the start on node %q", node)
		why, err := a.client.OnNode(node).Why(t.Context(), "update", time.Time{})
		testutil.Must(t, err)
		if why.Delay != delay.Seconds() || why.DelayNode != node {
			t.Errorf("why on %q: delay %v on %q; want %v", node, why.Delay, why.DelayNode, delay)
		}
	}
}
