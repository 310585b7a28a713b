//go:build unix

package scheduler

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/run"
)

// stopwatch is a Runner that notes when it was asked, then does what inner does.
type stopwatch struct {
	inner Runner
	mu    sync.Mutex
	at    []time.Time
}

func (s *stopwatch) Start(spec run.Spec) Process {
	p := s.inner.Start(spec)
	now := time.Now()
	s.mu.Lock()
	s.at = append(s.at, now)
	s.mu.Unlock()
	return p
}

// noProcess is a Runner whose processes have ended before they began.
type noProcess struct{}

type nothing struct{}

var ended = func() chan struct{} { c := make(chan struct{}); close(c); return c }()

func (noProcess) Start(run.Spec) Process { return nothing{} }
func (nothing) PID() int                 { return 0 }
func (nothing) GivenPID() int            { return 0 }
func (nothing) Done() <-chan struct{}    { return ended }
func (nothing) Result() run.Result       { return run.Result{} }
func (nothing) Kill()                    {}
func (nothing) Cancel()                  {}
func (nothing) Log() *run.Log            { return nil }

// benchAgent is a Dispatcher whose wall clock stands still until it is moved.
type benchAgent struct {
	*Dispatcher
	applied Plan
	watch   *stopwatch
	clock   atomic.Int64
}

func newBenchAgent(b *testing.B, runner Runner, elect bool, jobs int) *benchAgent {
	a := &benchAgent{watch: &stopwatch{inner: runner}}
	start := time.Date(2030, 1, 1, 0, 0, 1, 0, time.UTC)
	a.clock.Store(start.UnixNano())
	d, err := NewDispatcher(DispatcherConfig{
		Node: me, Runner: a.watch, History: history.NewMemory(), Logger: hclog.NewNullLogger(),
		Stdout: io.Discard, Stderr: io.Discard, Now: func() time.Time { return time.Unix(0, a.clock.Load()) },
	})
	must(b, err)
	a.Dispatcher = d
	plan := Plan{Elect: elect}
	for i := range jobs {
		plan.Jobs = append(plan.Jobs, testJob(b, strconv.Itoa(i), "* * * * *", leader,
			func(j *jobspec.Job) {
				j.Command = jobspec.Command{Line: ":"}
				j.CaptureStderr = false
				j.FailsWhen = jobspec.FailsWhen{}
			}))
	}
	a.applied = plan
	d.Apply(plan)
	d.SetCoordinator(newFakeCoordinator(leading()))
	must(b, d.Start(context.Background()))
	d.pass() // writes the first states
	d.AwaitClaims(b.Context())
	b.Cleanup(func() {
		if err := d.Stop(context.Background()); err != nil {
			b.Error(err)
		}
	})
	return a
}

// minute moves the clock to the next minute and waits until n jobs have run. It returns
// the delays of their starts.
func (a *benchAgent) minute(n int) []time.Duration {
	a.watch.mu.Lock()
	a.watch.at = a.watch.at[:0]
	a.watch.mu.Unlock()
	begin := time.Now()
	a.clock.Add(int64(time.Minute))
	a.wakeLoop()
	a.mu.Lock()
	_ = a.mu.await(context.Background(), func() bool {
		a.watch.mu.Lock()
		defer a.watch.mu.Unlock()
		return len(a.watch.at) == n && a.drained()
	})
	a.mu.Unlock()
	delays := make([]time.Duration, n)
	for i, at := range a.watch.at {
		delays[i] = at.Sub(begin)
	}
	slices.Sort(delays)
	return delays
}

func cpu() time.Duration {
	var total time.Duration
	for _, who := range []int{syscall.RUSAGE_SELF, syscall.RUSAGE_CHILDREN} {
		var r syscall.Rusage
		if syscall.Getrusage(who, &r) == nil {
			total += time.Duration(r.Utime.Nano() + r.Stime.Nano())
		}
	}
	return total
}

