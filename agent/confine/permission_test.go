package confine

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/audit"
	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/core/register"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/gossip"
	"github.com/yacron2/yacron2/scheduler/history"
)

func TestRightToRecordExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := newVoter(t)
		accepted := func() bool {
			return v.sender("web1").ownRun(&history.Run{ID: runID(1), Job: "sitemap", Node: "web1", Outcome: history.Success})
		}
		v.change(func() { v.jobs[0].Nodes = election.Selector{"db"} })
		assert.True(t, accepted(), "the worker should be able to record a job that it has just lost")
		<-time.After(rightsLinger + refreshEvery)
		assert.False(t, accepted(), "the right to record the job should have expired")
	})
}

// The session of a removed worker stays open for a moment.
func TestRemovedWorkerHasNoRights(t *testing.T) {
	v := newVoter(t)
	v.change(func() { v.members = v.members[:2] })

	_, err := v.Request("web1", []byte(`{"type":"state"}`))
	assert.ErrorIs(t, err, errNoMember, "request")
	_, err = v.Response("web1", []byte(`{}`))
	assert.ErrorIs(t, err, errNoMember, "response")
	_, err = v.Report("web1", election.Report{})
	assert.ErrorIs(t, err, errNoMember, "report")
	read := register.Message{Requests: []register.Request{{Key: "sitemap"}}}
	assert.Zero(t, v.StoreMessage("web1", read, nil, 0), "message to the store")
	assert.Zero(t, v.Scope("web1"), "scope")
}

func TestWorkerCannotUseTheHistoryOfAnotherNode(t *testing.T) {
	v := newVoter(t)
	web1 := v.sender("web1")
	assert.ErrorIs(t, web1.ownChanges(&history.Batch{ReplicaID: web1ReplicaID, Node: "db"}), ErrRefused, "batch with the name of db")
	assert.ErrorIs(t, web1.ownChanges(&history.Batch{ReplicaID: dbReplicaID, Node: "web1"}), gossip.ErrImpostor, "batch with the replica ID of db")

	_, err := v.Report("web1", election.Report{InstanceID: "1", Members: []election.Member{{InstanceID: "1", Holder: 0xdb}}})
	assert.ErrorIs(t, err, gossip.ErrImpostor, "report with the journal of db")

	assert.Nil(t, v.submitAnnotation(t, "load", "", audit.ConfigLoad{ReplicaID: dbReplicaID}), "load with the replica ID of db")
	own := v.submitAnnotation(t, "load", "", audit.ConfigLoad{ReplicaID: web1ReplicaID})
	assert.Contains(t, string(own), `"no_vote":true`, "the worker's own load should not count for the cluster")
}

func TestArchiveOfAWorkerYieldsOnlyItsOwnRecords(t *testing.T) {
	records := []history.Record{
		{Run: &history.Run{ID: runID(1), Job: "sitemap", Node: "web1", Outcome: history.Success}},
		{Run: &history.Run{ID: runID(2), Job: "backup", Node: "web1", Outcome: history.Success}},
		{Run: &history.Run{ID: runID(3), Job: "sitemap", Node: "web2", Outcome: history.Lost, Inferred: true}},
		{Run: &history.Run{ID: runID(4), Job: "sitemap", Node: "web1", Outcome: history.Success}, Restored: true},
	}
	require.NoError(t, newVoter(t).sender("web1").ownArchivedRecords(&records))
	require.Len(t, records, 1, "accepted records")
	assert.Equal(t, runID(1), records[0].Run.ID, "accepted run")
}

func TestSearchOfAWorkerYieldsOnlyItsOwnRuns(t *testing.T) {
	own := peer.Found{Job: "sitemap", Node: "web1"}
	found := []peer.Found{own, {Job: "sitemap", Node: "web2"}, {Job: "backup", Node: "web1"}}
	require.NoError(t, newVoter(t).sender("web1").ownMatches(&found))
	assert.Equal(t, []peer.Found{own}, found, "accepted matches")
}

func TestOrdersOfAWorkerSuggestNoCommand(t *testing.T) {
	orders := []api.Order{{ID: "1", Command: "yacron2 cluster remove db1"}}
	require.NoError(t, newVoter(t).sender("web1").ownOrders(&orders))
	assert.Equal(t, []api.Order{{ID: "1"}}, orders, "accepted orders")
}

// An alarm from the future would never expire.
func TestAlarmFromTheFutureIsRedated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		alarm := history.Alarm{Job: "sitemap", Check: "late", At: time.Now().AddDate(1, 0, 0)}
		kept, err := newVoter(t).submit(history.Entry{Alarm: &alarm})
		require.NoError(t, err)
		require.Len(t, kept, 1, "accepted entries")
		assert.WithinDuration(t, time.Now(), kept[0].Alarm.At, 0, "time of the alarm")
	})
}
