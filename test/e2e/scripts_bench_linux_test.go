package e2e

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// usualScripts is the number of jobs with scripts for which the commands have goals.
const usualScripts = 1000

// BenchmarkScripts reports how long a person waits for a single agent whose jobs each have a script and ten files. The jobs
// are either in its own configuration, or applied.
func BenchmarkScripts(b *testing.B) {
	for _, jobs := range []int{usualScripts, 10 * usualScripts} {
		var goal time.Duration
		if jobs == usualScripts {
			goal = patienceOfAPerson
		}
		b.Run(fmt.Sprintf("jobs=%d/own", jobs), func(b *testing.B) { measureOwnScripts(b, jobs, goal) })
		b.Run(fmt.Sprintf("jobs=%d/applied", jobs), func(b *testing.B) {
			dir := b.TempDir()
			testcluster.WriteScriptJobs(b, dir, jobs)
			measureDeployment(b, testcluster.Options{Names: []string{"a"}}, dir, goal)
		})
	}
}

func measureOwnScripts(b *testing.B, jobs int, goal time.Duration) {
	a := newAlone(b, testcluster.Options{Durable: true, Admin: true, OmitLogs: true})
	testcluster.WriteScriptJobs(b, a.ConfigDir(), jobs)
	measureWithAgent(b, "validate", a.Node, goal, func() { a.MustCommand("validate", a.ConfigDir()) })
	a.begin()
	defer a.StopWithoutCopies()
	measureStartup(b, a.Node)

	edited := b.TempDir()
	testcluster.WriteScriptJobs(b, edited, jobs)
	editScript(b, edited)
	measureWithAgent(b, "plan", a.Node, goal, func() { a.MustCommand("plan", edited) })
	measureWithAgent(b, "reload", a.Node, goal, func() { a.MustCommand("reload") })
	measureWithAgent(b, "reload-of-one-script", a.Node, goal, func() {
		editScript(b, a.ConfigDir())
		a.MustCommand("reload")
	})
	measureWithAgent(b, "run", a.Node, goal, func() { a.MustCommand("run", "-wait", "job-0") })
	measureWithAgent(b, "job-list", a.Node, goal, func() { a.MustCommand("job", "list") })
	measureWithAgent(b, "job-show", a.Node, goal, func() { a.MustCommand("job", "show", "job-0") })
	measureWithAgent(b, "status", a.Node, goal, func() { a.MustCommand("status") })
	measureWithAgent(b, "api-definitions", a.Node, goal, func() {
		_, err := a.Client.Definitions(b.Context())
		require.NoError(b, err)
	})
	measureWithAgent(b, "api-file", a.Node, goal, func() {
		_, err := a.Client.JobFileContent(b.Context(), "job-0", "bin/0.sh")
		require.NoError(b, err)
	})
}

// BenchmarkDeployment applies one job to three nodes. The job has 160 files that cannot be compressed. They have nearly
// 16 MiB, which is the limit, or a tenth of that size. Ten times the limit must be refused quickly.
func BenchmarkDeployment(b *testing.B) {
	write := func(b *testing.B, fileSize int) (dir string) {
		dir = b.TempDir()
		testcluster.WriteScriptJobs(b, dir, 1)
		content, random := make([]byte, fileSize), rand.NewChaCha8([32]byte{})
		for i := range 160 {
			_, _ = random.Read(content) // It does not fail.
			require.NoError(b, os.WriteFile(filepath.Join(dir, fmt.Sprintf("lib/0/data-%d.sql", i)), content, 0o600))
		}
		return dir
	}
	const fileSize = 102 << 10
	b.Run("MiB=1.6", func(b *testing.B) {
		measureDeployment(b, testcluster.Options{}, write(b, fileSize/10), patienceOfAPerson)
	})
	b.Run("MiB=16", func(b *testing.B) { measureDeployment(b, testcluster.Options{}, write(b, fileSize), patienceOfAPerson) })
	b.Run("MiB=160/refusal", func(b *testing.B) {
		dir := write(b, 10*fileSize)
		measureAction(b, patienceOfAPerson, func() {
			_, stderr, _ := testcluster.Command(b, "validate", dir)
			require.Contains(b, stderr, "exceed the limit")
		})
	})
}

// measureDeployment applies a directory from WriteScriptJobs, and then further versions in which one script has changed.
func measureDeployment(b *testing.B, o testcluster.Options, dir string, goal time.Duration) {
	o.Admin, o.OmitLogs = true, true
	c := startApplyCluster(b, o)
	for _, n := range c.Nodes {
		defer n.StopWithoutCopies()
	}
	n := c.Nodes[0]
	apply := func() { n.MustCommand("apply", "-auto-approve", "-key", c.key, dir) }

	began := time.Now()
	apply()
	took := time.Since(began)
	b.Run("first-apply", func(b *testing.B) { testcluster.Report(b, []time.Duration{took}, goal) })
	measureStartup(b, n)

	editScript(b, dir)
	measureWithAgent(b, "plan", n, goal, func() { n.MustCommand("plan", dir) })
	measureWithAgent(b, "apply-of-one-script", n, goal, func() {
		editScript(b, dir)
		apply()
	})
	measureWithAgent(b, "reload", n, goal, func() { n.MustCommand("reload") })
	measureWithAgent(b, "run", n, goal, func() { n.MustCommand("run", "-wait", "job-0") })
	measureWithAgent(b, "history", n, goal, func() { n.MustCommand("apply", "-history") })
	measureWithAgent(b, "api-bundle", n, goal, func() {
		_, err := n.Client.Bundle(b.Context(), 1)
		require.NoError(b, err)
	})
}

// editScript gives the script of job-0 a new content.
func editScript(b *testing.B, dir string) {
	require.NoError(b, os.WriteFile(filepath.Join(dir, "bin/0.sh"), fmt.Append(nil, "#!/bin/sh\n# ", rand.Int()), 0o600))
}

// measureWithAgent reports the time of an action, and the CPU time that the commands and a running agent use for it.
func measureWithAgent(b *testing.B, name string, n *testcluster.Node, goal time.Duration, action func()) {
	cpu := func() time.Duration {
		if !n.Running() {
			return cpuWithChildren(b, os.Getpid())
		}
		return cpuWithChildren(b, os.Getpid()) + n.CPU()
	}
	b.Run(name, func(b *testing.B) {
		before := cpu()
		measureAction(b, goal, action)
		b.ReportMetric(milliseconds(cpu()-before)/float64(b.N), "cpu-ms")
	})
}

// measureStartup waits until an agent has made the copies of its files, and reports the CPU time since its start.
func measureStartup(b *testing.B, n *testcluster.Node) {
	n.AwaitIdle()
	b.Run("start-and-copies", func(b *testing.B) {
		b.ReportMetric(milliseconds(n.CPU()), "cpu-ms")
		b.ReportMetric(0, "ns/op")
	})
}
