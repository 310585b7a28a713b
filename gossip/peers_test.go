package gossip

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestSetPeersKeepsTheSessionsThatStay(t *testing.T) {
	c := newTestCluster(t)
	three, five := []string{"a", "b", "c"}, []string{"a", "b", "c", "d", "e"}
	others := func(hosts []string, own string) (peers []string) {
		for _, host := range slices.DeleteFunc(slices.Clone(hosts), func(h string) bool { return h == own }) {
			peers = append(peers, host+testPort)
		}
		return peers
	}
	configure := func(hosts []string) {
		for _, host := range three {
			c.nodes[host].SetPeers(others(hosts, host), nil)
		}
	}
	for _, host := range five {
		if n := c.node(host, func(cfg *Config) { cfg.Interval = 50 * time.Millisecond }); slices.Contains(three, host) {
			n.config.Peers = others(three, host)
		}
	}
	c.startAll()
	c.settled(3, "a", three...)
	a := c.nodes["a"]
	kept := a.registry.route(c.nodes["b"].InstanceID())

	for range 2 { // the second time, d and e are still connected to the others
		configure(five)
		c.settled(5, "a", five...)
		dropped, rounds := a.registry.route(c.nodes["d"].InstanceID()), a.View().State().Rounds
		configure(three)
		v := a.View()
		if !v.Conflict() {
			assert.True(t, v.Quorate(), "without a conflict, the node should keep its quorum: %+v", v.Peers())
		}
		assert.Len(t, v.Peers(), 2, "peers after shrinking")
		assert.Len(t, a.Fleet(), 3, "fleet after shrinking")
		assert.Len(t, a.Reachable(), 2, "reachable peers after shrinking")
		c.settled(3, "a", three...)
		testutil.Await(t, "the session with d ends", dropped.over)
		testutil.Await(t, "the rounds go on", func() bool { return a.View().State().Rounds > rounds+1 })
	}
	if kept.over() {
		t.Error("the session with b has ended")
	}
}
