package agent

import (
	"strings"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// drains asks to drain the only node of a cluster, and an agent without one.
func (x *contractRun) drains() {
	alone, a := startAgent(x.t, contractJobs, ""), startCluster(x.t, 1, contractJobs, "")[0]
	ask := func(a *testAgent, path string, status int, text string) {
		x.t.Helper()
		if got := x.exchange(a.transport(), "POST", path, asJSON, ""); got.status != status || !strings.Contains(got.body, text) {
			x.t.Errorf("%s: %d %s, want %d and %q", path, got.status, got.body, status, text)
		}
	}
	testutil.Await(x.t, "the store answers", func() bool { _, ok := a.coordination.running().Heard(); return ok })
	ask(a, "/drain", 409, "long, boot, last, ask, and 4 more")
	ask(a, "/drain?force=true", 200, `"drained":[{"node":`)
	ask(a, "/undrain", 200, `"}`)
	for _, path := range []string{"/drain", "/undrain"} {
		ask(alone, path, 409, "without leader election")
		ask(a, path+"?node=x", 404, "no node 'x'")
	}
	if err := a.coordination.Stop(x.t.Context()); err != nil {
		x.t.Fatal(err)
	}
	ask(a, "/drain", 503, "not running")
	ask(a, "/undrain", 503, "not running")
}
