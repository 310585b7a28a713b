package agent

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/gossip"
	"github.com/yacron2/yacron2/gossip/states"
)

func gossiping(elect bool) *config.Config {
	return &config.Config{Cluster: &config.Cluster{Gossip: &config.Gossip{}, ElectLeader: elect}}
}

func hasStates(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, states.Name))
	return err == nil
}

func TestVotingIsPreparedOnce(t *testing.T) {
	a := gossip.ReplicaConfig{NodeName: "node-a", DataDir: filepath.Join(t.TempDir(), "state")}
	var v voting
	for what, cfg := range map[string]*config.Config{
		"no cluster": {}, "another backend": {Cluster: &config.Cluster{ElectLeader: true}}, "no election": gossiping(false),
	} {
		assert.NoError(t, v.prepare(cfg, a), "preparing with %s", what)
		assert.Nil(t, v.replica, "replica with %s", what)
		assert.False(t, hasStates(a.DataDir), "states should not be stored with %s", what)
	}
	if err := v.prepare(gossiping(true), a); err != nil || v.replica == nil {
		t.Fatalf("replica %v, error %v", v.replica, err)
	}
	before := v.replica
	if err := v.prepare(gossiping(true), a); err != nil || v.replica != before {
		t.Errorf("prepared again, error %v", err)
	}
	if err := v.close(); err != nil || !hasStates(a.DataDir) {
		t.Fatalf("the file does not outlast the agent; error %v", err)
	}

	var other voting
	if err := other.prepare(gossiping(true), gossip.ReplicaConfig{NodeName: "node-b", DataDir: a.DataDir}); !errors.Is(err, states.ErrForeign) {
		t.Errorf("error %v, want %v", err, states.ErrForeign)
	}
	if err := other.close(); err != nil || !hasStates(a.DataDir) {
		t.Errorf("a failed start removed the file; error %v", err)
	}
}

// The states do not outlast a time without an election: what ran meanwhile is not in them.
func TestStatesEndWithTheElection(t *testing.T) {
	dir := t.TempDir()
	var v voting
	for _, node := range []string{"a", "b", "c"} { // each time under another name
		if err := v.prepare(gossiping(true), gossip.ReplicaConfig{NodeName: node, DataDir: dir}); err != nil {
			t.Fatal(err)
		}
		if node != "b" { // whose reload fails
			assert.NoError(t, v.commit(gossiping(true), dir), "enabling the election on node %s", node)
			assert.NotNil(t, v.replica, "replica of node %s with an election", node)
			assert.True(t, hasStates(dir), "node %s should store states", node)
		}
		assert.NoError(t, v.commit(gossiping(false), dir), "disabling the election on node %s", node)
		assert.Nil(t, v.replica, "replica of node %s without an election", node)
		assert.False(t, hasStates(dir), "the states of node %s should be removed", node)
	}
}
