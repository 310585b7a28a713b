package apply

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

// doubtingWorker is a worker whose voter knows no version.
type doubtingWorker struct {
	*testNode
	connected, answers atomic.Bool
	requests           atomic.Int64
}

func newDoubtingWorker(t *testing.T) *doubtingWorker {
	w := &doubtingWorker{testNode: newTestNode(t, t.TempDir(), newKey())}
	w.cfg.NoVote = func() bool { return true }
	w.cfg.Cluster = func() Cluster {
		return Cluster{Needed: 1, Peers: []Peer{{Name: "b", Vote: true, Reachable: w.connected.Load()}}}
	}
	w.cfg.Ask = func(context.Context, string, Request) (Reply, error) {
		w.requests.Add(1)
		if !w.answers.Load() {
			return Reply{}, errors.New("busy")
		}
		return Reply{}, nil
	}
	w.Configured()
	w.Start()
	return w
}

func TestConnectedNodeReportsThatItGetsNoVersion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newDoubtingWorker(t)
		<-time.After(time.Hour)
		assert.Empty(t, w.Trouble(), "problem without a connection")

		w.connected.Store(true)
		<-time.After(doubtLimit - time.Second)
		assert.Empty(t, w.Trouble(), "problem before the limit")
		<-time.After(2 * askMax)
		assert.Equal(t, "cannot get the current version of the applied jobs from the voters: node b: busy; this node runs no applied job", w.Trouble(), "problem")

		w.answers.Store(true)
		<-time.After(askMax)
		assert.Empty(t, w.Trouble(), "problem after an answer")
	})
}

func TestEachNewerCopyCausesOneRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newDoubtingWorker(t)
		w.connected.Store(true)
		w.answers.Store(true)
		requestsAfter := func(observed head) int64 {
			keeper{w.Node}.Observed(observed.encode())
			<-time.After(time.Hour)
			return w.requests.Swap(0)
		}
		assert.EqualValues(t, 1, requestsAfter(head{}), "requests after the start")
		assert.EqualValues(t, 0, requestsAfter(head{}), "requests after a copy of the agreed head")
		assert.EqualValues(t, 1, requestsAfter(head{Version: 1}), "requests after a copy that was never committed")
	})
}

func TestWorkerAsksSlowlyAfterACheckWithoutACommit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newDoubtingWorker(t)
		w.connected.Store(true)
		w.answers.Store(true)
		<-time.After(time.Hour)
		checked := must(w.admit(w.next(w.key, time.Now(), nil)))
		w.answers.Store(false)
		w.requests.Store(0)

		w.spawn(func() { w.resolveUncommitted(checked) })
		<-time.After(checkLimit + commitLimit + time.Minute)
		assert.InDelta(t, 8, w.requests.Load(), 3, "requests to a busy voter within a minute")

		w.answers.Store(true)
		<-time.After(askMax)
		w.requests.Store(0)
		<-time.After(time.Hour)
		assert.Zero(t, w.requests.Load(), "requests after an answer")
	})
}
