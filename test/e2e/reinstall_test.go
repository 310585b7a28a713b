package e2e

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// reinstall kills a member, and deletes what "cluster init" or "cluster join" has written.
func reinstall(t *testing.T, n *testcluster.Node) {
	t.Helper()
	n.Kill()
	testutil.Must(t, os.RemoveAll(n.DataDir))
	testutil.Must(t, os.Remove(generatedSection(n)))
}

func generatedSection(n *testcluster.Node) string {
	return filepath.Join(n.ConfigDir(), "cluster-2.yaml")
}

func TestReinstalledFirstVoter(t *testing.T) {
	t.Parallel()
	cluster := newJoined(t, "a", "b", "c")
	a, b, c := cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]
	b.UseBinary(testcluster.PreviousBinary(t))
	testcluster.Form(a, b, c)
	c.Kill() // The calls of a single voter of the previous version must be enough.
	reinstall(t, a)
	isRefused(t, a, "invite -replace a", a.SetupArgs("init", "-if-needed")...)
	if _, err := os.Stat(a.DataDir); err == nil {
		t.Error("the refused init has created the data directory")
	}
	c.Start()
	isRefused(t, a, "does not have that member's key", a.SetupArgs("join", "-if-needed", c.Invite(a, "-if-needed"))...)

	a.Init() // with -force
	a.Start()
	isRefused(t, c, "both clusters may be running", c.SetupArgs("join", "-if-needed", a.Invite(c))...)
	testcluster.Eventually(t, "status names the second cluster", says(c, "status", "A second cluster may be running the same jobs"))

	reinstall(t, a)
	a.Join(c.Invite(a, "-replace"))
	a.Start()
	testcluster.Eventually(t, "all nodes vote again", testcluster.Vote(a, b, c))
}

func TestInviteIfNeeded(t *testing.T) {
	t.Parallel()
	cluster := newJoined(t, "a", "b")
	a, b := cluster.Nodes[0], cluster.Nodes[1]
	testcluster.Form(a)
	join := func(want string) {
		t.Helper()
		output := b.MustCommand(b.SetupArgs("join", "-if-needed", a.Invite(b, "-if-needed"))...)
		testutil.Must(t, contains("the output of join", output, want))
	}
	join("Joined")
	join("Nothing was changed")
	testutil.Must(t, says(a, "cluster invite -list", "No invitation is open")())

	testutil.Must(t, os.Remove(generatedSection(b)))
	join("Wrote " + generatedSection(b))
}

func TestRefusedReloadNamesAllDeletedFiles(t *testing.T) {
	t.Parallel()
	cluster := newJoined(t, "a", "b")
	a, b := cluster.Nodes[0], cluster.Nodes[1]
	a.Init("-signer", testutil.SSHKey(t, "deploy")+".pub")
	a.Start()
	b.Join(a.Invite(b))
	b.Start()
	b.AwaitAPI()
	files := []string{generatedSection(b), filepath.Join(b.ConfigDir(), "apply.yaml"), filepath.Join(b.ConfigDir(), "signers")}
	for _, file := range files {
		testutil.Must(t, os.Remove(file))
	}
	testutil.Must(t, says(b, "reload", files...)())
}