// BenchmarkThousandDue is one instant at which 1,000 jobs are due: the delay of their
// starts after the instant, and the CPU time of everything.
func BenchmarkThousandDue(b *testing.B) {
	const n = 1000
	for name, c := range map[string]struct {
		runner Runner
		elect  bool
	}{
		"no-process":         {noProcess{}, false},
		"no-process/claimed": {noProcess{}, true},
		"sh":                 {ProcessRunner{}, false},
	} {
		b.Run(name, func(b *testing.B) {
			a := newBenchAgent(b, c.runner, c.elect, n)
			var all []time.Duration
			before := cpu()
			for b.Loop() {
				all = append(all, a.minute(n)...)
			}
			reportDelays(b, all, cpu()-before)
		})
	}
	// The limit: nothing but fork, exec and wait, as many at a time.
	b.Run("bare", func(b *testing.B) {
		var all []time.Duration
		before := cpu()
		for b.Loop() {
			begin := time.Now()
			var wait sync.WaitGroup
			next := make(chan struct{})
			var mu sync.Mutex
			for range 4 {
				wait.Go(func() {
					for range next {
						p, err := os.StartProcess("/bin/sh", []string{"/bin/sh", "-c", ":"}, &os.ProcAttr{Env: os.Environ()})
						if err != nil {
							b.Error(err)
							return
						}
						mu.Lock()
						all = append(all, time.Since(begin))
						mu.Unlock()
						wait.Go(func() {
							if _, err := p.Wait(); err != nil {
								b.Error(err)
							}
						})
					}
				})
			}
			for range n {
				next <- struct{}{}
			}
			close(next)
			wait.Wait()
		}
		slices.Sort(all)
		reportDelays(b, all, cpu()-before)
	})
}

func reportDelays(b *testing.B, all []time.Duration, cpu time.Duration) {
	slices.Sort(all)
	ms := func(d time.Duration) float64 { return d.Seconds() * 1000 }
	b.ReportMetric(ms(all[len(all)/2]), "p50-ms")
	b.ReportMetric(ms(all[len(all)*99/100]), "p99-ms")
	b.ReportMetric(ms(all[len(all)-1]), "max-ms")
	b.ReportMetric(cpu.Seconds()/float64(b.N), "cpu-s/op")
}

// BenchmarkLongChain is one round of 1,000 steps in a row. Each step reads and writes the state of all.
func BenchmarkLongChain(b *testing.B) {
	const n = 1000
	a := newBenchAgent(b, noProcess{}, false, n)
	for i, job := range a.applied.Jobs[1:] {
		after(strconv.Itoa(i))(job)
	}
	a.Apply(a.applied)
	for b.Loop() {
		a.minute(n)
	}
}

// backlogs are ways in which many jobs wait at once. The name of job i is i.
var backlogs = []struct {
	name string
	job  func(i int) func(*jobspec.Job)
}{
	{"limit", func(int) func(*jobspec.Job) { return uses("db", 2) }},
	{"catch-up", func(int) func(*jobspec.Job) { return onMissed(jobspec.MissedRunAll) }},
	{"chains", func(i int) func(*jobspec.Job) {
		if i%2 == 0 {
			return onMissed(jobspec.MissedRunAll)
		}
		return after(strconv.Itoa(i - 1))
	}},
}

// BenchmarkBacklog is the cost of a run while many other jobs wait. It must not grow with their number.
func BenchmarkBacklog(b *testing.B) {
	for _, backlog := range backlogs {
		for _, n := range []int{1000, 10000} {
			b.Run(fmt.Sprintf("%s/jobs=%d", backlog.name, n), func(b *testing.B) {
				jobs := make([]*jobspec.Job, n)
				for i := range jobs {
					jobs[i] = testJob(b, strconv.Itoa(i), "0 12 1 1 *", backlog.job(i))
				}
				for b.Loop() {
					db, runner, started := history.NewMemory(), newFakeRunner(), make(chan struct{}, 2*n)
					runner.behave = func(string, int) behaviour { started <- struct{}{}; return behaviour{} }
					for _, years := range []int{0, 2} { // the second agent owes two firings of each job
						offset := time.Until(time.Date(2030+years, 6, 1, 0, 0, 0, 0, time.UTC))
						d, err := NewDispatcher(DispatcherConfig{Node: me, Runner: runner, History: db, Durable: true, Now: func() time.Time { return time.Now().Add(offset) }})
						must(b, err)
						d.Apply(Plan{Jobs: jobs})
						must(b, d.Start(b.Context()))
						d.pass()
						for range years * n {
							<-started
						}
						must(b, d.Stop(b.Context()))
					}
				}
				b.ReportMetric(float64(b.Elapsed().Microseconds())/float64(b.N*2*n), "µs/run")
			})
		}
	}
}
