package nettest

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/yacron2/yacron2/test/netcluster"
	"github.com/yacron2/yacron2/test/testcluster"
	"github.com/yacron2/yacron2/test/testutil"
)

// mountDisk puts a new file system on a directory, until the test ends.
func mountDisk(t *testing.T, dir string) {
	t.Helper()
	script := `mkdir -p "$2" && truncate -s 64M "$1" && mkfs.ext4 -q "$1" && mount -o loop "$1" "$2"`
	if out, err := exec.Command("sh", "-c", script, "sh", filepath.Join(t.TempDir(), "disk"), dir).CombinedOutput(); err != nil {
		testutil.Missing(t, fmt.Sprintf("a loop device with ext4 (%v: %s)", err, out))
	}
	t.Cleanup(func() { testutil.Must(t, exec.Command("umount", "--lazy", dir).Run()) })
}

// freezeDisk makes all writes to a file system hang, until thaw is called or this process ends.
func freezeDisk(t *testing.T, dir string) (thaw func()) {
	t.Helper()
	cmd := exec.Command("sh", "-c", `trap "" INT TERM; fsfreeze -f "$1" || exit; echo; read -r _; fsfreeze -u "$1"`, "sh", dir)
	cmd.Stderr = os.Stderr
	in, err := cmd.StdinPipe()
	testutil.Must(t, err)
	out, err := cmd.StdoutPipe()
	testutil.Must(t, err)
	testutil.Must(t, cmd.Start())
	thaw = sync.OnceFunc(func() {
		in.Close()
		testutil.Must(t, cmd.Wait())
	})
	t.Cleanup(thaw)
	_, err = bufio.NewReader(out).ReadString('\n')
	testutil.Must(t, err)
	return thaw
}

// A leader whose disk hangs stays connected. It hands over, no firing is lost, and all nodes show the problem.
func TestLeaderWithAHungDisk(t *testing.T) {
	t.Parallel()
	netcluster.Require(t, "mkfs.ext4", "fsfreeze")
	c := netcluster.NewCluster(t, testcluster.Options{Jobs: ticks, Durable: true})
	leader, next := c.Nodes[0], c.Nodes[1]
	mountDisk(t, leader.DataDir)
	c.Start()
	mustLeadAgain(t, c)

	from, thaw := testcluster.NextSecond(), freezeDisk(t, leader.DataDir)
	testcluster.Eventually(t, "a run on the next node", c.Journal.RanOn(leaderJob, next.NodeName, from))
	for _, n := range c.Nodes {
		testcluster.Eventually(t, "the status of "+n.NodeName, func() error {
			if out, _, code := n.Command("status"); code != 3 || !strings.Contains(out, "does not count for a majority") {
				return fmt.Errorf("exit code %d:\n%s", code, out)
			}
			return nil
		})
	}
	if !strings.Contains(leader.MustGet("/metrics"), "yacron2_cluster_impaired 1") {
		t.Error("its metrics do not show it")
	}
	thaw()
	mustLeadAgain(t, c)
	to := testcluster.NextSecond()
	testcluster.Eventually(t, "each firing once", func() error { return c.Entries().Of(leaderJob).Each(from, to, 1, nil) })
}
