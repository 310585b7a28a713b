package gossip

import (
	"slices"
	"strings"
	"testing"
)

// troubled reports whether one of the node's troubles has the words.
func troubled(n *testNode, words string) bool {
	return slices.ContainsFunc(n.Troubles(), func(text string) bool { return strings.Contains(text, words) })
}

// A node reports an expiring certificate, and replacement files that are invalid.
func TestTroubledCertificates(t *testing.T) {
	c := newTestCluster(t)
	a := c.node("a", rarely)
	c.node("b", rarely)
	c.startAll()
	if !troubled(a, "certificate expires at") { // that of a test lasts for less than an hour
		t.Errorf("troubles %q", a.Troubles())
	}
	writeFile(t, a.config.KeyFile, []byte("half a key"))
	_ = a.ReloadCertificates() // fails unless a round has already logged the error
	if !troubled(a, "files are invalid") {
		t.Errorf("troubles %q", a.Troubles())
	}
}
