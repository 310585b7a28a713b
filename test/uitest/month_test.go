package uitest

import (
	"compress/gzip"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// nights is the number of seeded nights. The last one began yesterday.
const nights = 28

// nightlyJobs are the jobs of the seeded month. Each first starts some time after 18:00, and ends before midnight.
var nightlyJobs = []struct {
	name        string
	after, took time.Duration
	hosts       int
	perNight    int // 20 minutes apart
	failsEvery  int // nights, beginning with the last; 0: never
}{
	{"backup-database", 4 * time.Hour, 48 * time.Minute, 1, 1, 9},
	{"backup-files", 2 * time.Hour, 22 * time.Minute, 1, 1, 0},
	{"reindex-search", 3 * time.Hour, 13 * time.Minute, 1, 1, 0},
	{"invoices", 30 * time.Minute, 4 * time.Minute, 1, 3, 0},
	{"import-orders", 15 * time.Minute, 70 * time.Second, 1, 17, 5},
	{"rotate-logs", time.Hour, 20 * time.Second, 30, 1, 0},
}

// nightlyRuns returns the runs of one night. Night 0 is the last.
func nightlyRuns(night int, now time.Time) (records []history.Record) {
	evening := time.Date(now.Year(), now.Month(), now.Day()-1-night, 18, 0, 0, 0, time.Local)
	for _, job := range nightlyJobs {
		for i := range job.hosts * job.perNight {
			at := evening.Add(job.after + time.Duration(i/job.hosts)*20*time.Minute)
			percent := time.Duration(100 - night + (night*7+i*3)%11)
			run := &history.Run{
				ID: fmt.Sprintf("%s-%d-%d", job.name, night, i), Job: job.name, Node: "yacron-a", Trigger: "schedule", Attempt: 1,
				Firing: at, StartedAt: at, FinishedAt: at.Add(job.took * percent / 100), Outcome: history.Success, ExitCode: new(0),
			}
			if job.hosts > 1 {
				run.Node = fmt.Sprint("web", i+1)
			}
			if i == 0 && job.failsEvery > 0 && night%job.failsEvery == 0 {
				run.Outcome = history.Failure
				run.ExitCode = new(2)
				run.FailReason, run.Failure.Rule = "failsWhen=nonzeroReturn and retcode=2", history.FailsNonzeroReturn
			}
			records = append(records, history.Record{Run: run})
		}
	}
	return records
}

// seedMonth restores the runs of nightlyJobs into the archive of a node.
func seedMonth(t *testing.T, n *testcluster.Node) {
	t.Helper()
	now := time.Now()
	var records []history.Record
	for night := range nights {
		records = append(records, nightlyRuns(night, now)...)
	}
	restore(t, n, records, now.AddDate(0, 0, -nights))
}

// restore adds records to the archive of a node, as a snapshot that is complete since began.
func restore(t testing.TB, n *testcluster.Node, records []history.Record, began time.Time) {
	t.Helper()
	file, err := os.Create(filepath.Join(t.TempDir(), "snapshot"))
	testutil.Must(t, err)
	defer file.Close()
	zip := gzip.NewWriter(file)
	lines := json.NewEncoder(zip)
	lines.Encode(map[string]int{"yacron2_snapshot": 1})
	for _, r := range records {
		lines.Encode(r)
	}
	lines.Encode(map[string]any{"end": map[string]any{"records": len(records), "at": time.Now(), "began": began}})
	testutil.Must(t, zip.Close())
	command(t, n, "snapshot", "restore", file.Name())
}
