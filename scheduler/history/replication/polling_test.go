package replication

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// poller is a node on a store like Kubernetes: pages are small, and readers see only some of their versions.
type poller struct {
	*node
	page   atomic.Pointer[[]byte]
	writes atomic.Int64
	read   map[*poller]*[]byte
	away   bool // it reads nothing
}

func (*poller) PageLimit() int { return 12 << 10 }
func (p *poller) Publish(page []byte, stored func()) {
	defer stored()
	p.page.Store(&page)
	p.writes.Add(1)
}

func newPoller(t *testing.T, name string) *poller {
	return &poller{node: newNetwork(t, name).nodes[0], read: make(map[*poller]*[]byte)}
}

// pollers are the nodes of a cluster.
type pollers []*poller

func newPollers(t *testing.T, n int) (all pollers) {
	for i, name := range names("n", n) {
		all = append(all, newPoller(t, name))
		all[i].post(all[i])
	}
	return all
}

// poll lets the nodes read each other's pages at intervals for a while. It returns how many they have written.
func (all pollers) poll(t *testing.T, every, total time.Duration) (writes int64) {
	for range total / every {
		wait(every)
		for _, writer := range all {
			for _, p := range all {
				synctest.Wait()
				if page := writer.page.Load(); p != writer && !p.away && page != p.read[writer] {
					p.receive(t, *page)
					p.read[writer] = page
				}
			}
			writes += writer.writes.Swap(0)
		}
	}
	return writes
}

// wipe replaces a node by one that has lost its data.
func (all pollers) wipe(t *testing.T, i int) {
	old, next := all[i], newPoller(t, all[i].name)
	synctest.Wait()
	old.Post(nil)
	next.receive(t, *old.page.Load())
	next.post(next)
	all[i] = next
}

// outcomes returns the runs of a node by ID, including those in progress.
func (p *poller) outcomes() map[string]history.Outcome {
	all := make(map[string]history.Outcome)
	for _, r := range p.db.Records() {
		all[r.Run.ID] = r.Run.Outcome
	}
	for _, r := range p.db.ClusterStarted() {
		all[r.ID] = "running"
	}
	return all
}

// Pauses and runs in progress fill the pages, nodes miss some pages, and two lose their data. In the end, the nodes that
// were there all the time have each result that any node has, each known run that never ended, and the writes stop.
func TestRandomPages(t *testing.T) {
	seeds := testutil.Seeds(18)
	if testing.Short() {
		seeds = testutil.Seeds(2)
	}
	for _, seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) { playPages(t, seed) })
		})
	}
}

func playPages(t *testing.T, seed uint64) {
	all, random, started := newPollers(t, 4), rand.New(rand.NewPCG(seed, 1)), 0
	every := time.Second / 2 << random.IntN(3)
	start := func(p *poller) history.Run {
		started++
		r := history.Run{ID: fmt.Sprintf("%028d", started), Job: fmt.Sprint("j", started), Node: p.name, StartedAt: time.Now()}
		p.db.AddStarted(r)
		return r
	}
	for _, job := range names("paused", []int{0, 50, 90}[seed%3]) {
		all[0].db.Pauses.SetEverywhere(history.Pause{Job: job, Since: time.Now()}, false)
	}
	for _, p := range all {
		start(p)
	}
	all.poll(t, every, 10*time.Second)
	for range []int{0, 60, 280}[seed/3%3] {
		start(all[1+seed/9%2])
	}
	running, over, wipes := make(map[*poller][]history.Run), make(map[string]bool), random.Perm(40)[:2]
	for step := range 40 {
		p := all[random.IntN(len(all))]
		for range random.IntN(12) {
			running[p] = append(running[p], start(p))
		}
		for ; len(running[p]) > random.IntN(4); running[p] = running[p][1:] {
			r := running[p][0]
			r.FinishedAt, r.Outcome = time.Now(), history.Success
			if random.IntN(8) == 0 {
				r.Outcome, r.FailReason = history.Failure, strings.Repeat("<", random.IntN(300))
				r.Output = slices.Repeat([]history.Line{{Stream: "stderr", Text: "failed"}}, random.IntN(100))
			}
			p.db.AddRun(r)
			over[r.ID] = true
		}
		all[random.IntN(len(all))].away = random.IntN(2) == 0
		all.poll(t, every, 2*time.Second)
		if i := slices.Index(wipes, step); i >= 0 {
			all.wipe(t, i)
		}
	}
	var before []map[string]history.Outcome
	for _, p := range all {
		p.away, before = false, append(before, p.outcomes())
	}
	for minutes := 0; all.poll(t, every, time.Minute) > 0 || minutes < 3; minutes++ {
		if minutes == 20 {
			t.Fatal("the writes do not stop")
		}
	}
	for _, p := range all[len(wipes):] {
		got := p.outcomes()
		for i, known := range before {
			for id, was := range known {
				ended := was == history.Success || was == history.Failure
				if ended && got[id] != was {
					t.Fatalf("run %s is %q on %s, want %q as on %s", id, got[id], p.name, was, all[i].name)
				}
				if got[id] == "" && !over[id] {
					t.Fatalf("the unfinished run %s is missing on %s, and was %q on %s", id, p.name, was, all[i].name)
				}
			}
		}
		for _, r := range p.db.ClusterStarted() {
			if !slices.ContainsFunc(all, func(q *poller) bool { return q.name == r.Node && len(q.db.Running(r.Job)) > 0 }) {
				t.Fatalf("run %s stays in progress on %s", r.ID, p.name)
			}
		}
	}
}

