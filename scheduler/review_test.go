package scheduler

import (
	"fmt"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
)

// backlogs are ways in which many jobs wait at once. The name of job i is i.
var backlogs = []struct {
	name string
	job  func(i int) func(*Job)
}{
	{"limit", func(int) func(*Job) { return uses("db", 2) }},
	{"catch-up", func(int) func(*Job) { return onMissed(MissedRunAll) }},
	{"chains", func(i int) func(*Job) {
		if i%2 == 0 {
			return onMissed(MissedRunAll)
		}
		return after(strconv.Itoa(i - 1))
	}},
}

// owingJobs returns n jobs, and a history in which all but the steps owe two firings.
func owingJobs(tb testing.TB, n int, change func(int) func(*Job)) ([]*Job, *history.DB) {
	jobs, store := make([]*Job, n), history.NewMemory()
	for i := range jobs {
		j := testJob(tb, strconv.Itoa(i), "0 12 1 1 *", change(i))
		if jobs[i] = j; !j.step() {
			last := j.preceding(time.Now())
			store.SetOwed(history.Owed{Job: j.Name, Schedule: j.ScheduleSum(), Spans: []history.Span{{First: j.preceding(last), Last: last}}})
		}
	}
	return jobs, store
}

// reviewCounter counts lookups of pauses. Each review of a job makes one.
type reviewCounter struct {
	History
	lookups atomic.Int64
}

func (c *reviewCounter) Pause(job string) (history.Pause, bool) {
	c.lookups.Add(1)
	return c.History.Pause(job)
}

func TestRunDoesNotCauseAReviewOfOtherJobs(t *testing.T) {
	const n = 300
	for _, backlog := range backlogs {
		t.Run(backlog.name, func(t *testing.T) {
			bubble(t, func(t *testing.T, h *harness) {
				jobs, store := owingJobs(t, n, backlog.job)
				counter := &reviewCounter{History: store}
				h.cfg.History = counter
				h.runner.behave = func(job string, _ int) behaviour {
					i, _ := strconv.Atoi(job)
					return behaviour{lasts: time.Duration(i+1) * time.Microsecond}
				}
				h.begin(false, nil, jobs...)
				wait(time.Second / 4) // no full review has helped yet
				if runs, lookups := len(h.runner.all()), counter.lookups.Load(); runs != 2*n || lookups > 30*n {
					t.Errorf("%d jobs: %d runs, %d lookups", n, runs, lookups)
				}
			})
		})
	}
}

func TestClusterResumeStartsOwedFiringsAtOnce(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		jobs, store := owingJobs(t, 1, func(int) func(*Job) { return onMissed(MissedRunOnce) })
		h.cfg.History = store
		store.PauseEverywhere(history.Pause{Job: "0", Since: time.Now()}, false)
		h.begin(false, nil, jobs...)
		wait(time.Millisecond)
		h.started("")
		store.PauseEverywhere(history.Pause{Job: "0", Since: time.Now()}, true)
		h.PausesChanged()
		wait(time.Millisecond)
		if len(h.runner.all()) != 1 {
			t.Errorf("starts: %v", h.runner.all())
		}
	})
}

func startDispatcher(b *testing.B, cfg DispatcherConfig, plan Plan, c Coordinator) (d *Dispatcher, stop func()) {
	cfg.Node = me
	d, err := NewDispatcher(cfg)
	if err != nil {
		b.Fatal(err)
	}
	d.Apply(plan)
	d.SetCoordinator(c)
	if err := d.Start(b.Context()); err != nil {
		b.Fatal(err)
	}
	return d, func() {
		if err := d.Stop(b.Context()); err != nil {
			b.Error(err)
		}
	}
}

// BenchmarkBacklog is the cost of a run while many other jobs wait. It must not grow with their number.
func BenchmarkBacklog(b *testing.B) {
	for _, backlog := range backlogs {
		for _, n := range []int{1000, 10000} {
			b.Run(fmt.Sprintf("%s/jobs=%d", backlog.name, n), func(b *testing.B) {
				for b.Loop() {
					jobs, store := owingJobs(b, n, backlog.job)
					runner, started := newFakeRunner(), make(chan struct{}, 2*n)
					runner.behave = func(string, int) behaviour { started <- struct{}{}; return behaviour{} }
					_, stop := startDispatcher(b, DispatcherConfig{Runner: runner, History: store}, Plan{Jobs: jobs}, nil)
					for range 2 * n {
						<-started
					}
					stop()
				}
				b.ReportMetric(float64(b.Elapsed().Microseconds())/float64(b.N*2*n), "µs/run")
			})
		}
	}
}

// BenchmarkRemoveOpenJobs removes all jobs from a follower that waits for the outcome of each.
func BenchmarkRemoveOpenJobs(b *testing.B) {
	for _, n := range []int{1000, 10000} {
		b.Run(fmt.Sprint("jobs=", n), func(b *testing.B) {
			jobs := make([]*Job, n)
			for i := range jobs {
				jobs[i] = testJob(b, strconv.Itoa(i), "* * * * *", policy(election.Leader))
			}
			for b.Loop() {
				var minute atomic.Int64
				now := func() time.Time { return time.Date(2030, 1, 1, 0, int(minute.Load()), 1, 0, time.UTC) }
				d, stop := startDispatcher(b, DispatcherConfig{Runner: newFakeRunner(), History: history.NewMemory(), Now: now},
					Plan{Jobs: jobs, Elect: true}, newFakeCoordinator(following()))
				minute.Add(1)
				d.Apply(Plan{Elect: true}) // first opens what is due
				stop()
			}
		})
	}
}
