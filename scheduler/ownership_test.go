package scheduler

import (
	"errors"
	"testing"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

func onNodes(terms ...string) func(*jobspec.Job) {
	return func(j *jobspec.Job) { j.Nodes, j.Excluded = terms, !election.Selector(terms).Matches(me, nil) }
}

func TestJobsOfCertainNodes(t *testing.T) {
	for name, c := range map[string]struct {
		view   *election.View // nil: there is no cluster
		policy election.Policy
		node   string
		starts int
		missed []string
	}{
		"a follower owns it":           {following(), election.Leader, "!a", 1, nil},
		"its node is gone":             {leading(), election.Leader, "a", 0, []string{"01:00:00 no-node"}},
		"PreferLeader stays away too":  {leading(), election.PreferLeader, "a", 0, []string{"01:00:00 no-node"}},
		"EveryNode, here":              {following(), election.EveryNode, me, 1, nil},
		"EveryNode, elsewhere":         {leading(), election.EveryNode, "c", 0, nil},
		"EveryNode, nowhere":           {leading(), election.EveryNode, "a", 0, []string{"01:00:00 no-node"}},
		"only the leader records that": {following(), election.EveryNode, "gpu", 0, nil},
		"alone":                        {nil, election.Leader, me, 1, nil},
		"alone, and not matching":      {nil, election.Leader, "db", 0, []string{"01:00:00 no-node"}},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, h *harness) {
				var cluster Coordinator
				if c.view != nil {
					cluster = newFakeCoordinator(c.view)
				}
				h.begin(c.view != nil, cluster, testJob(t, "j", "0 1 * * *", policy(c.policy), onNodes(c.node)),
					testJob(t, "boot", "@reboot", policy(c.policy), onNodes(c.node)))
				wait(time.Hour + time.Minute)
				equal(t, "starts", []int{len(h.runner.of("j")), len(h.runner.of("boot"))}, []int{c.starts, c.starts})
				equal(t, "missed", h.history.missedOf("j"), c.missed)
				_, err := h.Dispatcher.StartJob(t.Context(), "j", StartOptions{})
				if _, refused := errors.AsType[*NotStartedError](err); refused != (c.starts == 0) {
					t.Errorf("by hand: %v", err)
				}
			})
		})
	}
}

func TestRetryEndsWhenAReloadExcludesTheNode(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.runner.behave = func(string, int) behaviour { return behaviour{code: 1} }
		h.begin(false, nil, testJob(t, "j", "1 0 * * *", retries(1, time.Hour, time.Hour)))
		wait(2 * time.Minute)
		h.Apply(Plan{Jobs: []*jobspec.Job{testJob(t, "j", "1 0 * * *", retries(1, time.Hour, time.Hour), onNodes("db"))}})
		wait(2 * time.Hour)
		equal(t, "after the failure", h.history.of("j")[1:], []string{"cancelled 2 retry abandoned: cluster ownership moved to another node"})
	})
}
