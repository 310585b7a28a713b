package e2e

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
	"github.com/yacron2/yacron2/test/lib/webhooktest"
)

func (a *alone) usage() testcluster.Usage {
	a.t.Helper()
	usage, err := a.Usage()
	if err != nil {
		a.t.Fatal(err)
	}
	return usage
}

// moreMemory is the tolerated growth: a Go heap varies by megabytes, and the race detector retains shadow
// memory.
func moreMemory() int64 {
	if testcluster.RaceEnabled {
		return 96 << 20
	}
	return 12 << 20
}

// awaitNoMoreThan waits until resource usage is back at an earlier level. It tolerates the test's own
// connections, additional runtime threads and some memory.
func (a *alone) awaitNoMoreThan(before testcluster.Usage, when string) {
	a.t.Helper()
	testcluster.Eventually(a.t, "no more than before "+when, func() error {
		now := a.usage()
		if now.Descriptors > before.Descriptors+3 || now.Threads > before.Threads+6 || now.Goroutines > before.Goroutines+6 || now.DataRSS > before.DataRSS+moreMemory() {
			return fmt.Errorf("%+v, before %+v", now, before)
		}
		return nil
	})
}

// Resource usage does not grow over several batches of runs that write output and fail.
func TestManyRunsLeaveNothing(t *testing.T) {
	testutil.Long(t, "it starts thousands of processes")
	t.Parallel()
	const perPart, parts = 150, 3 // runs of each job
	names := []string{"s1", "s2", "s3", "s4"}
	jobs := []testcluster.Job{
		{Name: "s1", Schedule: manualOnly, Command: "head -c 2000 /dev/zero | tr '\\0' a", More: captured},
		{Name: "s2", Schedule: manualOnly, Command: "head -c 2000 /dev/zero | tr '\\0' b; exit 1", More: captured},
		{Name: "s3", Schedule: manualOnly, Command: "true"},
		{Name: "s4", Schedule: manualOnly, Command: "false"},
		{Name: "each-second", Command: "echo 1", More: captured + catchUp},
	}
	a := startAlone(t, jobs...)
	part := func() {
		t.Helper()
		var wg sync.WaitGroup
		for _, name := range names {
			wg.Go(func() {
				for range perPart {
					if err := a.Client.Start(t.Context(), name); err != nil {
						t.Error(err)
						return
					}
				}
			})
		}
		wg.Wait()
		testcluster.Eventually(t, "the end of all runs", func() error {
			jobs, err := a.Client.Jobs(t.Context())
			if err != nil {
				return err
			}
			for _, j := range jobs {
				if j.Running && j.Name != "each-second" {
					return errors.New(j.Name + " runs")
				}
			}
			return nil
		})
	}
	part() // more than the history keeps of each job
	before := a.usage()
	for i := range parts {
		part()
		a.awaitNoMoreThan(before, fmt.Sprintf("part %d", i+2))
	}
	for _, name := range names {
		if n := len(a.runs(name)); n != 50 {
			t.Errorf("%d runs of %s are kept, want 50", n, name)
		}
	}
	if why, err := a.Why("each-second"); err != nil || len(why.Missed) > 0 {
		t.Errorf("missed %+v, %v", why.Missed, err)
	}
}

// Disconnected log readers and reloads leak no resources.
func TestReadersAndReloadsLeaveNothing(t *testing.T) {
	testutil.Long(t, "500 readers and 120 reloads")
	t.Parallel()
	job := func(n int) []testcluster.Job {
		return []testcluster.Job{
			{Name: "long", Schedule: manualOnly, Command: "echo begun; exec sleep 600", More: captured},
			{Name: fmt.Sprintf("changes-%d", n), Command: "echo " + strconv.Itoa(n), More: captured},
		}
	}
	a := startAlone(t, job(0)...)
	a.launch("long")
	read := func(n int) {
		t.Helper()
		ctx, disconnect := context.WithCancel(t.Context())
		defer disconnect()
		var wg sync.WaitGroup
		var reading sync.WaitGroup
		reading.Add(n)
		for range n {
			wg.Go(func() {
				client, err := api.NewClient(api.ClientConfig{Address: a.API()})
				if err != nil {
					t.Error(err)
					reading.Done()
					return
				}
				defer client.Close()
				began := false
				_, err = client.Logs(ctx, "long", func(api.LogLine) error { began = true; reading.Done(); return nil })
				if !began {
					t.Errorf("a reader got no line: %v", err)
					reading.Done()
				}
			})
		}
		reading.Wait()
		disconnect()
		wg.Wait()
	}
	reload := func(from, to int) {
		t.Helper()
		for n := from; n < to; n++ {
			a.WriteJobs(job(n)...)
			if status, err := a.Client.Reload(t.Context()); err != nil || status.State != api.ConfigLoaded {
				t.Fatalf("reload %d: %+v, %v", n, status, err)
			}
		}
	}
	read(100)
	reload(1, 20)
	before := a.usage()
	for range 4 {
		read(100)
	}
	a.awaitNoMoreThan(before, "500 readers")
	reload(20, 120)
	a.awaitNoMoreThan(before, "120 reloads")
	if err := a.Client.Cancel(t.Context(), "long"); err != nil {
		t.Error(err)
	}
}

// While a job writes as fast as it can, the agent's memory stays bounded, others run
// every second, and both ends of the output are kept.
func TestJobFloodsItsOutput(t *testing.T) {
	testutil.Long(t, "it prints 120 MB")
	t.Parallel()
	got := webhooktest.New(t, nil)
	const lines = 2_500_000
	a := newAlone(t, testcluster.Options{Jobs: func(j testcluster.Journal) []testcluster.Job {
		return []testcluster.Job{
			{Name: "flood", Schedule: manualOnly,
				Command: fmt.Sprintf(`echo FIRST; yes "the quick brown fox jumps over the lazy dog 0123" | head -n %d; echo LAST`, lines),
				More:    captured + "onSuccess:\n  report:\n    webhook:\n      url: {value: \"" + got.URL + "\"}\n      body: \"{{ stdout }}\"\n"},
			{Name: "tick", Command: j.Write()},
		}
	}})
	a.Prepare = func(cmd *exec.Cmd) { cmd.Stdout = nil } // keep the flood out of the log file
	a.begin()
	a.awaitRuns("tick", 1)
	from := testcluster.NextSecond()
	grown := a.WatchPeak()
	r := a.run("flood")
	to := time.Now().Add(-time.Second).Truncate(time.Second)
	if r.Outcome != api.OutcomeSuccess {
		t.Errorf("the run: %+v", r)
	}
	text := got.Await(t, 1)[0]
	if grown() > moreMemory() {
		t.Errorf("the agent's memory grew by %d MiB", grown()>>20)
	}
	assert.Regexp(t, `^FIRST\nthe quick`, text[:min(80, len(text))], "beginning of the report")
	assert.Regexp(t, `0123\nLAST\n$`, text[max(0, len(text)-80):], "end of the report")
	if dropped := fmt.Sprintf("[... %d lines dropped ...]", lines+2-4096); !strings.Contains(text, dropped) {
		t.Errorf("the report of %d bytes does not contain %q", len(text), dropped)
	}
	if to.After(from) {
		testcluster.Eventually(t, "the firings during the flood", ranEach(a.cluster, "tick", from, int(to.Sub(from).Seconds())+1, 1))
	}
	t.Logf("%d MB took %.1fs, the agent's memory grew by %d MiB", lines*49/1_000_000, *r.Duration, grown()>>20)
}
