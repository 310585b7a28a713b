package agent

import (
	"fmt"
	"net/http"
	"slices"
	"testing"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestReportsAreTestedWhereTheyAreSent(t *testing.T) {
	t.Parallel()
	const failsOnC = `{report: {shell: {command: 'test "$YACRON2_NODE" != node-c'}}}`
	agents := startCluster(t, 3, `
onProblem: `+failsOnC+`
defaults: {onFailure: `+failsOnC+`}
jobs:
  - {name: placed, command: "true", schedule: "@yearly", nodes: [node-c], sla: {lateAfterSeconds: 60}, onLate: `+failsOnC+`}
  - {name: each, command: "true", schedule: "@yearly", clusterPolicy: EveryNode, nodes: [node-b, node-c]}
`, "")
	awaitLeader(t, agents)
	asked := agents[1]
	expect := func(job, node string, want ...string) []api.ReportAnswer {
		t.Helper()
		answers, err := asked.client.TestOnProblem(t.Context(), node)
		if job != "" {
			answers, err = asked.client.OnNode(node).TestReports(t.Context(), job)
		}
		got := lists.Map(answers, func(a api.ReportAnswer) string { return fmt.Sprint(a.Hook, " ", a.Node, " ", a.Delivered) })
		if err != nil || !slices.Equal(got, want) {
			t.Fatalf("job %q, node %q: %q, %v; want %q", job, node, got, err, want)
		}
		return answers
	}
	testutil.Await(t, "the oldest node sends, and the job has its owner", func() bool {
		placed, _ := asked.dispatcher.Job("placed")
		return asked.alarms.ProblemSender() == "node-a" && placed.Job.Decide(true, asked.coordination.View()).Owner == "node-c"
	})
	expect("", "", "onProblem node-a true")
	expect("", "node-c", "onProblem node-c false")
	expect("placed", "", "onFailure node-c false", "onLate node-a true", "onProblem node-a true")
	expect("each", "", "onFailure node-b true", "onFailure node-c false", "onProblem node-a true")

	testutil.Must(t, agents[2].Stop(t.Context()))
	if answers := expect("each", "", "onFailure node-b true", "onProblem node-a true"); answers[0].Untested == "" {
		t.Error("the answer does not name the node that was left out")
	}
	if _, err := asked.client.TestReports(t.Context(), "placed"); api.StatusOf(err) != http.StatusServiceUnavailable {
		t.Errorf("without its node: %v", err)
	}
}
