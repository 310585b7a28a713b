package agent

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/gossip/votes"
	"github.com/yacron2/yacron2/scheduler"
)

func gossiping(elect bool) *config.Config {
	return &config.Config{Cluster: &config.Cluster{Gossip: &config.Gossip{}, ElectLeader: elect}}
}

func TestVotingIsPreparedOnce(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "state")
	file := filepath.Join(dir, votesName)
	log := hclog.NewNullLogger()
	var v voting
	for what, cfg := range map[string]*config.Config{
		"no cluster": {}, "another backend": {Cluster: &config.Cluster{ElectLeader: true}}, "no election": gossiping(false),
	} {
		if err := v.prepare(log, cfg, "node-a", dir); err != nil || v.voter != nil {
			t.Errorf("%s: voter %v, error %v; want none", what, v.voter, err)
		}
	}
	if _, err := os.Stat(file); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the file is there before it is needed: %v", err)
	}

	if err := v.prepare(log, gossiping(true), "node-a", dir); err != nil || v.voter == nil || v.store == nil {
		t.Fatalf("voter %v, store %v, error %v", v.voter, v.store, err)
	}
	before := v
	// Another configuration, even one without the directory, changes nothing.
	if err := v.prepare(log, gossiping(true), "node-a", ""); err != nil || v != before {
		t.Errorf("prepared again: %v, error %v", v, err)
	}
	if err := v.close(); err != nil {
		t.Fatal(err)
	}

	var other voting
	if err := other.prepare(log, gossiping(true), "node-b", dir); !errors.Is(err, votes.ErrForeign) || other.voter != nil {
		t.Errorf("voter %v, error %v; want none, %v", other.voter, err, votes.ErrForeign)
	}
	if err := other.close(); err != nil {
		t.Error(err)
	}
	var memory voting
	if err := memory.prepare(log, gossiping(true), "node-a", ""); err != nil || memory.voter == nil || memory.store != nil {
		t.Errorf("without a directory: voter %v, store %v, error %v", memory.voter, memory.store, err)
	}
}

// A machine without a job's account votes on its firings: others have the account.
func TestVoteOnJobsOfMissingAccounts(t *testing.T) {
	job := func(name string, enabled bool, reason string, policy election.Policy) *scheduler.Job {
		return &scheduler.Job{Name: name, Enabled: enabled, DisabledReason: reason, ClusterPolicy: policy}
	}
	set := jobSet{jobs: map[string]*scheduler.Job{
		"runs":     job("runs", true, "", election.Leader),
		"lacks":    job("lacks", false, "there is no account", election.Leader),
		"off":      job("off", false, "", election.Leader),
		"anywhere": job("anywhere", true, "", election.EveryNode),
	}}
	if got := slices.Sorted(slices.Values(set.claimedJobs())); !slices.Equal(got, []string{"lacks", "runs"}) {
		t.Errorf("votes on %q", got)
	}
}
