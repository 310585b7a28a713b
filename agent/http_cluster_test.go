package agent

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// An agent shows the agreement that its peers reported, and the expiry of its own and their
// certificates.
func TestClusterTellsOfLinksAndCertificates(t *testing.T) {
	t.Parallel()
	agents := startCluster(t, 3, someJobs, "")
	awaitLeader(t, agents)
	a := agents[0]
	ask := func() api.Cluster {
		t.Helper()
		c, err := a.client.Cluster(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	testutil.Await(t, "all agree with all", func() bool {
		for _, p := range ask().Peers {
			agreed := 0
			for _, m := range p.Members {
				if m.NodeName != "" && m.InstanceID != "" && m.Agreed {
					agreed++
				}
			}
			if agreed != len(agents) {
				return false
			}
		}
		return true
	})

	c := ask()
	soon := time.Now().AddDate(0, 3, 1) // the test's certificates are for three months
	for _, p := range c.Peers {
		if p.CertificateExpires.IsZero() || p.CertificateExpires.After(soon) {
			t.Errorf("the certificate of %s ends at %v", p.NodeName, p.CertificateExpires)
		}
	}
	uses := map[string]time.Time{}
	for _, certificate := range c.Certificates {
		uses[certificate.Use] = certificate.Expires.Time
	}
	assert.Len(t, uses, 2, "certificates of the agent")
	assert.False(t, uses["cluster"].IsZero(), "the node's certificate should have an expiry")
	assert.LessOrEqual(t, uses["cluster"], soon, "expiry of the node's certificate")
	assert.Greater(t, uses["cluster_ca"], soon, "expiry of the CA")

	// The report of an unreachable peer is not shown.
	if err := agents[2].Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	testutil.Await(t, "the peer is gone", func() bool {
		for _, p := range ask().Peers {
			if p.NodeName == "node-c" {
				return p.Status == api.PeerUnreachable && p.Members == nil && !p.CertificateExpires.IsZero()
			}
		}
		return false
	})
}
