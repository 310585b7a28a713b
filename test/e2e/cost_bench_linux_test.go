package e2e

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io"
	"iter"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// These benchmarks count the CPU time and the bytes of agents, which depend little on the machine's other work.

// recentVersions returns a cluster of the previous release, and one of this version. They are not started.
func recentVersions(b *testing.B, o testcluster.Options) (versions []*version) {
	add := func(name, binary string) {
		o.Binary = binary
		versions = append(versions, &version{testcluster.New(b, o), name, make(map[string][]float64)})
	}
	add(testcluster.PreviousVersion, testcluster.PreviousBinary(b))
	add("current", testcluster.Binary(b))
	return versions
}

// addCPU adds a sample of the CPU time that the first node takes for a request.
func (v *version) addCPU(unit string, requests int, request func(*testcluster.Node)) {
	n := v.Nodes[0]
	before := n.CPU()
	for range requests {
		request(n)
	}
	v.add(unit, milliseconds(n.CPU()-before)/float64(requests))
}

// BenchmarkDiskWrites reports what the median of eight nodes writes in a day, with about 25 runs a minute in all.
// Each Leader run takes two syncs of two pages of states.db on each voter.
func BenchmarkDiskWrites(b *testing.B) {
	b.Run("EveryNode", func(b *testing.B) { measureDiskWrites(b, "EveryNode", 3) })
	b.Run("Leader", func(b *testing.B) { measureDiskWrites(b, "Leader", 25) })
}

func measureDiskWrites(b *testing.B, policy string, jobCount int) {
	const window = 5 * time.Minute // has one write of the archive
	jobs := manyJobs(jobCount, testcluster.Job{Policy: policy, Command: "sleep 0.5"})
	for i := range jobs {
		jobs[i].Schedule = fmt.Sprintf("%d * * * * * *", i*60/jobCount) // Jobs that are due at once would share their writes.
	}
	versions := recentVersions(b, testcluster.Options{
		Names: strings.Fields("a b c d e f g h"), Durable: true, Distribution: "spread",
		Jobs: func(testcluster.Journal) []testcluster.Job { return jobs },
	})
	for _, v := range versions {
		v.Start()
		v.AwaitAgreement("") // Under spread there is no leader.
	}
	<-time.After(time.Minute) // The first run of a job costs more.
	for b.Loop() {
		before := make(map[*testcluster.Node]int64)
		for _, v := range versions {
			for _, n := range v.Nodes {
				before[n] = n.DiskWrites()
			}
		}
		<-time.After(window)
		for _, v := range versions {
			for _, n := range v.Nodes {
				v.add("GB/day", float64(n.DiskWrites()-before[n])/1e9*24/window.Hours())
			}
		}
	}
	reportMedians(b, versions)
}

// BenchmarkClusterJobs reports the CPU time of GET /jobs?scope=cluster on three nodes, with 1,000 jobs that have run.
// Each answer judges and encodes every job.
func BenchmarkClusterJobs(b *testing.B) {
	const runsPerJob = 20
	jobs := manyJobs(1000, testcluster.Job{Schedule: fmt.Sprintf("0 %d * * *", inHalfADay()), Command: "true"})
	versions := recentVersions(b, testcluster.Options{Durable: true, Jobs: func(testcluster.Journal) []testcluster.Job { return jobs }})
	for _, v := range versions {
		seedHistory(b, v.Nodes[0], jobs, runsPerJob, history.Success)
	}
	startVersions(versions)
	<-time.After(time.Minute) // An agent that has just started does not look for missing runs.
	for b.Loop() {
		for range repetitions {
			for _, v := range versions {
				v.addCPU("cpu-ms", 10, func(n *testcluster.Node) { n.MustGet("/jobs?scope=cluster") })
			}
		}
	}
	reportMedians(b, versions)
}

// seedHistory gives a node that has not started some recent runs of each job.
func seedHistory(b *testing.B, n *testcluster.Node, jobs []testcluster.Job, runsPerJob int, outcome history.Outcome) {
	writeHistory(b, n, func(db *history.DB) {
		for run := range runsEvery(time.Minute, n.NodeName, jobs, time.Now().Add(-time.Hour), runsPerJob) {
			run.Outcome = outcome
			testutil.Must(b, db.AddRun(*run))
		}
	})
}

// writeHistory lets add fill the recent history of a node that has not started.
func writeHistory(b *testing.B, n *testcluster.Node, add func(*history.DB)) {
	testutil.Must(b, os.MkdirAll(n.DataDir, 0o700))
	file := history.DefaultFileConfig(filepath.Join(n.DataDir, "history.db"))
	file.Node = n.NodeName
	db, err := history.OpenFile(file)
	testutil.Must(b, err)
	add(db)
	testutil.Must(b, db.Close())
	// The kernel caches these large writes in large pages, and would count a whole page for each small write of the agent.
	testutil.Must(b, os.Remove(file.Path+".wal"))
}

