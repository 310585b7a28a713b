package agent

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testutil"
	"github.com/yacron2/yacron2/test/lib/webhooktest"
)

// A run takes too long. One node reports it for the cluster; after that node has left, another reports
// the end of the run. This holds for gossip and for a lease store.
func TestOverdueJobIsToldOfOnce(t *testing.T) {
	t.Parallel()
	t.Run("gossip", func(t *testing.T) {
		t.Parallel()
		testOverdueJob(t, func(jobs string) []*testAgent {
			agents := startCluster(t, 3, jobs, "")
			awaitLeader(t, agents) // the first ones to meet may have another leader
			return agents
		})
	})
	t.Run("lease", func(t *testing.T) {
		t.Parallel()
		section := onConsul(t)
		testOverdueJob(t, func(jobs string) (agents []*testAgent) {
			for _, name := range []string{"node-a", "node-b"} {
				agents = append(agents, startNode(t, name, jobs, "", map[string]string{"cluster.yaml": section(name)}))
			}
			return agents
		})
	})
}

func testOverdueJob(t *testing.T, start func(jobs string) []*testAgent) {
	hook := webhooktest.New(t, nil)
	pipe := filepath.Join(t.TempDir(), "pipe")
	makeFIFO(t, pipe)
	agents := start(`
jobs:
  - name: stuck
    command: "read x < ` + pipe + `"
    schedule: "@yearly"
    sla: {maxRuntimeSeconds: 1, lateAfterSeconds: 60}
    onLate:
      report:
        webhook:
          url: {value: "` + hook.URL + `"}
          body: "{{ node }} {{ name }} {{ sla_check }} {{ threshold_seconds }} {{ recovered }} {{ fail_reason }}"
`)
	var leader, other *testAgent
	testutil.Await(t, "one node leads", func() bool {
		leader, other = nil, nil
		for _, a := range agents {
			if c, err := a.client.Cluster(t.Context()); err == nil && c.IsLeader {
				leader = a
			} else {
				other = a
			}
		}
		return leader != nil
	})
	if err := other.client.Start(t.Context(), "stuck"); err != nil {
		t.Fatal(err)
	}
	testutil.Await(t, "somebody is told", func() bool { return len(hook.Bodies()) > 0 })
	if m := hook.Bodies()[0]; !strings.HasPrefix(m, leader.node()+" stuck maxRuntime 1 False a run has been active since ") || !strings.Contains(m, "on node "+other.node()) {
		t.Errorf("the first message is %q", m)
	}
	testutil.Await(t, "all nodes know that the message has arrived, and show the problem", func() bool {
		for _, a := range agents {
			job, err := a.client.AllNodes().Job(t.Context(), "stuck")
			if err != nil || !slices.Equal(job.Overdue, []string{"maxRuntime"}) || !a.history.Alarms.Get("stuck", "maxRuntime", "").Notified ||
				a.scrape()[`yacron2_job_late{check="maxRuntime",job_name="stuck"}`] != "1" {
				return false
			}
		}
		return true
	})
	if err := leader.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(pipe, []byte("go\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	testutil.Await(t, "somebody is told that it is over", func() bool { return len(hook.Bodies()) > 1 })
	testutil.Await(t, "that is known, too", func() bool { return other.history.Alarms.Get("stuck", "maxRuntime", "").Resolved })
	all := hook.Bodies()
	require.Len(t, all, 2, "messages")
	assert.NotRegexp(t, "^"+leader.node(), all[1], "the former leader should not send the second message")
	assert.Regexp(t, ` stuck maxRuntime 1 True the run has ended$`, all[1], "second message")
}
