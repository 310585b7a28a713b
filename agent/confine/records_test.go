package confine

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/replication"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func runID(n int) string { return fmt.Sprintf("%032x", n) }

// submit returns the entries of web1 that count.
func (v *voter) submit(entries ...history.Entry) ([]history.Entry, error) {
	b := history.Batch{ReplicaID: web1ReplicaID, Node: "web1", Entries: entries}
	err := v.sender("web1").ownChanges(&b)
	return b.Entries, err
}

func TestEntries(t *testing.T) {
	fresh, ofWeb2, begun := runID(1), runID(2), runID(3)
	v := newVoter(t)
	v.history.Replica.MergeEssentials([]history.Essential{
		{ReplicaID: web2ReplicaID, Entry: history.Entry{Number: 1, Run: &history.Run{ID: ofWeb2, Job: "sitemap", Node: "web2"}}},
		{ReplicaID: web2ReplicaID, Entry: history.Entry{Number: 2, Run: &history.Run{ID: runID(4), Job: "sitemap", Node: "web2", Outcome: history.Failure}}},
		{ReplicaID: web1ReplicaID, Entry: history.Entry{Number: 1, Run: &history.Run{ID: begun, Job: "backup", Node: "web1"}}},
	})
	run := func(r history.Run) history.Entry {
		r.Outcome = history.Success
		return history.Entry{Run: &r}
	}
	miss := func(m history.Missed) history.Entry { return history.Entry{Missed: &m} }
	alarm := func(job, node string, revision uint64) history.Entry {
		return history.Entry{Alarm: &history.Alarm{Job: job, Node: node, Check: "late", Revision: revision}}
	}
	annotation := func(kind, job, node string) history.Entry {
		return history.Entry{Annotation: &history.Annotation{ID: ofWeb2, Kind: kind, Job: job, Node: node}}
	}

	allowed := map[string]history.Entry{
		"run of its Leader job":          run(history.Run{ID: fresh, Job: "sitemap", Node: "web1"}),
		"run of its EveryNode job":       run(history.Run{ID: fresh, Job: "rotate", Node: "web1"}),
		"run of its own job":             run(history.Run{ID: fresh, Job: "backup", Node: "web1", HostJob: true}),
		"end of a run of a lost job":     run(history.Run{ID: begun, Job: "backup", Node: "web1"}),
		"drop in the batch of its start": {Run: &history.Run{ID: fresh, Job: "sitemap"}, Dropped: true},
		"miss of its Leader job":         miss(history.Missed{Job: "sitemap", Node: "web1", Once: true}),
		"alarm on its host":              alarm("rotate", "web1", 1),
		"alarm of its Leader job":        alarm("sitemap", "", 1),
		"skip of its job":                annotation(history.SkipKind, "sitemap", "web1"),
		"self-report":                    annotation("self-report", "", "web1"),
	}
	leftOut := map[string]history.Entry{
		"nothing":                        {},
		"run of another job":             run(history.Run{ID: fresh, Job: "backup", Node: "web1"}),
		"end of its retry elsewhere":     run(history.Run{ID: begun, Job: "backup", Node: "web1", Attempt: 2, SeenToEnd: true}),
		"end of a backfill elsewhere":    run(history.Run{ID: begun, Job: "backup", Node: "web1", Request: 7, SeenToEnd: true}),
		"run of another node":            run(history.Run{ID: fresh, Job: "sitemap", Node: "web2"}),
		"run with another node's ID":     run(history.Run{ID: ofWeb2, Job: "sitemap", Node: "web1"}),
		"own job with that ID":           run(history.Run{ID: ofWeb2, Job: "mine", Node: "web1", HostJob: true}),
		"own job with an ended run's ID": run(history.Run{ID: runID(4), Job: "mine", Node: "web1", HostJob: true}),
		"inferred run of another host":   run(history.Run{ID: fresh, Job: "rotate", Node: "db", Inferred: true}),
		"drop of another node's run":     {Run: &history.Run{ID: ofWeb2, Job: "sitemap", Node: "web1"}, Dropped: true},
		"miss of another node":           miss(history.Missed{Job: "rotate", Node: "db"}),
		"own miss for the cluster":       miss(history.Missed{Job: "backup", Node: "web1", HostJob: true, Code: "unclaimed"}),
		"alarm on another host":          alarm("rotate", "db", 1),
		"alarm of another job":           alarm("backup", "", 1),
		"alarm of the cluster":           alarm("\ncluster", "web1", 1),
		"alarm that stays for ever":      alarm("sitemap", "", math.MaxUint64),
		"skip of another job":            annotation(history.SkipKind, "backup", "web1"),
		"tombstone of another's run":     annotation(history.TombstoneKind, "sitemap", "web1"),
		"pause of another job":           annotation(history.NodePauseKind, "backup", "web1"),
		"self-report of another node":    annotation("self-report", "", "db"),
		"removal of a member":            annotation("member", "", "web1"),
		"report of a loss":               annotation("loss", "sitemap", "web1"),
		"unknown annotation":             annotation("new", "", "web1"),
	}
	for want, cases := range map[bool]map[string]history.Entry{true: allowed, false: leftOut} {
		for name, e := range cases {
			t.Run(name, func(t *testing.T) {
				if _, ok := v.sender("web1").ownEntry(e); ok != want {
					t.Errorf("allowed: %v", ok)
				}
			})
		}
	}
}