// runsEvery yields a successful run of each job for some firings.
func runsEvery(period time.Duration, node string, jobs []testcluster.Job, from time.Time, firings int) iter.Seq[*history.Run] {
	return func(yield func(*history.Run) bool) {
		for firing := range firings {
			at := from.Truncate(time.Minute).Add(time.Duration(firing) * period).UTC()
			for i, job := range jobs {
				started := at.Add(time.Duration(i+1) * 37 * time.Microsecond)
				run := &history.Run{
					ID: fmt.Sprintf("%012x%020x", at.UnixMilli(), i), Job: job.Name, Node: node, Trigger: "schedule", Attempt: 1,
					Firing: at, StartedAt: started, FinishedAt: started.Add(1234567 * time.Microsecond), Outcome: history.Success, ExitCode: new(0),
					UserCPU: 1200 * time.Microsecond,
				}
				if !yield(run) {
					return
				}
			}
		}
	}
}

// BenchmarkAuditDay reports the CPU time of the audit of a recent and of an old day, among a million runs.
func BenchmarkAuditDay(b *testing.B) {
	const day, days = 24 * time.Hour, 87
	jobs := manyJobs(8, testcluster.Job{Schedule: "* * * * *", Command: "true"})
	versions := recentVersions(b, testcluster.Options{
		Names: []string{"a"}, Durable: true, Admin: true, Jobs: func(testcluster.Journal) []testcluster.Job { return jobs },
	})
	end := time.Now().Add(-time.Hour)

	// The previous release writes the data, which both versions can read.
	first := versions[0].Nodes[0]
	first.Start()
	first.AwaitAPI()
	_, err := first.Client.Restore(b.Context(), pastSnapshot(b, first, jobs, end.Add(-days*day), end))
	testutil.Must(b, err)
	first.Stop()
	for _, v := range versions[1:] {
		testutil.Must(b, os.MkdirAll(v.Nodes[0].DataDir, 0o700))
		testutil.Must(b, os.CopyFS(v.Nodes[0].DataDir, os.DirFS(first.DataDir)))
	}
	for _, v := range versions {
		v.Start()
		v.Nodes[0].AwaitAPI()
	}

	auditFrom := func(from time.Time) func(*testcluster.Node) {
		return func(n *testcluster.Node) {
			audit, err := n.Client.Audit(b.Context(), "", from, from.Add(day))
			testutil.Must(b, err)
			if len(audit.Jobs) != len(jobs) || audit.Jobs[0].Ran != 24*60 {
				b.Fatalf("the audit is %+v", audit)
			}
		}
	}
	for b.Loop() {
		for _, v := range versions {
			v.addCPU("recent-cpu-ms", 1, auditFrom(end.Add(-2*day)))
			v.addCPU("old-cpu-ms", 1, auditFrom(end.Add(-(days-1)*day)))
		}
	}
	reportMedians(b, versions)
}

// pastSnapshot returns a snapshot in which a node has had its present jobs for a period, and has run them each minute.
func pastSnapshot(b *testing.B, n *testcluster.Node, jobs []testcluster.Job, from, to time.Time) io.Reader {
	load := loadAnnotation(b, n)
	return snapshotWith(b, load, from, to, runsEvery(time.Minute, load.Node, jobs, from, int(to.Sub(from).Minutes())))
}

// snapshotWith returns a snapshot in which a node has had the jobs of a load annotation for a period, and has made some runs.
func snapshotWith(b *testing.B, annotation *history.Annotation, from, to time.Time, runs iter.Seq[*history.Run]) io.Reader {
	var snapshot bytes.Buffer
	zip := gzip.NewWriter(&snapshot)
	lines := json.NewEncoder(zip)
	testutil.Must(b, lines.Encode(map[string]int{"yacron2_snapshot": 1}))
	records := 0
	add := func(r history.Record) {
		testutil.Must(b, lines.Encode(r))
		records++
	}
	for _, at := range []time.Time{from, to} {
		annotation.ID = fmt.Sprint(at.Unix())
		annotation.At = at
		add(history.Record{Annotation: annotation})
	}
	for run := range runs {
		add(history.Record{Run: run})
	}
	testutil.Must(b, lines.Encode(map[string]any{"end": map[string]any{"records": records, "began": from, "at": to}}))
	testutil.Must(b, zip.Close())
	return &snapshot
}

// loadAnnotation returns the annotation in which a node names its schedules.
func loadAnnotation(b *testing.B, n *testcluster.Node) *history.Annotation {
	snapshot, err := n.Client.Snapshot(b.Context())
	testutil.Must(b, err)
	defer snapshot.Close()
	zip, err := gzip.NewReader(snapshot)
	testutil.Must(b, err)
	for lines := json.NewDecoder(zip); ; {
		var r history.Record
		testutil.Must(b, lines.Decode(&r))
		if r.Annotation != nil && r.Annotation.Kind == "load" {
			return r.Annotation
		}
	}
}
