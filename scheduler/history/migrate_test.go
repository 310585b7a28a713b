package history

import (
	"cmp"
	"encoding/json"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	bolt "go.etcd.io/bbolt"
)

func TestMigrateRecord(t *testing.T) {
	for name, tt := range map[string]struct{ old, added string }{
		"success":        {`{"run":{"outcome":"success"}}`, `{}`},
		"other miss":     {`{"missed":{"code":"late","reason":"too late"}}`, `{}`},
		"unclaimed":      {`{"missed":{"code":"unclaimed"}}`, `{"missed":{"once":true}}`},
		"refused start":  {`{"missed":{"reason":"manual start: it runs"}}`, `{"missed":{"manual":true}}`},
		"out of reach":   {`{"missed":{"reason":"late; a node that is out of reach may have run it"}}`, `{"missed":{"doubt":"out-of-reach"}}`},
		"shutdown":       {`{"run":{"fail_reason":"cancelled: the agent was stopped"}}`, `{"run":{"code":"shutdown"}}`},
		"parameter":      {`{"run":{"notes":["started with DAY=1"]}}`, `{"run":{"values":{"unknown":["DAY"]}}}`},
		"job of a host":  {`{"note":{"kind":"host-job"}}`, `{"note":{"host_job":true}}`},
		"standard error": {`{"run":{"fail_reason":"failsWhen=producesStderr and stderr is not empty"}}`, `{"run":{"failure":{"rule":"producesStderr"}}}`},
		"moved": {
			`{"missed":{"reason":"it was pending when the job was moved to another chain, which may have run it"}}`,
			`{"missed":{"doubt":"moved"}}`,
		},
		"timeout": {
			`{"run":{"fail_reason":"failsWhen=nonzeroReturn and retcode=-100","notes":["ended by its executionTimeout of 2s"]}}`,
			`{"run":{"failure":{"rule":"nonzeroReturn","noted":true,"timeout":2000000000}}}`,
		},
		"out of memory": {
			`{"run":{"fail_reason":"failsWhen=nonzeroReturn and retcode=137 (out of memory)","notes":["out of memory: killed"]}}`,
			`{"run":{"out_of_memory":true,"failure":{"rule":"nonzeroReturn","noted":true}}}`,
		},
		"manual run of a firing": {
			`{"run":{"trigger":"manual","firing":"2031-03-01T11:00:00Z","started":"2031-03-01T12:00:00Z","outcome":"success","exit_code":0}}`,
			`{"run":{"repeat":"2031-03-01T12:00:00Z"}}`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			var got, want Record
			require.NoError(t, json.Unmarshal([]byte(tt.old), &got))
			require.NoError(t, json.Unmarshal([]byte(tt.old), &want))
			require.NoError(t, json.Unmarshal([]byte(tt.added), &want))
			assert.Equal(t, tt.added != `{}`, got.Migrate(), "whether the record has changed")
			assert.Equal(t, want, got)
			assert.False(t, got.Migrate(), "a second migration should change nothing")
		})
	}
}

const oldFailure = `{"id":"old","job":"j","node":"a","outcome":"failure","exit_code":3,"fail_reason":"failsWhen=nonzeroReturn and retcode=3"}`

// writeAsEarlierVersion adds values to a file as versions 0.3 to 0.10 do, which keep keyMigrated without reading it.
func writeAsEarlierVersion(t *testing.T, path string, values map[key]any) {
	t.Helper()
	db, err := bolt.Open(path, 0o600, nil)
	require.NoError(t, err)
	defer db.Close()
	require.NoError(t, db.Update(func(tx *bolt.Tx) (err error) {
		for k, value := range values {
			err = cmp.Or(err, writeValue(tx, k, value))
		}
		return cmp.Or(err, progress{Number: 100, Alive: time.Now(), Aged: time.Now()}.write(tx))
	}))
}

func TestMigrationsRunAgainAfterADowngrade(t *testing.T) {
	path := filepath.Join(t.TempDir(), "history.db")
	require.NoError(t, openNode(t, path, "a").Close())
	var failure Run
	require.NoError(t, json.Unmarshal([]byte(oldFailure), &failure))
	failure.FinishedAt = time.Now()
	alarm := storedAlarm{Alarm: Alarm{Check: "no-quorum", Revision: 1, Problem: "open", At: time.Now()}}
	writeAsEarlierVersion(t, path, map[key]any{
		{bucketRuns, string(encodeNumber(7))}: failure,
		{bucketValues, JournalPrefix + "1"}:   []byte(`{"ID":"1","Attempt":2,"Cancelled":"replaced by a newer run"}`),
		clusterKey(kindAlarm, alarm.key()):    alarm,
		{bucketValues, machineEntriesValue}:   []byte(`[{"name":"n","id":"new","replaced":"old"}]`),
	})

	for range 2 {
		h := openNode(t, path, "a")
		require.Len(t, h.Runs("j"), 1, "runs")
		assert.Equal(t, "exited with code 3", h.Runs("j")[0].Cause())
		assert.JSONEq(t, `{"ID":"1","Attempt":2,"Cancelled":"replaced by a newer run","CancelCode":"replaced"}`, string(h.LocalKV.Get(JournalPrefix+"1")))
		assert.True(t, h.Alarms.Get(ClusterJob, "no-quorum", "").Open(), "the alarm of the cluster should be open")
		assert.Empty(t, h.Alarms.Of(""), "alarms without a job")
		assert.Equal(t, []string{"old"}, h.storedEntries(machineEntriesValue)[0].FormerIDs, "former IDs of the crontab entry")
		require.NoError(t, h.Close())
	}
}

func TestRecordOfAnEarlierVersionIsCompletedOnArrival(t *testing.T) {
	failure := &Run{FinishedAt: time.Now()}
	require.NoError(t, json.Unmarshal([]byte(oldFailure), failure))
	h := NewMemory()
	h.Replica.Merge(Batch{ReplicaID: "peer", Node: "a", Upto: 1, Entries: []Entry{{Number: 1, Run: failure}}})
	runs := h.ClusterRuns("j", 1)
	require.Len(t, runs, 1, "runs")
	assert.Equal(t, "exited with code 3", runs[0].Cause())
}

func TestRenameOfThePreviousVersionKeepsItsState(t *testing.T) {
	path := filepath.Join(t.TempDir(), "history.db")
	require.NoError(t, openNode(t, path, "a").Close())
	writeAsEarlierVersion(t, path, map[key]any{{bucketValues, "renamed jobs"}: []byte(`{"web-warm":{"from":"warm","at":"2027-01-01T00:00:00Z"}}`)})

	h := openNode(t, path, "a")
	naming := h.Names().Naming("web-warm")
	assert.EqualValues(t, "web-warm", naming.ID, "ID")
	assert.Equal(t, "warm", naming.From, "former name")
	require.NoError(t, h.Close())
}