func TestEntryCarriesOneRecord(t *testing.T) {
	got, err := newVoter(t).submit(history.Entry{
		Run:    &history.Run{ID: runID(1), Job: "sitemap", Node: "web1"},
		Missed: &history.Missed{Job: "backup", Node: "db", Once: true},
	})
	require.NoError(t, err)
	require.Len(t, got, 1, "accepted entries")
	assert.Nil(t, got[0].Missed, "second record of the entry")
}

func TestInferredRunLosesTheNameOfItsNode(t *testing.T) {
	lost := &history.Run{ID: runID(1), Job: "sitemap", Node: "web2", Inferred: true, Outcome: history.Lost, StartedAt: time.Now()}
	got, err := newVoter(t).submit(history.Entry{Run: lost})
	require.NoError(t, err)
	require.Len(t, got, 1, "accepted entries")
	assert.Empty(t, got[0].Run.Node, "node of the inferred run")
	assert.Equal(t, history.LostAfterGrant, got[0].Run.Certainty(), "certainty of the inferred run")
}

func TestRecordsOfANewJobWaitForTheReload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := newVoter(t)
		e := history.Entry{Run: &history.Run{ID: runID(1), Job: "new", Node: "web1"}}
		if _, err := v.submit(e); !errors.Is(err, errOtherJobs) {
			t.Fatalf("at first: %v", err)
		}
		<-time.After(reloadWait)
		if got, err := v.submit(e); err != nil || len(got) > 0 {
			t.Fatalf("the record still holds up later ones, or counts: %v, %v", got, err)
		}
	})
}

func TestQuotaDelaysRecordsAndIsATrouble(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := newVoter(t)
		e := history.Entry{Missed: &history.Missed{Job: "sitemap", Node: "web1", Reason: strings.Repeat("x", history.MaxText)}}
		var err error
		for range recordBurst / history.MaxText {
			_, err = v.submit(e)
		}
		if err == nil || len(v.Troubles()) != 1 {
			t.Fatalf("beyond the quota: %v, %q", err, v.Troubles())
		}
		<-time.After(troubleKept)
		if _, err := v.submit(e); err != nil || len(v.Troubles()) > 0 {
			t.Fatalf("later: %v, %q", err, v.Troubles())
		}
	})
}

func TestListsOfAWorkerAreBounded(t *testing.T) {
	for outcome, limit := range map[history.Outcome]int{"": maxRunning, history.Success: maxSubjects} {
		var entries []history.Entry
		for i := range limit + 1 {
			entries = append(entries, history.Entry{Run: &history.Run{ID: runID(i), Job: runID(i), Node: "web1", HostJob: true, Outcome: outcome}})
		}
		if got, err := newVoter(t).submit(entries...); err != nil || len(got) != limit {
			t.Errorf("outcome %q: %d entries, %v", outcome, len(got), err)
		}
	}
}

func TestExcerptHasOnlyItsJobs(t *testing.T) {
	q := replication.ExcerptQuery{From: map[string]uint64{"backup": 0, "rotate": 0, "sitemap": 7}}
	testutil.Must(t, newVoter(t).sender("web1").excerptOfOwnJobs(&q))
	if !maps.Equal(q.From, map[string]uint64{"sitemap": 7}) {
		t.Errorf("it gets %v", q.From)
	}
}

// The record of a folded problem quotes the output of a job, which may have run on a different host.
func TestExcerptOmitsTheRecordsOfOnProblem(t *testing.T) {
	const record = "\nproblem failing\tsitemap\tdb"
	v := newVoter(t)
	v.history.Alarms.Set(history.Alarm{Job: record, Check: "problem", Subject: history.AlarmSubject{Job: "sitemap"}, Fold: history.AlarmFold{Line: "secret"}})

	q := replication.ExcerptQuery{From: map[string]uint64{record: 0, "sitemap": 0}}
	testutil.Must(t, v.sender("web1").excerptOfOwnJobs(&q))
	if records := v.history.Replica.Excerpt(q.From).ByJob; len(records) > 0 {
		t.Errorf("the worker gets %v", records)
	}
}

func TestInferredLossEndsARunInProgress(t *testing.T) {
	v := newVoter(t)
	start := history.Run{ID: runID(1), Job: "sitemap", Node: "web2", StartedAt: time.Now().UTC().Add(-time.Hour)}
	v.history.Replica.MergeEssentials([]history.Essential{{ReplicaID: "web2", Number: 1, Run: &start}})
	require.Len(t, v.history.Running("sitemap"), 1, "runs in progress")

	lost := history.Run{ID: start.ID, Job: start.Job, Node: start.Node, Inferred: true, Outcome: history.Lost, StartedAt: time.Now()}
	got, err := v.submit(history.Entry{Run: &lost})
	require.NoError(t, err)
	require.Len(t, got, 1, "accepted entries")
	assert.True(t, history.Record{Run: got[0].Run}.Replaces(history.Record{Run: &start}), "the loss should replace the start")
	assert.WithinDuration(t, start.StartedAt, got[0].Run.StartedAt, 0, "start of the run")
	assert.Equal(t, start.Node, got[0].Run.Node, "node of the run")
}
