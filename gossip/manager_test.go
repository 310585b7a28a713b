package gossip

import (
	"context"
	"testing"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// Three nodes started at the same moment agree; when the leader dies, the next takes
// over, and no one-shot is granted twice.
func TestThreeNodes(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t)
	for _, h := range []string{"a", "b", "c"} {
		c.node(h)
	}
	began := time.Now()
	c.startAll()
	c.settled(3, "a", "a", "b", "c")
	t.Logf("agreed after %v", time.Since(began))

	began = time.Now()
	c.nodes["a"].kill()
	c.settled(2, "b", "b", "c")
	t.Logf("new leader after %v", time.Since(began))
	for _, h := range []string{"b", "c"} {
		c.nodes[h].sees("a", election.StatusUnreachable)
	}

	firing := []election.Firing{{Job: "job"}}
	b, other := c.nodes["b"], c.nodes["c"]
	testutil.Await(t, "b is granted the one-shot", func() bool {
		return b.Claim(context.Background(), firing)[0].Outcome == election.Granted
	})
	if v := other.Claim(context.Background(), firing)[0]; v.Outcome == election.Granted {
		t.Fatalf("granted to c too: %+v", v)
	}
	if v := b.Claim(context.Background(), firing)[0]; v.Outcome != election.Granted {
		t.Fatalf("a repeated claim of the holder: %+v", v)
	}
}
