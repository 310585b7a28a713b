package e2e

import (
	"os"
	"testing"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestVoterReportsTheCopyOfAConfinedWorker(t *testing.T) {
	t.Parallel()
	c := newWebCluster(t, "a", "web1", "web2")
	a, original, clone := c.Nodes[0], c.Nodes[1], c.Nodes[2]
	joinIfNeeded(t, original, inviteWebHosts(a), "Joined")
	testutil.Must(t, os.CopyFS(clone.DataDir, os.DirFS(original.DataDir)))
	clone.WriteFile("copied.yaml", "cluster: {nodeName: web1, confined: true}")
	clone.NodeName = original.NodeName

	original.Start()
	awaitRunOn(t, c, "named", original)
	clone.Start()
	awaitAnswer(t, a, "/problems", "duplicate of web1")
	mustNotRunTwice(t, c, "named")
}

func TestJoinWithTheTokenOfARebuiltCluster(t *testing.T) {
	t.Parallel()
	old, rebuilt := newWebCluster(t, "a", "web1"), newWebCluster(t, "b")
	web := old.Nodes[1]
	oldToken, newToken := inviteWebHosts(old.Nodes[0]), inviteWebHosts(rebuilt.Nodes[0])
	joinIfNeeded(t, web, oldToken, "Joined")
	joinIfNeeded(t, web, newToken, "Nothing was changed")

	old.Nodes[0].Kill()
	joinIfNeeded(t, web, oldToken, "Nothing was changed")
	isRefused(t, web, "if the cluster was rebuilt", "cluster", "join", "-config-dir", web.ConfigDir(), "-if-needed", newToken)
	testutil.Must(t, os.RemoveAll(web.DataDir))
	joinIfNeeded(t, web, newToken, "Joined")
}
