package e2e

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// BenchmarkKeptOutput measures a job that prints 200 MB with the default settings, in lines of 100 bytes. The agent masks,
// stores and forwards the output. The limit is a plain pipe, and the goal is three times that limit. With varied lines,
// compression takes most of the time.
func BenchmarkKeptOutput(b *testing.B) {
	b.Run("equal lines", func(b *testing.B) { measureKeptOutput(b, logLines(1)) })
	// The sample is larger than a block of stored output, so its repetition does not help the compression.
	b.Run("varied lines", func(b *testing.B) { measureKeptOutput(b, logLines(1000)) })
}

func measureKeptOutput(b *testing.B, sample string) {
	file := filepath.Join(b.TempDir(), "sample")
	require.NoError(b, os.WriteFile(file, []byte(sample), 0o600))
	command := fmt.Sprintf(`yes "$(cat %s)" | head -c 200000000`, file)

	// measure returns the median time of an action. The CPU time is that of a process and its children.
	measure := func(b *testing.B, pid int, goal time.Duration, action func()) time.Duration {
		before := cpuWithChildren(b, pid)
		median := measureAction(b, goal, action)
		b.ReportMetric(milliseconds(cpuWithChildren(b, pid)-before)/float64(b.N), "cpu-ms")
		return median
	}
	var limit time.Duration
	b.Run("bare", func(b *testing.B) {
		limit = measure(b, os.Getpid(), 0, func() { require.NoError(b, exec.Command("sh", "-c", command+" | cat").Run()) })
	})
	b.Run("agent", func(b *testing.B) {
		job := testcluster.Job{Name: "print", Schedule: manualOnly, Command: command}
		a := newAlone(b, testcluster.Options{Durable: true}, job)
		a.Prepare = func(cmd *exec.Cmd) { cmd.Stdout = nil } // the null device, as for the pipe
		a.begin()
		measure(b, a.PID(), 3*limit, func() { a.runUnwatched(job.Name) })
	})
}

// runUnwatched starts a job and returns as soon as it has succeeded. Unlike run -wait, it does not read the output.
func (a *alone) runUnwatched(job string) {
	start, err := a.Client.StartRun(a.t.Context(), job)
	require.NoError(a.t, err)
	ended := errors.New("the run has ended")
	filter := api.EventFilter{Job: job, Kinds: []string{api.EventRunFinished}, Last: 1}
	err = a.Client.Events(a.t.Context(), filter, func(e api.Event) error {
		if e.RunID != start.RunID {
			return nil
		}
		require.Equal(a.t, api.OutcomeSuccess, e.Run.Outcome, "outcome")
		return ended
	})
	require.ErrorIs(a.t, err, ended)
}

// logLines returns lines of 100 bytes that resemble the log of a web server.
func logLines(count int) string {
	random := rand.New(rand.NewPCG(1, 1))
	var lines strings.Builder
	for i := range count {
		fmt.Fprintf(&lines, "2027-01-08T14:%02d:%02d.%03dZ INFO request=%016x GET /orders/%07d status=200 took=%06dus\n",
			i/60%60, i%60, random.IntN(1000), random.Uint64(), random.IntN(1e7), random.IntN(20_000))
	}
	return lines.String()
}
