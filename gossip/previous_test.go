package gossip

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/election"
)

func TestPeerOfThePreviousReleaseAgrees(t *testing.T) {
	c := rogueCluster(t)
	serveManners(t, c, "c", manners{
		hello:  map[string]any{"protocol_min": 2, "protocol_max": 3, "instance_id": NewInstanceID(), "fetches_summaries": true, "takes_shortlist": true},
		answer: push(t, nil, []byte(`{"node_name":"c","job_set_id":"0.3-v1:same"}`), nil),
	})
	c.startAll("a")
	assert.Equal(t, "v1:same", c.nodes["a"].sees("c", election.StatusAgreed).JobSetID, "job-set ID of the peer")
}

func TestSlowNodeOfThePreviousReleaseIsNotImpaired(t *testing.T) {
	got := validMembers([]wireMember{{NodeName: "a", InstanceID: "1", Impaired: true, Slow: true}, {NodeName: "b", InstanceID: "2", Impaired: true}})
	assert.Equal(t, []election.Member{{NodeName: "a", InstanceID: "1", Slow: true}, {NodeName: "b", InstanceID: "2", Impaired: true}}, got)
}
