package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestSignalsToABackfill(t *testing.T) {
	t.Parallel()
	for signal, want := range map[syscall.Signal]struct {
		code int
		days string
	}{
		syscall.SIGINT: {130, "01"}, syscall.SIGTERM: {130, "01"}, syscall.SIGHUP: {-1, "01 02 03"},
	} {
		t.Run(signal.String(), func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			job := testcluster.Job{
				Name: "j", Schedule: "0 0 * 1 * 2020", Command: "cd " + dir + "; echo ${YACRON2_DATE##*-} >>days; until test -e go; do sleep 0.02; done",
			}
			n := testcluster.New(t, testcluster.Options{
				Names: []string{"a"}, Durable: true, Jobs: func(testcluster.Journal) []testcluster.Job { return []testcluster.Job{job} },
			}).Nodes[0]
			n.Start()
			n.AwaitAPI()
			days := func() string {
				data, _ := os.ReadFile(filepath.Join(dir, "days")) // It is absent before the first run.
				return strings.Join(strings.Fields(string(data)), " ")
			}

			cmd := exec.CommandContext(t.Context(), "env", "--default-signal", // The tests may run under nohup.
				testcluster.Binary(t), "run", "j", "-from", "2020-01-01", "-to", "2020-01-03", "-address", n.API())
			require.NoError(t, cmd.Start())
			testutil.Await(t, "the first run", func() bool { return days() != "" })
			require.NoError(t, cmd.Process.Signal(signal))
			_ = cmd.Wait() // The exit code is checked.
			assert.Equal(t, want.code, cmd.ProcessState.ExitCode(), "exit code")

			require.NoError(t, os.WriteFile(filepath.Join(dir, "go"), nil, 0o600))
			n.MustCommand("repair", "-follow")
			assert.Equal(t, want.days, days(), "days that have run")
		})
	}
}
