package e2e

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// dueJobs is how many jobs are due at one instant.
const dueJobs = 1000

// 1,000 shell jobs are due at one instant. This measures their start delays in ms, the time until all have
// ended and the total CPU time, for a real agent, the leader of three nodes, and a bare fork/exec loop.
func BenchmarkJobsDueAtOnce(b *testing.B) {
	jobs := make([]testcluster.Job, dueJobs)
	for i := range jobs {
		jobs[i] = testcluster.Job{Name: fmt.Sprintf("job-%04d", i), Schedule: "*/10 * * * * * *", Command: "true"}
	}
	measure := func(b *testing.B, a *testcluster.Node) {
		var delays []time.Duration
		var total, cpu time.Duration
		for b.Loop() {
			// Choose a due time that is far enough away to measure only its runs.
			at := time.Now().Add(2 * time.Second).Truncate(10 * time.Second).Add(10 * time.Second)
			testcluster.SleepUntil(at.Add(-500 * time.Millisecond))
			before := cpuWithChildren(b, a.PID())
			testcluster.SleepUntil(at.Add(2 * time.Second))
			cpu += cpuWithChildren(b, a.PID()) - before
			testcluster.Eventually(b, "the end of all runs", func() error {
				list, err := a.Client.Jobs(b.Context())
				if err != nil {
					return err
				}
				delays = delays[:len(delays)/dueJobs*dueJobs]
				last := at
				for _, j := range list {
					if j.LastRun == nil || !j.LastRun.Firing.Equal(at) {
						return errors.New(j.Name + " has not run")
					}
					delays = append(delays, j.LastRun.StartedAt.Sub(at))
					if end := j.LastRun.FinishedAt.Time; end.After(last) {
						last = end
					}
				}
				total += last.Sub(at)
				return nil
			})
		}
		reportStarts(b, delays, total, cpu)
	}
	b.Run("agent", func(b *testing.B) { measure(b, startAlone(b, jobs...).Node) })
	b.Run("three nodes", func(b *testing.B) {
		c := testcluster.New(b, testcluster.Options{Durable: true, Jobs: func(testcluster.Journal) []testcluster.Job { return jobs }})
		c.Start()
		c.AwaitAgreement("yacron-a")
		measure(b, c.Nodes[0])
	})
	b.Run("bare", func(b *testing.B) {
		var delays []time.Duration
		var total, cpu time.Duration
		null, err := os.OpenFile(os.DevNull, os.O_RDWR, 0)
		if err != nil {
			b.Fatal(err)
		}
		defer func() { _ = null.Close() }()
		attr := &syscall.ProcAttr{Env: os.Environ(), Files: []uintptr{null.Fd(), null.Fd(), null.Fd()}}
		for b.Loop() {
			before := cpuWithChildren(b, os.Getpid())
			at := time.Now()
			pids := make([]int, dueJobs)
			for i := range pids {
				delays = append(delays, time.Since(at))
				if pids[i], err = syscall.ForkExec("/bin/sh", []string{"/bin/sh", "-c", "true"}, attr); err != nil {
					b.Fatal(err)
				}
			}
			for _, pid := range pids {
				if _, err := syscall.Wait4(pid, nil, 0, nil); err != nil {
					b.Fatal(err)
				}
			}
			total += time.Since(at)
			cpu += cpuWithChildren(b, os.Getpid()) - before
		}
		reportStarts(b, delays, total, cpu)
	})
}

func reportStarts(b *testing.B, delays []time.Duration, total, cpu time.Duration) {
	slices.Sort(delays)
	ms := func(d time.Duration) float64 { return d.Seconds() * 1000 }
	b.ReportMetric(ms(delays[0]), "min-ms")
	b.ReportMetric(ms(delays[len(delays)/2]), "p50-ms")
	b.ReportMetric(ms(delays[len(delays)*99/100]), "p99-ms")
	b.ReportMetric(ms(delays[len(delays)-1]), "max-ms")
	b.ReportMetric(ms(total)/float64(b.N), "all-ended-ms")
	b.ReportMetric(cpu.Seconds()/float64(b.N), "cpu-s/op")
	b.ReportMetric(0, "ns/op")
}

// cpuWithChildren returns the CPU time of a process and its reaped children, with a resolution of 10
// ms.
func cpuWithChildren(tb testing.TB, pid int) time.Duration {
	tb.Helper()
	fields := testutil.ProcStat(pid)
	if fields == nil {
		tb.Fatalf("no process %d", pid)
	}
	var ticks, sum int
	for _, field := range fields[11:15] { // utime, stime and those of the children
		if _, err := fmt.Sscan(field, &ticks); err != nil {
			tb.Fatal(err)
		}
		sum += ticks
	}
	return time.Duration(sum) * 10 * time.Millisecond
}
