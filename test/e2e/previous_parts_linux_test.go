package e2e

import (
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// Version 0.12 knows neither if nor finally. It must read a skipped firing as not needed, and a run with a failed cleanup as
// a success. With run-all, later successes would not hide an undone firing.
func TestVersionWithoutPartsReadsTheirRecords(t *testing.T) {
	testutil.Long(t, "builds the previous version")
	t.Parallel()
	previous := testcluster.PreviousBinary(t)
	c := testcluster.New(t, testcluster.Options{Names: []string{"a", "b", "c"}, Durable: true, Admin: true})
	host, neighbour := c.Nodes[0], c.Nodes[1]
	writeJobs := func(condition, cleanup string) {
		host.WriteFile("local.yaml", testcluster.Jobs(
			testcluster.Job{Name: "skipped", Policy: "Local", Command: "true", More: "onMissed: run-all\n" + condition},
			testcluster.Job{Name: "untidy", Policy: "Local", Command: "true", More: "onMissed: run-all\n" + cleanup},
		))
	}
	writeJobs("if: exit 1", "finally: exit 1")
	neighbour.UseBinary(previous)
	c.Start()
	c.AwaitAgreement("a")

	firing := testcluster.NextSecond().UTC()
	expectStandings := func(n *testcluster.Node) {
		testcluster.Eventually(t, n.NodeName+" knows both firings", testcluster.All(
			hasStanding(t, n, "skipped", firing, api.StandingNotNeeded), hasStanding(t, n, "untidy", firing, api.StandingDone)))
	}
	expectAllWell := func(n *testcluster.Node) {
		expectStandings(n)
		testcluster.Eventually(t, n.NodeName+" has no problem", func() error { _, err := commandOf(previous, n, "status"); return err })
		at := firing.Format(time.RFC3339)
		output, err := commandOf(previous, n, "repair", "-auto-approve", "-node", "a", "-from", at, "-to", at)
		require.NoError(t, err, "repair on %s", n.NodeName)
		assert.Contains(t, output, "Nothing is left to repair", "repair on %s", n.NodeName)
	}
	expectStandings(host)
	testcluster.Eventually(t, "the host reports the cleanup", says(host, "status", "the cleanup (finally) failed"))
	expectAllWell(neighbour)

	host.Stop()
	writeJobs("", "")
	restartWith(previous, host)
	expectAllWell(host)
}

// hasStanding returns a check of what a node says about a firing of a job of node a.
func hasStanding(t *testing.T, n *testcluster.Node, job string, firing time.Time, want string) func() error {
	return func() error {
		why, err := n.Client.AllNodes().OnNode("a").Why(t.Context(), job, firing)
		if err != nil || len(why.Standings) != 1 {
			return errors.Join(err, fmt.Errorf("standings of %s: %+v", job, why.Standings))
		}
		return testcluster.Expect("standing of "+job, why.Standings[0].Standing, want)
	}
}

// commandOf runs a command of a different release against a node.
func commandOf(binary string, n *testcluster.Node, args ...string) (string, error) {
	cmd := exec.Command(binary, args...)
	cmd.Env = append(cmd.Environ(), "YACRON2_HTTP_ADDR="+n.API())
	output, err := cmd.CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("%s: %w\n%s", strings.Join(args, " "), err, output)
	}
	return string(output), nil
}
