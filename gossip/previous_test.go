package gossip

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/election"
)

func TestPeerOfThePreviousReleaseAgrees(t *testing.T) {
	c := rogueCluster(t)
	serveManners(t, c, "c", manners{
		hello:  map[string]any{"protocol_min": 1, "protocol_max": 2, "instance_id": NewInstanceID(), "fetches_summaries": true, "takes_shortlist": true},
		answer: push(t, nil, []byte(`{"node_name":"c","job_set_id":"0.3-v1:same"}`+"\x00\x00\x00\x2cY2s1"), nil),
	})
	c.startAll("a")
	a := c.nodes["a"]
	assert.Equal(t, "v1:same", a.sees("c", election.StatusAgreed).JobSetID, "job-set ID of the peer")

	assert.Equal(t, helloFlags{FetchesSummaries: true, TakesShortlist: true}, a.hello().helloFlags, "flags of the hello")
	state := string(a.publisher.stateJSON(false, 0))
	assert.Contains(t, state, `"0.3-v1:same","scheme_version":"0.3-v1"`, "state for peers")
	assert.Contains(t, state, `"readiness":true`, "state for peers")
	assert.Contains(t, string(a.publisher.stateJSON(true, 0)), `"v1:same","scheme_version":"v1"`, "state for people")
}

func TestSlowNodeIsSentAsImpaired(t *testing.T) {
	for _, member := range []election.Member{{Slow: true}, {Impaired: true}} {
		member.NodeName, member.InstanceID = "a", "1"
		sent := wireReport(election.Report{Members: []election.Member{member}}).Members
		assert.True(t, sent[0].Impaired, "%+v should be sent as impaired", member)
		assert.Equal(t, []election.Member{member}, validMembers(sent), "received members")
	}
}
