package gossip

import (
	"maps"
	"slices"
	"testing"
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

func TestOnlyCurrentVersionsGetAShortlist(t *testing.T) {
	workers, _ := poolOf(webServers(3))
	workers = append(workers, election.Distant{Name: "ordinary"})
	scope := Scope{Pool: &Pool{workers}, RemovedHolders: []string{"gone"}}
	b := newBriefer(wireState{NodeName: "a"}, new(Pinned))
	b.listed = map[string]time.Time{"web0001": time.Now()}

	short, whole := b.briefingFor("web0000", scope, true), b.briefingFor("web0000", scope, false)
	assert.Equal(t, []string{"web0001", "ordinary"}, lists.Map(short.pool.entries, poolEntry.name), "shortlist")
	assert.Equal(t, []string{"gone"}, short.brief.Removed, "removed holders")
	assert.Len(t, whole.pool.entries, len(workers), "list for an earlier version")
	assert.Equal(t, brief{Scope: scope, RosterHint: whole.brief.RosterHint}, whole.brief, "brief for an earlier version")
}
