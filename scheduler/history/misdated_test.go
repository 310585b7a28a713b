package history

import (
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestStoredRunFromTheYear10000IsRepairedOnce(t *testing.T) {
	path := filepath.Join(t.TempDir(), "history.db")
	h := openPath(t, path)
	late := time.Date(9999, 12, 31, 23, 30, 0, 0, time.FixedZone("", -3600))
	run := Run{ID: "1", Job: "j", Node: "web", Outcome: Failure, FinishedAt: late}
	must(t, h.Close())
	writeAsEarlierVersion(t, path, map[key]any{runKey(&record[Run]{replicaID: "0000000000000011", number: 1}): run})

	var ends [2]time.Time
	for i := range ends {
		h = openPath(t, path)
		ends[i] = h.ClusterRuns("j", 1)[0].FinishedAt
		must(t, h.Close())
	}
	if ends[0].After(time.Now()) || !ends[1].Equal(ends[0]) {
		t.Errorf("after each restart, the run has ended at %v", ends)
	}
}

func TestEndedProblemsOfOneNodeLeaveRoomForOthers(t *testing.T) {
	h := NewMemory()
	h.Alarms.limit = 4 * endedPerNode
	set := func(key, node string, over bool) {
		h.Alarms.Set(Alarm{Job: key, Problem: "1", Resolved: over, Notified: true, Subject: AlarmSubject{Kind: "trouble", Node: node}})
	}
	set("open", "web", false)
	set("other", "db", true)
	for n := range h.Alarms.limit {
		set(fmt.Sprint(n), "web", true)
	}
	h.swept = time.Time{}
	must(t, h.change(h.sweep))
	assert.Len(t, h.Alarms.byKey, endedPerNode+2, "remaining alarms")
	assert.NotNil(t, h.Alarms.Of("open"), "the open alarm should be kept")
	assert.NotNil(t, h.Alarms.Of("other"), "the other node's alarm should be kept")
}

func TestEndedProblemsOfManyNodesLeaveRoom(t *testing.T) {
	h := NewMemory()
	h.Alarms.limit = 100
	for n := range h.Alarms.limit {
		subject := AlarmSubject{Kind: "trouble", Node: fmt.Sprint("web", n%10)}
		h.Alarms.Set(Alarm{Job: fmt.Sprint(n), Problem: "1", Resolved: true, Notified: true, Subject: subject})
	}
	h.swept = time.Time{}
	must(t, h.change(h.sweep))
	assert.Len(t, h.Alarms.byKey, h.Alarms.limit/2, "remaining alarms")
}
