package agent

import (
	"testing"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/testutil"
)

func TestRepeatRespectsRemoteStart(t *testing.T) {
	t.Parallel()
	agents := startCluster(t, 3, `jobs:
  - {name: first, schedule: "@yearly", command: "true"}
  - {name: left, after: first, nodes: [node-a], command: "true"}
  - {name: right, after: first, nodes: [node-b], command: "true"}
`, "")
	open := agents[0]
	protected := agents[1]
	protected.write("web.yaml", "web: {remoteStart: false, listen: ['unix://"+protected.socket+"']}")
	testutil.Must(t, protected.Reload(t.Context()))
	awaitLeader(t, agents)

	repeat := func(through *testAgent, year int) (api.Start, error) {
		return through.client.RepeatJobs(t.Context(), time.Date(year, time.January, 1, 0, 0, 0, 0, time.UTC), "left", "right")
	}
	testutil.Await(t, "the protected node itself repeats both jobs", func() bool {
		start, err := repeat(protected, 2024)
		return err == nil && start.Together
	})
	if start, err := repeat(open, 2025); err != nil || start.State != api.StartStarted || start.Together {
		t.Errorf("through another node: %+v, %v", start, err)
	}
}
