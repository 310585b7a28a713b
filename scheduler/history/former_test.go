package history

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
)

// released holds the history file of an agent of commit 18c2ff9 that was killed during a run, and the
// records that this version read from it.
const released = "testdata/18c2ff9"

// dumpRecords lists what a DB has of the jobs in the released file.
func dumpRecords(s *DB) (text string) {
	for _, job := range []string{"backup", "cleanup", "export", "report"} {
		for _, r := range s.Runs(job) {
			output, err := s.Output(job, r.ID)
			lines := make([]string, len(output))
			for i, line := range output {
				lines[i] = "{" + line.Stream + " " + line.Text + "}"
			}
			text += fmt.Sprintln(job, "ran", r.ID, r.Firing, r.Outcome, r.StartedAt, r.FinishedAt, r.FailReason, lines, err)
		}
		for _, x := range s.Missed(job, 50) {
			text += fmt.Sprintln(job, "missed", x.Firing, x.At, x.Code, x.Reason)
		}
		if p, ok := s.Pause(job); ok {
			text += fmt.Sprintln(job, "paused", p.Since, p.Until, p.Note)
		}
	}
	return text
}

// TestReleasedFile opens the history of the released version, and shares it with another node.
func TestReleasedFile(t *testing.T) {
	data, err := os.ReadFile(filepath.Join(released, "history.db"))
	must(t, err)
	want, err := os.ReadFile(filepath.Join(released, "history.txt"))
	must(t, err)
	path := filepath.Join(t.TempDir(), "history.db")
	must(t, os.WriteFile(path, data, 0o600))
	for range 2 {
		f := openNode(t, path, "node-1")
		if got := dumpRecords(f); got != string(want) {
			t.Fatalf("this version reads\n%s\ninstead of\n%s", got, want)
		}
		other := NewMemory()
		other.limits.Age = 0 // the file has fixed dates
		catchUp(t, other, f)
		jobs := []string{"backup", "cleanup", "export", "report"}
		if got, want := sharedView(other, jobs), sharedView(f, jobs); got != want {
			t.Fatalf("another node learns %s\ninstead of %s", got, want)
		}
		must(t, f.Close())
	}
}

// The files are from version 0.5.0, which was killed before it had committed a run of its own and one of another node.
func TestLogsOfVersion05AreRecovered(t *testing.T) {
	dir := t.TempDir()
	must(t, os.CopyFS(dir, os.DirFS("testdata/8c36d9a4")))
	for range 2 {
		h := openPath(t, filepath.Join(dir, "history.db"))
		assert.Len(t, h.Runs("own"), 1, "own runs")
		assert.Len(t, h.ClusterRuns("j", 9), 1, "copied runs")
		assert.Equal(t, "x", string(h.LocalKV.Get("grant")), "stored value")
		must(t, h.Close())
	}
}
