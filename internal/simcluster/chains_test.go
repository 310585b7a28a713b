package simcluster

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/simfault"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
)

const (
	chainVersions = 1000 // each version of the jobs from this one on is a set of random chains
	chainsPerRun  = 10
	chainPrefix   = "chain-"
)

// randomChains returns chains of two to six jobs, with three rounds each while things go wrong.
func randomChains(version int) (jobs []*scheduler.Job) {
	random := rand.New(rand.NewPCG(uint64(version), 0))
	for c := range chainsPerRun {
		name := func(i int) string { return fmt.Sprintf("%s%d.%d", chainPrefix, c, i) }
		size := 2 + random.IntN(5)
		firsts := min(1+random.IntN(4)/3, size-1)
		for i := range size {
			jobs = append(jobs, job(name(i), fmt.Sprintf("%d-11/3", 3+c%3), election.Leader, func(j *scheduler.Job) {
				j.Retry = scheduler.Retry{Maximum: random.IntN(3), InitialDelay: time.Second / 2, MaximumDelay: time.Second, Multiplier: 2}
				if i >= firsts || random.IntN(2) == 0 {
					j.OnMissed = scheduler.MissedRunAll
				}
				if i < firsts {
					return
				}
				j.TriggerRule = []scheduler.TriggerRule{scheduler.AllSuccess, scheduler.AllSuccess, scheduler.AllDone}[random.IntN(3)]
				for _, k := range random.Perm(i)[:1+random.IntN(min(i, 3))] {
					j.After = append(j.After, name(k))
				}
			}))
		}
	}
	return jobs
}

func inRandomChain(job string) bool { return strings.HasPrefix(job, chainPrefix) }

// drawChains draws a run of random chains with crashes and partitions, on machines with data directories.
func drawChains(t *rapid.T) scenario {
	sc := drawScenario(t)
	sc.N = rapid.SampledFrom([]int{3, 3, 3, 4, 5}).Draw(t, "nodes with chains")
	sc.Durable, sc.Free = 1<<9-1, 0
	sc.Offsets, sc.Faults = drawClocks(t, sc.N), nil
	kinds := []simfault.Kind{simfault.Crash, simfault.Partition, simfault.Grant, simfault.Stop, simfault.Cut, simfault.Freeze}
	for range rapid.IntRange(2, 8).Draw(t, "faults of chains") {
		f := drawFault(t, sc)
		f.Kind, f.At = rapid.SampledFrom(kinds).Draw(t, "harm"), 3*time.Second+f.At*2/3
		f.Last = min(f.Last, sc.Length-f.At)
		sc.Faults = append(sc.Faults, f)
	}
	sc.Calm = 20 * time.Second
	return sc
}

// drainChains lets time pass while rounds are unfinished. A claim without a record is given up after two
// minutes, which can happen several times in one chain.
func (w *world) drainChains() {
	for jobs := randomChains(w.sc.Version); w.elapsed() < 10*time.Minute && w.unfinished(jobs) != ""; {
		w.pass(10 * time.Second)
	}
}

// lastAttempt is newest for a job whose first attempt may have been lost before it started. A run that
// was cancelled ends early.
func (l *account) lastAttempt(job string, at time.Time) *launch {
	last := l.newest(job, at)
	for n := 2; n <= 3; n++ {
		if x, ok := l.retries[fmt.Sprint(election.Firing{Job: job, At: at}, n)]; ok {
			last = &x
		}
	}
	if last == nil {
		return nil
	}
	if end, ok := l.cancelled[*last]; ok {
		last.until = min(last.until, end)
	}
	return last
}

// disordered returns a step that started before the jobs before it had ended or succeeded.
func (w *world) disordered(jobs []*scheduler.Job) string {
	for f, runs := range w.account.launches {
		j := jobs[slices.IndexFunc(jobs, func(j *scheduler.Job) bool { return j.Name == f.Job })]
		for _, before := range j.After {
			y := w.account.lastAttempt(before, f.At)
			if y != nil && y.until > runs[0].at || j.TriggerRule == scheduler.AllSuccess && (y == nil || y.code != 0) {
				return fmt.Sprintf("out of order: %s; %s before it: %+v", w.tell(f), before, y)
			}
		}
	}
	return ""
}

// unfinished returns a step that has no record although it had to run, or that a node still waits for.
func (w *world) unfinished(jobs []*scheduler.Job) string {
	records := w.machines[0].records
	for _, j := range jobs {
		for at := j.Schedule.Next(w.began, time.UTC); len(j.After) > 0 && at.Sub(w.began) < time.Minute; at = j.Schedule.Next(at, time.UTC) {
			ran, succeeded := 0, 0
			for _, before := range j.After {
				if run := records.Attempt(before, at, ""); run != nil {
					if ran++; run.Outcome == history.Success {
						succeeded++
					}
				}
			}
			if (succeeded == len(j.After) || ran > 0 && j.TriggerRule == scheduler.AllDone) && !records.Settled(j.Name, at) {
				round, _ := w.machines[0].proc.d.Chain(j.Name, at)
				w.mu.Lock() // drainChains asks while the nodes are running
				told := w.tell(election.Firing{Job: j.Name, At: at.UTC()})
				w.mu.Unlock()
				return fmt.Sprintf("forgotten: %s\n%v", told, round.Steps)
			}
		}
		for _, m := range w.machines {
			if status, _ := m.proc.d.Job(j.Name); status.Owed != nil {
				return fmt.Sprintf("%s still owes %s: %+v", m.name, j.Name, *status.Owed)
			}
		}
	}
	return ""
}

// No step runs twice (see account.launched), out of order, or not at all without a record.
func TestRandomChains(t *testing.T) {
	chains, starts := 300, 0
	if os.Getenv("YACRON2_SIM_RANDOM") != "" { // make sim
		chains = 10_000
	} else if testing.Short() {
		chains = 50
	}
	for seed := range chains / chainsPerRun {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			sc := rapid.Custom(drawChains).Example(seed)
			sc.Version = chainVersions + seed
			w, jobs := simulate(t, sc), randomChains(sc.Version)
			starts += len(w.account.launches)
			judge(t, w, w.disordered(jobs), w.unfinished(jobs))
		})
	}
	if t.Logf("%d first attempts", starts); starts == 0 {
		t.Error("nothing ran")
	}
}
