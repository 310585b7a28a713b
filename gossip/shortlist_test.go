package gossip

import (
	"maps"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/lists"
)

func TestWorkerStaysOnTheShortlistForAWhile(t *testing.T) {
	var s shortlist
	view, began := election.NewView(election.State{NodeName: "a"}), time.Now()
	listedAt := func(d time.Duration, holders ...string) []string {
		return slices.Sorted(maps.Keys(s.update(view, &Contest{Holders: holders}, began.Add(d))))
	}
	assert.Equal(t, []string{"web1"}, listedAt(0, "web1"), "during the run")
	assert.Equal(t, []string{"web1", "web2"}, listedAt(time.Hour, "web2"), "after the run")
	assert.Equal(t, []string{"web1", "web2"}, listedAt(time.Hour+shortlistLinger-time.Second, "web2"), "within the time")
	assert.Equal(t, []string{"web2"}, listedAt(time.Hour+shortlistLinger, "web2"), "after the time")
}

func TestMissingWorkerIsListedOnlyWhileItIsMissing(t *testing.T) {
	var s shortlist
	contest := &Contest{Rankings: []election.Ranking{{Job: "job", Workers: []string{"web1"}, Count: 3, RunsAlone: true}}}
	listedWith := func(status election.Status) map[string]bool {
		worker := election.Peer{NodeName: "web1", Worker: true, Status: status, NoSharedJobs: true}
		return s.update(election.NewView(election.State{NodeName: "a", Peers: []election.Peer{worker}}), contest, time.Now())
	}
	assert.Equal(t, map[string]bool{"web1": true}, listedWith(election.StatusUnreachable), "while the worker is missing")
	assert.Empty(t, listedWith(election.StatusAgreed), "after the worker has answered")
}

func TestShortlistWaitsForTheFirstCandidatesToSwitch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		refreshed := make(chan struct{})
		s := shortlist{refresh: func() { close(refreshed) }}
		contest := &Contest{Rankings: []election.Ranking{{Job: "job", Workers: []string{"web1", "web2"}, Count: 1}}}
		listedWith := func(jobSet string, first election.Status) []string {
			view := election.NewView(election.State{NodeName: "a", JobSetID: jobSet, ConfiguredSize: 1, Peers: []election.Peer{
				{NodeName: "web1", Worker: true, Status: first, MutualAgreeing: []string{"a"}},
				{NodeName: "web2", Worker: true, Status: election.StatusAgreed, MutualAgreeing: []string{"a"}},
			}})
			return slices.Sorted(maps.Keys(s.update(view, contest, time.Now())))
		}
		assert.Equal(t, []string{"web1"}, listedWith("old", election.StatusAgreed), "before the switch")
		assert.Equal(t, []string{"web1"}, listedWith("new", election.StatusSyncing), "during the switch")
		<-refreshed
		assert.Equal(t, []string{"web1", "web2"}, listedWith("new", election.StatusSyncing), "after the switch")
	})
}

func TestWorkerGetsAShortlist(t *testing.T) {
	workers, _ := poolOf(webServers(3))
	workers = append(workers, election.IndirectWorker{Name: "ordinary"})
	scope := Scope{Pool: &Pool{workers}, Contest: new(Contest), RemovedHolders: []string{"gone"}}
	b := newBriefer(wireState{NodeName: "a"}, new(Pinned))
	b.listed = map[string]bool{"web0001": true}

	short := b.briefingFor("web0000", scope)
	assert.Equal(t, []string{"web0001", "ordinary"}, lists.Map(short.pool.entries, poolEntry.name), "shortlist")
	assert.Equal(t, []string{"gone"}, short.brief.Removed, "removed holders")
}
