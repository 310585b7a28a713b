package replication

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func (n *node) addResumed(count int) {
	for _, job := range names("resumed-", count) {
		n.db.Pauses.SetEverywhere(history.Pause{Job: job, Since: time.Now().Add(-2 * time.Hour), By: "operator"}, true)
	}
}

func (n *node) addActive(count int) {
	for i := range count {
		n.db.AddStarted(history.Run{ID: fmt.Sprintf("%032d", i), Job: fmt.Sprint("long-", i), Node: n.name, StartedAt: time.Now()})
	}
}

// Replication continues when a part of the state exceeds the size of a message.
func TestMessagesFit(t *testing.T) {
	for name, fill := range map[string]func(*node){
		"pauses": func(n *node) { n.addResumed(10_000) },
		"escaped output": func(n *node) {
			for _, id := range names("binary-", 15) {
				n.db.AddRun(history.Run{ID: id, Job: id, FinishedAt: time.Now(), Outcome: history.Failure,
					Output: []history.Line{{Text: strings.Repeat("\x00", 16_000)}}})
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				net := newNetwork(t, "a")
				a := net.nodes[0]
				fill(a)
				a.run("1")
				b := net.start(t, "b")
				b.knows(t, "1")
				a.run("2")
				b.knows(t, "1", "2")
			})
		})
	}
}

// smallBoard has the page size of Kubernetes.
type smallBoard struct{ board }

func (smallBoard) PageLimit() int { return 12 << 10 }

// A full page still has the newest result, the newest start and the active pauses.
func TestPagesFit(t *testing.T) {
	for name, fill := range map[string]func(*node){
		"pauses":           func(n *node) { n.addResumed(200) },
		"only long output": func(*node) {},
		"40 active runs":   func(n *node) { n.addActive(40) },
		"1000 active runs": func(n *node) { n.addActive(1000) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				writer, reader := newNetwork(t, "writer").nodes[0], newNetwork(t, "reader").nodes[0]
				writer.db.Pauses.SetEverywhere(history.Pause{Job: "paused", Since: time.Now().Add(-24 * time.Hour)}, false)
				fill(writer)
				writer.db.AddRun(history.Run{ID: "1", Job: "j", FinishedAt: time.Now(), Outcome: history.Failure,
					Output: slices.Repeat([]history.Line{{Text: strings.Repeat("x", 100)}}, history.OutputLines)})
				writer.db.AddStarted(history.Run{ID: "newest", Job: "k", Node: "writer"})
				b := smallBoard{board{make(chan []byte, 1)}}
				writer.post(b)
				wait(time.Second)
				if len(b.pages) == 0 {
					t.Fatal("no page was published")
				}
				reader.receive(t, <-b.pages)
				_, paused := reader.db.Pause("paused")
				assert.True(t, paused, "the pause should arrive")
				assert.Len(t, reader.db.ClusterRuns("j", 1), 1, "finished runs")
				assert.Len(t, reader.db.Running("k"), 1, "runs in progress")
			})
		})
	}
}

// Every pause that was accepted reaches a node that starts later.
func TestPausesBeyondAPageAreRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		writer, reader := newNetwork(t, "writer").nodes[0], newNetwork(t, "reader").nodes[0]
		b := smallBoard{board{make(chan []byte, 1000)}}
		writer.post(b)
		var accepted []string
		for _, job := range names("job-", 200) {
			_, err := writer.Pause(t.Context(), history.Pause{Job: job, Since: time.Now(), Until: time.Now().Add(time.Hour)}, false, nil)
			if err != nil {
				require.ErrorIs(t, err, history.ErrTooManyPauses)
				continue
			}
			accepted = append(accepted, job)
		}
		t.Log(len(accepted), "accepted")
		if len(accepted) < 30 || len(accepted) == 200 {
			t.Fail()
		}
		if _, err := writer.Pause(t.Context(), history.Pause{Job: "other-*", Pattern: true, Since: time.Now()}, false, nil); err != nil {
			t.Fatal(err)
		}
		wait(time.Minute)
		for len(b.pages) > 1 {
			<-b.pages
		}
		reader.receive(t, <-b.pages)
		for _, job := range append(accepted, "other-1") {
			if _, paused := reader.db.Pause(job); !paused {
				t.Errorf("%s is not paused", job)
			}
		}
	})
}

// directBoard hands each page to one reader.
type directBoard struct {
	limit  int
	reader *node
}

func (b directBoard) PageLimit() int                     { return b.limit }
func (b directBoard) Publish(page []byte, stored func()) { b.reader.Received(page); stored() }

func TestReturningNodeLearnsOfOldResumes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stayed, returned := newNetwork(t, "stayed").nodes[0], newNetwork(t, "returned").nodes[0]
		jobs := names("resumed-", 50)
		for _, job := range jobs {
			p, _ := stayed.db.Pauses.SetEverywhere(history.Pause{Job: job, Since: time.Now().Add(-3 * time.Hour)}, false)
			returned.db.Pauses.Merge([]history.ClusterPause{p})
		}
		stayed.addResumed(len(jobs))
		stayed.post(directBoard{12 << 10, returned})
		returned.post(directBoard{12 << 10, stayed})
		wait(5 * time.Second)
		for _, job := range jobs {
			if _, paused := returned.db.Pause(job); paused {
				t.Errorf("%s is still paused", job)
			}
		}
	})
}