// All nodes get more records than a page has room for, although they read only some versions. Then the writes stop.
func TestReadersCatchUpOnSmallPages(t *testing.T) {
	for _, every := range []time.Duration{100 * time.Millisecond, 2 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			const jobs, load = 300, 4 * time.Minute
			all, runs := newPollers(t, 3), 0
			run := func(p *poller) {
				runs++
				r := history.Run{ID: fmt.Sprint(runs), Job: fmt.Sprint("j", runs%jobs), Node: p.name, StartedAt: time.Now()}
				p.db.AddStarted(r)
				r.FinishedAt, r.Outcome = r.StartedAt, history.Success
				p.db.AddRun(r)
			}
			go func() {
				for at := time.Duration(0); at < load; at += time.Second / 2 {
					for i := 0; i < jobs && at == 10*time.Second; i++ {
						run(all[0])
					}
					run(all[runs%2])
					wait(time.Second / 2)
				}
			}()
			for i, d := range []time.Duration{20 * time.Second, 40 * time.Second, load - 40*time.Second} {
				all[2].away = i == 1
				all.poll(t, every, d)
			}
			for _, p := range all {
				if known := len(p.db.Records()); known != runs {
					t.Errorf("reading every %v, %s has %d of %d records", every, p.name, known, runs)
				}
			}
			all.poll(t, every, 40*time.Second)
			if all.poll(t, every, time.Minute) > 0 {
				t.Errorf("reading every %v, idle nodes wrote pages", every)
			}
		})
	}
}

// A node loses its data while one node is away. Another one may have read its last pages.
func TestLastRecordsOfALostDiskAreRelayed(t *testing.T) {
	for witness, want := range map[bool]history.Outcome{true: history.Success, false: history.Lost} {
		synctest.Test(t, func(t *testing.T) {
			all := newPollers(t, 3)
			pass := func(readers int) (writes int64) {
				for i, p := range all {
					p.away = i >= readers
				}
				for range 600 {
					writes += all.poll(t, time.Second/10, time.Second/10)
					if runs := all[2].db.ClusterRuns("long", 1); len(runs) > 0 && runs[0].Outcome != want {
						t.Fatalf("the run is shown as %s", runs[0].Outcome)
					}
				}
				return writes
			}
			long, ids := history.Run{ID: "long", Job: "long", Node: all[0].name, StartedAt: time.Now()}, names("", 40)
			all[0].db.AddStarted(long)
			pass(3)
			long.FinishedAt, long.Outcome = time.Now(), history.Success
			all[0].db.AddRun(long)
			for _, id := range ids { // more than one page has room for
				all[0].run(id)
			}
			pass(map[bool]int{true: 2}[witness])
			all.wipe(t, 0)
			wait(time.Second)
			all[2].receive(t, *all[0].page.Load())
			pass(0) // the store is down
			pass(3)
			pass(3)
			pass(3)
			if witness {
				all[2].knows(t, ids...)
			}
			if runs, writes := all[2].db.ClusterRuns("long", 1), pass(3); len(runs) != 1 || writes > 0 {
				t.Errorf("with a witness %t: runs %+v, and then %d more pages", witness, runs, writes)
			}
		})
	}
}

