//go:build linux

package run

import (
	"os"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// startJobs is how many jobs are due at one instant.
const startJobs = 1000

// BenchmarkStart1000 starts 1,000 shell jobs and waits for all of them. It reports how long
// after the instant the jobs were started, and the processor time of everything.
//
// "runs" starts from a few goroutines, as the dispatcher does; "in-turn" from one. "bare" is a fork/exec
// loop with a new session for each process, as runs have. That is costly on a busy machine, because the
// kernel creates a scheduling group for each session. "without-session" omits it.
func BenchmarkStart1000(b *testing.B) {
	b.Run("runs", func(b *testing.B) { benchmarkStart(b, 4) })
	b.Run("in-turn", func(b *testing.B) { benchmarkStart(b, 1) })
	b.Run("bare", func(b *testing.B) { benchmarkBareLoop(b, &syscall.SysProcAttr{Setsid: true}) })
	b.Run("without-session", func(b *testing.B) { benchmarkBareLoop(b, &syscall.SysProcAttr{}) })
}

// BenchmarkStartBesideRunning is "runs" of BenchmarkStart1000 while other jobs are running. The descriptor table has a
// pidfd and up to two pipes for each running job, and a new process copies that table, so starts slow down.
func BenchmarkStartBesideRunning(b *testing.B) {
	for _, n := range []int{0, 1000, 4000} {
		b.Run(strconv.Itoa(n), func(b *testing.B) {
			keepRunning(b, n)
			benchmarkStart(b, 4)
		})
	}
}

// BenchmarkCancel500 cancels 500 runs with a nested session at once, and waits for their end. The name of each case is
// the number of unrelated sessions on the machine, which are the most costly processes to search.
func BenchmarkCancel500(b *testing.B) {
	for _, n := range []int{0, 4000} {
		b.Run(strconv.Itoa(n), func(b *testing.B) {
			startSleepers := func(n int) *Process {
				p := Start(shell("for i in $(seq " + strconv.Itoa(n) + "); do setsid sleep 600 & done; echo ready; wait"))
				testutil.Await(b, "the sessions", func() bool { return p.Log().Lines() > 0 })
				return p
			}
			unrelated := startSleepers(n)
			defer unrelated.Result()
			defer unrelated.Kill()
			for b.Loop() {
				b.StopTimer()
				runs := make([]*Process, 500)
				for i := range runs {
					runs[i] = startSleepers(1)
				}
				b.StartTimer()
				var wg sync.WaitGroup
				for _, p := range runs {
					wg.Go(func() {
						p.Cancel()
						assert.True(b, p.Result().AllEnded, "the agent should have seen all processes end")
					})
				}
				wg.Wait()
			}
		})
	}
}

func benchmarkStart(b *testing.B, starters int) {
	_, stdout := newOutputPipe(b)
	spec := Spec{
		JobName:       "bench",
		Argv:          []string{"/bin/sh", "-c", "true"},
		Env:           os.Environ(),
		CaptureStderr: true, // the default of a job
		SaveLimit:     4096,
		MaxLineLength: 16 << 20,
		KillTimeout:   30 * time.Second,
		Stdout:        stdout, // as in a container
	}
	processes := make([]*Process, startJobs)
	benchmarkStarts(b, starters, func(i int) error {
		processes[i] = Start(spec)
		return nil
	}, func(i int) int {
		return processes[i].Result().ExitCode
	})
}

func benchmarkBareLoop(b *testing.B, sys *syscall.SysProcAttr) {
	env := os.Environ()
	null, err := os.OpenFile(os.DevNull, os.O_RDWR, 0)
	if err != nil {
		b.Fatal(err)
	}
	defer null.Close()
	attr := &syscall.ProcAttr{Env: env, Files: []uintptr{null.Fd(), null.Fd(), null.Fd()}, Sys: sys}
	pids := make([]int, startJobs)
	benchmarkStarts(b, 1, func(i int) (err error) {
		pids[i], err = syscall.ForkExec("/bin/sh", []string{"/bin/sh", "-c", "true"}, attr)
		return err
	}, func(i int) int {
		var status syscall.WaitStatus
		if _, err := syscall.Wait4(pids[i], &status, 0, nil); err != nil {
			b.Error(err)
		}
		return status.ExitStatus()
	})
}

func benchmarkStarts(b *testing.B, starters int, start func(int) error, wait func(int) int) {
	delays := make([]time.Duration, 0, startJobs)
	own, children := cpuTime(b, syscall.RUSAGE_SELF), cpuTime(b, syscall.RUSAGE_CHILDREN)
	for b.Loop() {
		due := time.Now()
		var mu sync.Mutex
		next := 0
		take := func() int {
			mu.Lock()
			defer mu.Unlock()
			next++
			return next - 1
		}
		var wg sync.WaitGroup
		for range starters {
			wg.Go(func() {
				for i := take(); i < startJobs; i = take() {
					if err := start(i); err != nil {
						b.Error(err)
					}
					delay := time.Since(due)
					mu.Lock()
					delays = append(delays, delay)
					mu.Unlock()
				}
			})
		}
		wg.Wait()
		for i := range startJobs {
			if code := wait(i); code != 0 {
				b.Fatalf("exit code %d", code)
			}
		}
	}
	own, children = cpuTime(b, syscall.RUSAGE_SELF)-own, cpuTime(b, syscall.RUSAGE_CHILDREN)-children
	b.ReportMetric((own+children).Seconds()/float64(b.N), "cpu-s/op")
	b.ReportMetric(own.Seconds()/float64(b.N), "own-cpu-s/op")
	slices.Sort(delays)
	ms := func(d time.Duration) float64 { return d.Seconds() * 1e3 }
	b.ReportMetric(ms(delays[len(delays)/2]), "p50-ms")
	b.ReportMetric(ms(delays[len(delays)*99/100]), "p99-ms")
	b.ReportMetric(ms(delays[len(delays)-1]), "max-ms")
}

// cpuTime returns what this process or its children have used.
func cpuTime(b *testing.B, who int) time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(who, &usage); err != nil {
		b.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