func TestActiveRunsBeyondAShortPageFollow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		writer, reader := newNetwork(t, "writer").nodes[0], newNetwork(t, "reader").nodes[0]
		writer.post(directBoard{wholePage, reader})
		wait(time.Second)
		writer.run("0")
		wait(time.Millisecond)
		writer.addActive(60)
		writer.run("1")
		wait(2 * time.Minute)
		if known := len(reader.db.ClusterStarted()); known != 60 {
			t.Errorf("%d of 60 active runs are known", known)
		}
	})
}

// No single record keeps earlier or later ones from other nodes, whichever version has stored it.
func TestNoRecordBlocksOthers(t *testing.T) {
	testutil.Costly(t)
	huge, now := strings.Repeat("<\x00ü", 300_000), time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC) // as in synctest
	run := func(change func(*history.Run)) func(*node) {
		return func(n *node) {
			r := history.Run{ID: "odd", Job: "odd", Node: n.name, StartedAt: now}
			change(&r)
			n.db.AddStarted(r)
			r.FinishedAt, r.Outcome = now, history.Failure
			n.db.AddRun(r)
		}
	}
	pause := func(p history.Pause) func(*node) {
		p.Since = now.Add(time.Minute)
		return func(n *node) { n.db.Pauses.SetEverywhere(p, false) }
	}
	hasRun := func(db *history.DB) bool { return len(db.ClusterRuns("odd", 1)) == 1 }
	for name, c := range map[string]struct {
		add     func(*node)
		arrived func(*history.DB) bool // nil: the record itself is not shared, or not stored
	}{
		"parameter": {run(func(r *history.Run) { r.Notes = []string{"timeout", "started with A=" + huge} }), func(db *history.DB) bool {
			return hasRun(db) && strings.HasPrefix(strings.Join(db.ClusterRuns("odd", 1)[0].Notes, ";"), "timeout;started with A=<")
		}},
		"many parameters": {run(func(r *history.Run) { r.Notes = names("n", 300) }), hasRun},
		"reason":          {run(func(r *history.Run) { r.FailReason = huge[:5000] }), hasRun},
		"author":          {run(func(r *history.Run) { r.By = huge }), hasRun},
		"everything": {run(func(r *history.Run) {
			r.By, r.FailReason, r.Notes = huge, huge, []string{huge}
			r.Output = slices.Repeat([]history.Line{{Text: strings.Repeat("\x00", 160)}}, history.OutputLines)
		}), hasRun},
		"job name": {run(func(r *history.Run) { r.Job = "caf\xe9\n" }), nil},
		"limits":   {run(func(r *history.Run) { r.Uses = []history.Limit{{Name: huge}} }), nil},
		"miss": {
			func(n *node) { n.db.AddMissed(history.Missed{Job: "odd", Firing: now, At: now, Reason: huge}) },
			func(db *history.DB) bool { return len(db.ClusterMissed("odd", 1)) == 1 },
		},
		"alarm": {
			func(n *node) { n.db.Alarms.Set(history.Alarm{Check: "odd", Problem: huge}) },
			func(db *history.DB) bool { return db.Alarms.Get("", "odd", "").Problem != "" },
		},
		"pause": {
			pause(history.Pause{Job: "odd", Note: huge, By: huge}),
			func(db *history.DB) bool { _, paused := db.Pause("odd"); return paused },
		},
		"name in a pause": {pause(history.Pause{Job: huge[:300]}), nil},
	} {
		for backend, page := range map[string]int{"gossip": 0, "etcd": 256 << 10, "kubernetes": 12 << 10} {
			t.Run(name+"/"+backend, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					net := newNetwork(t, "a")
					a := net.nodes[0]
					a.db.Pauses.SetEverywhere(history.Pause{Job: "paused", Since: now}, false)
					a.run("1")
					c.add(a)
					a.run("2")
					if page > 0 {
						net = newNetwork(t)
					}
					b := net.start(t, "b")
					if page > 0 {
						a.post(directBoard{page, b})
					}
					b.knows(t, "1", "2")
					wait(compareEvery)
					a.run("3")
					b.knows(t, "1", "2", "3")
					_, paused := b.db.Pause("paused")
					assert.True(t, paused, "the other pause should arrive")
					if c.arrived != nil {
						assert.True(t, c.arrived(b.db), "the record should arrive")
					}
				})
			})
		}
	}
}

func TestBacklogCrossesSlowLinkInSmallBatches(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const jobs = 1000
		net := newNetwork(t)
		net.perByte = time.Second / 32_000
		a := net.start(t, "a")
		for _, job := range names("job", jobs) {
			a.db.AddRun(history.Run{ID: job, Job: job, Node: "a", StartedAt: time.Now(), FinishedAt: time.Now(), Outcome: history.Success})
		}
		b := net.start(t, "b")
		wait(time.Minute)
		for _, job := range names("job", jobs) {
			if len(b.db.ClusterRuns(job, 1)) == 0 {
				t.Fatalf("the run of %s has not arrived", job)
			}
		}
		net.mu.Lock()
		defer net.mu.Unlock()
		if net.largest > 2*firstBatch {
			t.Errorf("a message has %d bytes, want at most %d", net.largest, 2*firstBatch)
		}
	})
}
