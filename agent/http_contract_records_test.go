package agent

import (
	"os"
	"path/filepath"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// withRecords asks for old runs and for snapshots.
func (x *contractRun) withRecords() {
	t, dir := x.t, filepath.Join(x.t.TempDir(), "data")
	a := startAgent(t, scopeJobs+"dataDir: "+dir, "")
	run, err := a.client.StartRun(t.Context(), "fail")
	if err != nil {
		t.Fatal(err)
	}
	testutil.Await(t, "the run has ended", func() bool { return len(a.history.Runs("fail")) == 1 })
	ask := func(a *testAgent, method, path, body string, status int) string {
		got := x.exchange(a.transport(), method, path, nil, body)
		assert.Equal(t, status, got.status, "status of %s %s, with the body %q", method, path, got.body)
		return got.body
	}
	for path, status := range map[string]int{
		"/runs": 200, "/runs?status=none": 400, "/runs/summary": 200, "/runs/summary?buckets=0": 400,
		"/runs/totals": 200, "/runs/totals?by=day": 400, "/runs/timeline": 200, "/runs/timeline?from=2200-01-01": 400,
		"/jobs/fail/runs/" + run.RunID: 200, "/jobs/fail/runs/none": 404,
	} {
		ask(a, "GET", path, "", status)
	}
	snapshot := ask(a, "GET", "/snapshot", "", 200)
	ask(a, "POST", "/snapshot/restore", snapshot, 200)
	ask(a, "POST", "/snapshot/restore", snapshot[:len(snapshot)/2], 400)
	ask(startAgent(t, scopeJobs, ""), "POST", "/snapshot/restore", snapshot, 409)

	if err := os.Rename(dir, dir+".away"); err != nil { // so that the upload cannot be stored
		t.Fatal(err)
	}
	ask(a, "POST", "/snapshot/restore", snapshot, 503)
	if err := os.Rename(dir+".away", dir); err != nil {
		t.Fatal(err)
	}
}
