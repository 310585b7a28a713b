package backends

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	coordination "k8s.io/api/coordination/v1"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// awaitOutput waits until a command prints a text.
func awaitOutput(t *testing.T, n *testcluster.Node, text string, args ...string) {
	t.Helper()
	testcluster.Eventually(t, text, func() error {
		out, stderr, _ := n.Command(args...)
		return testcluster.Expect(out+stderr, strings.Contains(out+stderr, text), true)
	})
}

func TestStoppingAgentOutlastsAnOutage(t *testing.T) {
	t.Parallel()
	onEach(t, false, func(t *testing.T, build builder) {
		finish := filepath.Join(t.TempDir(), "finish")
		f := build(t, steady, func(j testcluster.Journal) []testcluster.Job {
			return []testcluster.Job{
				{Name: leaderJob, Command: j.Write() + "; until [ -e " + finish + " ]; do sleep 0.2; done", More: "uses: [db]"},
				{Name: "step", After: leaderJob, Command: j.Write(), More: "uses: [db]"},
			}
		})
		old, next := f.Nodes[0], f.Nodes[1]
		for _, n := range []*testcluster.Node{old, next} {
			n.WriteFile("limits.yaml", "limits: {db: 1}")
			n.Start()
			f.AwaitLeader(old)
		}
		testcluster.Eventually(t, "a run", func() error { return testcluster.Expect("starts", len(f.Entries()), 1) })
		old.Terminate()
		f.AwaitLeader(next)

		f.links[old.NodeName].Cut()
		testutil.Must(t, os.WriteFile(finish, nil, 0o600))
		testcluster.Eventually(t, "an outage of one lease duration", func() error {
			return testcluster.Expect("logged", strings.Contains(old.Log(), "lease store unreachable"), true)
		})
		f.links[old.NodeName].Heal()
		old.AwaitExit()
		f.awaitRuns(t, "step", next)
	})
}

// Each pod stops before the next one starts, so only the Lease can pass on what the first pod knew.
func TestLeaseDoesNotGrowWithStoppedPods(t *testing.T) {
	t.Parallel()
	const others = 150 // more last results than an ordinary page has room for
	f := onSharedKubernetes(t, steady, func(testcluster.Journal) []testcluster.Job {
		jobs := []testcluster.Job{
			{Name: "good", Schedule: "@yearly", Command: "true"},
			{Name: "bad", Schedule: "@yearly", Command: "false"},
		}
		for i := range others {
			jobs = append(jobs, testcluster.Job{Name: fmt.Sprint("boot-", i), Schedule: "@reboot", Command: "true"})
		}
		return jobs
	})
	pod := f.Nodes[0]
	knowsAllSuccesses := func() error {
		out, _, _ := pod.Command("job", "list", "-cluster")
		return testcluster.Expect("successes", strings.Count(out, "success"), 1+others)
	}
	pod.Start()
	f.AwaitLeader(pod)
	pod.MustCommand("job", "run", "-wait", "good")
	pod.MustCommand("job", "run", "bad")
	pod.MustCommand("job", "pause", "-cluster", "good")
	testcluster.Eventually(t, "the runs of the first pod", knowsAllSuccesses)
	for i := range 8 {
		awaitOutput(t, pod, "failure", "job", "history", "-cluster", "bad")
		pod.Stop()
		pod.NodeName = fmt.Sprint("pod-", i)
		pod.WriteConfig()
		pod.Start()
	}
	awaitOutput(t, pod, "bad", "status")
	testcluster.Eventually(t, "the last results", knowsAllSuccesses)
	awaitOutput(t, pod, "paused", "job", "list")
	pod.Stop()

	var l coordination.Lease
	testutil.Must(t, json.Unmarshal(f.kube.Server.Admin(t, http.MethodGet, f.kube.LeasePath(leaseName), nil), &l))
	var pages []string
	for key := range l.Annotations {
		if strings.HasPrefix(key, "yacron2/page.") {
			pages = append(pages, key)
		}
	}
	if len(pages) != 4 {
		t.Errorf("the Lease has the pages %q, want those of four pods", pages)
	}
}
