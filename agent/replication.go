package agent

import (
	"encoding/json"
	"time"

	"github.com/yacron2/yacron2/agent/alarm"
	"github.com/yacron2/yacron2/agent/httpapi"
	"github.com/yacron2/yacron2/agent/notifier"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/replication"
)

// replicatorConfig holds the dependencies of the replication of the history.
type replicatorConfig struct {
	storage    storage
	dispatcher *scheduler.Dispatcher
	events     *httpapi.Events
	losses     *notifier.LossReporter
	alarms     *alarm.Watcher
	view       func() *election.View
	answer     func(from string, request json.RawMessage) (json.RawMessage, error) // handles the requests of package peer
}

func newReplicator(b *base, c replicatorConfig) *replication.Replicator {
	records := c.storage.history
	return replication.New(replication.Config{
		Node:       b.node,
		History:    records,
		Logger:     b.logs.Root,
		Compared:   c.storage.archive.CatchUp,
		Overflowed: c.storage.archive.CatchUpConfined,
		Indirect:   func() map[string]string { return indirectReplicaIDs(c.view()) },
		Members:    func() []string { return peerNames(c.view()) },
		Jobs:       func() []string { return jobNames(b.config.Load()) },
		Output: func(job, id string) ([]history.Line, error) {
			if log, newest, ok := c.dispatcher.Logs(job); ok && newest == id { // the run may still be in progress
				return history.LastLines(log), nil
			}
			return records.Output(job, id)
		},
		Answer: func(process string, request json.RawMessage) (json.RawMessage, error) {
			from := ""
			if p := peerOf(c.view(), process); p != nil {
				from = p.NodeName
			}
			return c.answer(from, request)
		},
		Votes: func(process string) bool {
			p := peerOf(c.view(), process)
			return p != nil && !p.Worker
		},
		Removed:      func(node string) bool { return scheduler.GivenUp(c.view(), node) },
		GivenUpAfter: func(run *history.Run) time.Duration { return c.dispatcher.GivenUpAfter(run) },
		Seen: func() *history.Seen {
			seen := c.alarms.Offer()
			seen.Volatile = !b.durable()
			return &seen
		},
		Paused: func(news []history.ClusterPause) {
			c.dispatcher.PausesChanged()
			c.events.Paused(news)
		},
		OnRemoteRecords: func(news []history.Entry) {
			c.dispatcher.OnRemoteRecords(news)
			c.events.OnRemoteRecords(news)
			c.losses.OnRemoteRecords(news)
		},
	})
}

// peerNames returns the names of the other members. The view may be nil.
func peerNames(view *election.View) (names []string) {
	if view == nil {
		return nil
	}
	for _, p := range view.Peers() {
		names = append(names, p.NodeName)
	}
	return names
}
