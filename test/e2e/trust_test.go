package e2e

import (
	"fmt"
	"strings"
	"testing"

	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// A peer with an invalid certificate is not counted, and its row names the failed check.
func TestUntrusted(t *testing.T) {
	t.Parallel()
	// It would lead if it counted: it has the lowest name.
	c := testcluster.New(t, testcluster.Options{Names: []string{"yacron-0", "yacron-a", "yacron-b"}, Jobs: ticks})
	bad := c.Nodes[0]
	bad.WriteCertificate(testcluster.NewCA(t), testcluster.GoodCertificate("yacron-0"))
	c.Start()
	for _, n := range c.Nodes[1:] {
		testcluster.Eventually(t, "the bad peer's row", testcluster.All(n.SeesPeer(bad, "untrusted"), func() error {
			p, _ := n.Peer(bad)
			return contains(n.NodeName+": last_error", string(p.LastError), "not signed by a CA")
		}))
		testcluster.Eventually(t, "a quorum of the other nodes", n.Sees(3, 2, "yacron-a"))
	}
	awaitLeaderRun(t, c)
	testcluster.Eventually(t, "no quorum with a bad certificate", isQuorate(bad, false))
	if ran := c.Entries().Of(leaderJob).On("yacron-0"); len(ran) > 0 {
		t.Errorf("the untrusted node ran Leader jobs: %v", ran)
	}

	// With a good certificate it is a member like the others, without a restart.
	bad.WriteCertificate(c.CA, testcluster.GoodCertificate("yacron-0"))
	bad.Reload()
	c.AwaitAgreement("yacron-0")
	mustNotRunTwice(t, c, leaderJob)
}

// contains returns an error unless text has the phrase in it.
func contains(what, text, phrase string) error {
	if strings.Contains(text, phrase) {
		return nil
	}
	return fmt.Errorf("%s is %q, which does not say %q", what, text, phrase)
}
