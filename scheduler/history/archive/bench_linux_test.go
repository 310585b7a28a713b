package archive

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
)

// The million records are those of 10,000 jobs on three nodes, each due every minute.
const benchJobs, benchMinutes = 10_000, 100

func benchRun(n int) history.Record {
	r := ran(fmt.Sprint("job-", n%benchJobs), n/benchJobs, history.Success)
	shift := time.Duration(n%benchJobs) * time.Minute / benchJobs
	run := r.Run
	run.StartedAt, run.FinishedAt, run.Node = run.StartedAt.Add(shift), run.FinishedAt.Add(shift), fmt.Sprint("node-", n%3)
	run.ID = fmt.Sprintf("%012x%s", run.StartedAt.UnixMilli(), run.ID[12:])
	if n%97 == 0 {
		run.Outcome, run.FailReason = history.Failure, "failsWhen=nonzeroReturn and retcode=1"
	}
	if n == 5 {
		run.Trigger = "manual"
	}
	return r
}

func cpuTime() time.Duration {
	var u syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u)
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// residentMB returns the RSS after a garbage collection.
func residentMB() float64 {
	debug.FreeOSMemory()
	var pages float64
	must(fmt.Sscan(strings.Fields(string(must(os.ReadFile("/proc/self/statm"))))[1], &pages))
	return pages * float64(os.Getpagesize()) / 1e6
}

func BenchmarkMillion(b *testing.B) {
	full := open(b, Config{})
	for n := range benchJobs * benchMinutes {
		full.Keep(benchRun(n))
		if n%(10*chunk) == 0 {
			fill(b, full)
		}
	}
	fill(b, full)
	for _, c := range []struct {
		name string
		Query
	}{
		{"all", Query{}},
		{"one-job", Query{Job: "job-77"}},
		{"pattern-of-10000", Query{Job: "job-*"}},
		{"pattern-of-100", Query{Job: "*77"}},
		{"pattern-of-1000-old-failures", Query{Job: "*7", Status: []string{"failure"}, To: minute(50)}},
		{"one-in-a-million", Query{Trigger: []string{"manual"}}},
		{"node-and-period", Query{Node: "node-1", From: minute(10), To: minute(20)}},
	} {
		b.Run("first-page/"+c.name, func(b *testing.B) {
			began := cpuTime()
			for b.Loop() {
				full.file.release()
				records, _, err := full.Page(c.Query, "", 100)
				must(full.Coverage())
				if err != nil {
					b.Fatal(err)
				}
				if len(records) == 0 {
					b.Fatal("got an empty page, want records")
				}
			}
			b.ReportMetric((cpuTime()-began).Seconds()*1000/float64(b.N), "cpu-ms")
			b.ReportMetric(50, "goal:cpu-ms")
		})
	}
	check(b, full.Close())
	for name, dir := range map[string]string{"agent": full.cfg.Dir, "bare": b.TempDir()} { // bare is an empty archive
		b.Run("open/"+name, func(b *testing.B) {
			cfg := Config{Dir: dir, Recent: history.NewMemory(), Now: full.cfg.Now}
			for b.Loop() {
				check(b, Open(cfg).Close())
			}
			a := open(b, cfg)
			must(a.Summary(Query{From: epoch}, time.Hour, 10)) // reads a whole index
			a.file.release()
			b.ReportMetric(residentMB(), "idle-rss-MB")
			b.ReportMetric(float64(fileSize(a))/1e6, "file-MB")
		})
	}
	next := benchJobs * benchMinutes
	for name, dir := range map[string]string{"with-archive": full.cfg.Dir, "history-alone": ""} {
		b.Run("10000-a-minute/"+name, func(b *testing.B) {
			file := history.DefaultFileConfig(filepath.Join(b.TempDir(), "history.db"))
			file.Now = full.cfg.Now
			recent := must(history.OpenFile(file))
			defer recent.Close()
			a := Open(Config{Dir: dir, Recent: recent, Now: file.Now})
			defer a.Close()
			a.SetLimits(Limits{MaxAge: year, MaxSize: 1 << 30})
			if dir != "" {
				check(b, a.pruner.check()) // the hourly pruning
			}
			a.Start()
			began := cpuTime()
			for b.Loop() {
				for tick, end := time.Tick(time.Second), next+1667; next < end; <-tick { // jobs are due at whole seconds
					for range 167 {
						r := *benchRun(next).Run
						started := r
						started.Outcome, next = "", next+1
						check(b, cmp.Or(recent.AddStarted(started), recent.AddRun(r)))
					}
				}
				must(a.Coverage()) // writes the records of these ten seconds, if the background has not yet
			}
			b.ReportMetric(100*(cpuTime()-began).Seconds()/b.Elapsed().Seconds(), "cpu-%")
			b.ReportMetric(2, "goal:cpu-%")
		})
	}
}

// One operation is 20 seconds of a cluster of three: the records arrive, and both peers list them.
func BenchmarkOffers(b *testing.B) {
	a, next := open(b, Config{}), 0
	var at [2]cursor
	var listing time.Duration
	began := cpuTime()
	for b.Loop() {
		for range benchJobs / 3 {
			a.Keep(benchRun(next))
			next++
		}
		fill(b, a)
		listing -= cpuTime()
		for peer := range at {
			for r := (Reply{More: true}); r.More; at[peer] = r.Cursor {
				r = must(a.Answer(Request{Cursor: at[peer]}))
			}
		}
		listing += cpuTime()
	}
	b.ReportMetric(listing.Seconds()*1000/float64(b.N), "listing-cpu-ms")
	b.ReportMetric((cpuTime()-began).Seconds()*1000/float64(b.N), "cpu-ms")
}
