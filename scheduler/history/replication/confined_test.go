package replication

import (
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/scheduler/history"
)

// A confined worker can write any number of lost runs, and a relay lists those as running.
func TestManyLostRunsFitIntoAMessage(t *testing.T) {
	const runs = 27_000
	b := history.Batch{ReplicaID: "web1", Node: "web1", Upto: runs}
	for i := range uint64(runs) {
		run := &history.Run{ID: fmt.Sprintf("%032x", i), Job: strconv.FormatUint(i%2000, 10), Outcome: history.Lost, StartedAt: time.Now()}
		run.FinishedAt = run.StartedAt
		b.Entries = append(b.Entries, history.Entry{Number: i + 1, Run: run})
	}
	r := &Replicator{cfg: Config{History: history.NewMemory(), Node: func() string { return "a" }}, log: hclog.NewNullLogger()}
	r.cfg.History.Replica.Merge(b)
	if _, data, err := r.batch("web1", runs-1, maxBody); err != nil || len(data) > maxBody {
		t.Errorf("%d bytes, %v", len(data), err)
	}
}

// The guard omits the empty list of jobs of such a worker.
func TestWorkerWithoutSharedJobsIsRemindedOfPauses(t *testing.T) {
	worker := &peer{process: "web1", wake: make(chan struct{}, 1)}
	r := &Replicator{peers: map[string]*peer{worker.process: worker}}
	r.follow(worker.process, nil)

	r.remindAll()
	assert.True(t, worker.needsFetch.Load(), "the worker should be told to fetch")
}
