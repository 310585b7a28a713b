package e2e

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestRenamedRebootEntryIsNotStartedBesideItself(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{Names: []string{"alone"}, Durable: true})
	n, service := c.Nodes[0], "@reboot while [ -d "+t.TempDir()+" ]; do sleep 0.1; done\n"
	n.WriteFile("crontab", service)
	n.Start()
	testutil.Await(t, "the service", func() bool { j, _ := n.Job("crontab:1"); return len(j.PIDs) == 1 })
	awaitStored(t, n, "crontab:1")
	n.Kill()
	n.WriteFile("crontab", "@reboot true\n"+service)
	n.Start()
	defer n.Command("job", "cancel", "crontab:1") // the agent would wait for it
	testutil.Await(t, "the new entry", func() bool { j, _ := n.Job("crontab:1"); return j.LastRun != nil })
	out, _, _ := n.Command("why", "-verbose", "crontab:2")
	assert.Contains(t, out, "an earlier agent started is still running", "output of why")
}
