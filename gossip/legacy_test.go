package gossip

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/election"
)

// A version before 0.3 is drifted although it has the same jobs, and gets no vote. Its @reboot records count.
func TestOlderPeer(t *testing.T) {
	c := rogueCluster(t)
	older := NewInstanceID()
	serveManners(t, c, "c", manners{
		hello:  hello{ProtocolMin: 1, ProtocolMax: 1, Instance: older},
		answer: push(t, nil, appendTrailer([]byte(`{"node_name":"c","job_set_id":"v1:same","elect_leader":true,"ran_reboot_jobs":["boot"]}`)), nil),
	})
	c.startAll("a")
	a := c.nodes["a"]
	peer := a.sees("c", election.StatusDrifted)
	assert.True(t, peer.Older, "the peer should be marked as an older version")
	assert.Equal(t, "v1:same", peer.JobSetID, "job-set ID of the older peer")
	assert.Contains(t, peer.LastError, "being upgraded", "error of the older peer")
	if !a.RebootRan("boot") {
		t.Error("its @reboot job would run again")
	}
	claim := `{"type":"claim","claim":{"node_name":"c","size":3,"job_set_id":"v1:same","policy":"single-leader","firings":[{"at":"","jobs":["job"]}]}}`
	if answer := closed(t, dialRogue(t, c, a, "c", older).stream(kindRequest, frame([]byte(claim)))); !strings.Contains(string(answer), unknownType) {
		t.Errorf("answered its claim with %q", answer)
	}
	for forPeople, want := range map[bool]string{true: `"v1:same","scheme_version":"v1"`, false: `"0.3-v1:same","scheme_version":"0.3-v1"`} {
		if state := string(a.publisher.stateJSON(forPeople, maxSummaries)); !strings.Contains(state, want) {
			t.Errorf("no %s in %s", want, state)
		}
	}
}
