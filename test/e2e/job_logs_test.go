package e2e

import (
	"bufio"
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testcluster"
)

func TestJobLogsOfOtherNodes(t *testing.T) {
	t.Parallel()
	gate := filepath.Join(t.TempDir(), "go")
	c := testcluster.New(t, testcluster.Options{Durable: true, Jobs: func(testcluster.Journal) []testcluster.Job {
		return []testcluster.Job{{
			Name: "work", Schedule: manualOnly, Policy: "EveryNode", More: "captureStdout: true",
			Command: "echo first; until [ -e " + gate + " ]; do sleep 0.05; done; seq 5000; exit 1",
		}}
	}})
	c.Start()
	c.AwaitAgreement("yacron-a")
	runner, asked := c.Nodes[0], c.Nodes[1]
	mustPrint(t, asked, "no failed run of work", "job", "logs", "work", "-failed")
	mustPrint(t, asked, `no job "wirk"`, "job", "logs", "wirk", "-failed")
	mustPrint(t, asked, `work has no run "1"`, "job", "logs", "work", "-run", "1")
	mustPrint(t, runner, "work", "job", "run", "work")
	testcluster.Eventually(t, "the record of the start", func() error {
		job, _ := asked.Client.AllNodes().Job(t.Context(), "work")
		return testcluster.Expect("running", job.Running, true)
	})

	ctx, cancel := context.WithTimeout(t.Context(), 2*testcluster.Patience)
	defer cancel()
	cmd := exec.CommandContext(ctx, testcluster.Binary(t), "job", "logs", "work", "-f", "-address", asked.API())
	out, _ := cmd.StdoutPipe()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	var followed strings.Builder
	for lines := bufio.NewScanner(out); lines.Scan(); {
		if fmt.Fprintln(&followed, lines.Text()); lines.Text() == "first" {
			write(t, gate, "", 0o600)
		}
	}
	require.NoError(t, cmd.Wait(), "following the output")
	require.Equal(t, 5001, strings.Count(followed.String(), "\n"), "followed lines")
	require.True(t, strings.HasSuffix(followed.String(), "\n5000\n"), "the last followed line should be 5000")
	testcluster.Eventually(t, "the output of the failure", func() error {
		out, hint, code := asked.Command("job", "logs", "work", "-failed")
		return testcluster.Expect(hint, code == 0 && out == followed.String() && strings.Contains(hint, "failed on node yacron-a"), true)
	})
	runner.Stop()
	tail, hint, code := asked.Command("job", "logs", "work", "-failed")
	assert.Equal(t, 1, code, "exit code of job logs without the node: %s", hint)
	assert.Regexp(t, `^4901\n`, tail, "output of job logs without the node")
	assert.Contains(t, hint, "the output is incomplete", "standard error of job logs without the node")
}