// The successor has only the last page, and relays each of its runs in progress. That divides what the reader lacks
// into many ranges before the node with all records returns.
func TestRelayFromTwoNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all, ids := newPollers(t, 3), names("", 50)
		for i, id := range ids {
			all[0].run(id)
			if i >= 10 && i < 35 {
				all[0].db.AddStarted(history.Run{ID: "long" + id, Job: "long", Node: all[0].name, StartedAt: time.Now()})
			}
			all.poll(t, time.Second/2, time.Second)
			all[2].away = true
		}
		all.poll(t, time.Second, time.Minute)
		all.wipe(t, 0)
		all[2].away = false
		for _, all[1].away = range []bool{true, false} {
			all.poll(t, time.Second, 3*time.Minute)
		}
		all[2].knows(t, ids...)
	})
}

// The news take more than half of each page.
func TestBusyWriterAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := newPollers(t, 2)
		for i, id := range names("", 120+3*200) {
			r := history.Run{ID: fmt.Sprintf("%028d", i), Job: id, Node: all[0].name, StartedAt: time.Now()}
			all[0].db.AddStarted(r)
			if i < 120 {
				continue
			}
			r.FinishedAt, r.Outcome = time.Now(), history.Success
			all[0].db.AddRun(r)
			if i%3 == 0 {
				all[1].away = i < 180
				all.poll(t, time.Second/4, time.Second/4)
			}
		}
		if n := len(all[1].db.ClusterStarted()); n != 120 {
			t.Errorf("the reader knows %d of the first runs", n)
		}
	})
}

// The node that has taken over a job still has its runs on the lost node. On the others, the new runs have displaced them.
func TestIncompleteRelayDoesNotHideRecords(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all, ids := newPollers(t, 4), names("old", 40)
		heir, reader := all[1], all[3]
		all[0].run("first")
		all.poll(t, time.Second, 10*time.Second)
		reader.away = true
		for _, id := range ids {
			all[0].run(id)
		}
		all[0].db.AddRun(history.Run{ID: "other", Job: "other", Node: all[0].name, FinishedAt: time.Now(), Outcome: history.Success})
		all.poll(t, time.Second, time.Minute)
		all.wipe(t, 0)
		for _, id := range names("new", 50) {
			heir.run(id)
		}
		all.poll(t, time.Second, time.Minute)
		reader.away = false
		for _, heir.away = range []bool{true, false} {
			all.poll(t, time.Second, 3*time.Minute)
		}
		reader.net.mu.Lock()
		defer reader.net.mu.Unlock()
		for _, e := range reader.learnt {
			ids = slices.DeleteFunc(ids, func(id string) bool { return e.Run.ID == id })
		}
		if len(ids) > 0 {
			t.Errorf("the runs %v have not arrived", ids)
		}
	})
}

// gapSink keeps the gaps of a DB by their IDs.
type gapSink map[string]history.Gap

func (gapSink) Keep(history.Record)    {}
func (gapSink) Evicted(history.Record) {}
func (s gapSink) SetGap(gap history.Gap) {
	s[gap.ID] = gap
	if !gap.To.After(gap.From) {
		delete(s, gap.ID)
	}
}

// An annotation for which the pauses leave no room leaves a gap. The records before it still arrive, and the writes
// stop.
func TestAnnotationArrivesOrLeavesAGap(t *testing.T) {
	for pauses, sizes := range map[int][]int{0: {2800}, 50: {2800}, 100: {500, 2000, 2800}} {
		for _, bytes := range sizes {
			synctest.Test(t, func(t *testing.T) {
				all, gaps, ids := newPollers(t, 2), gapSink{}, names("", 30)
				writer, reader := all[0], all[1]
				reader.db.Feed(gaps)
				for _, job := range names("paused", pauses) {
					writer.db.Pauses.SetEverywhere(history.Pause{Job: job, Since: time.Now()}, false)
				}
				all.poll(t, time.Second, 20*time.Second)
				for _, id := range ids {
					writer.run(id)
				}
				writer.db.AddAnnotation(history.Annotation{Kind: "action", At: time.Now(), Data: fmt.Appendf(nil, `"%0*d"`, bytes, 0)})
				all.poll(t, time.Second, 2*time.Minute)
				reader.knows(t, ids...)
				arrived := len(reader.db.Annotations("action", "")) == 1
				what := fmt.Sprintf("an annotation of %d bytes beside %d pauses", bytes, pauses)
				assert.Equal(t, !arrived, len(gaps) > 0, "%s should either arrive or leave a gap; gaps: %v", what, gaps)
				if pauses < 100 || bytes < 2000 {
					assert.True(t, arrived, "%s should arrive", what)
				}
				if all.poll(t, time.Second, time.Minute) > 0 {
					t.Error("the writes do not stop")
				}
			})
		}
	}
}
