package httpapi

import (
	"reflect"
	"sync"
	"time"

	"github.com/yacron2/yacron2/agent/apirecord"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/feed"
	"github.com/yacron2/yacron2/agent/inspect"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
)

// eventsKept is how many of the newest events are kept.
const eventsKept = 4096

// Events converts agent events to API events and buffers the newest.
type Events struct {
	node  func() string
	feed  *feed.Feed
	state func() (*election.View, error) // of the cluster

	mu      sync.Mutex // held while views are compared
	role    api.Role   // in the newest event
	members map[string]api.Member
}

// NewEvents returns the events of the node with a name. state returns the newest view of
// the cluster, or nil and why there is none. Event IDs begin with epoch, which differs
// between processes.
func NewEvents(epoch string, node func() string, state func() (*election.View, error)) *Events {
	return &Events{node: node, feed: feed.New(epoch, eventsKept), state: state}
}

// eventKinds maps the dispatcher events that the API publishes to their names.
var eventKinds = map[scheduler.EventKind]string{
	scheduler.RunStarted:   api.EventRunStarted,
	scheduler.RunFinished:  api.EventRunFinished,
	scheduler.RunReplaced:  api.EventRunReplaced,
	scheduler.RunAbandoned: api.EventRunAbandoned,
	scheduler.FiringMissed: api.EventMissed,
}

// Observe handles a dispatcher event.
func (e *Events) Observe(event scheduler.Event) {
	if event.Kind == scheduler.ViewChanged {
		e.ViewChanged()
	}
	kind, ok := eventKinds[event.Kind]
	if !ok {
		return
	}
	out := api.Event{
		Kind: kind, At: api.At(event.At), RunID: event.RunID, Trigger: string(event.Trigger), Firing: api.At(event.Firing),
		Attempt: event.Attempt, By: event.By, PID: event.PID, Permanent: event.Permanent, RetryAt: api.At(event.RetryAt),
	}
	if event.Job != nil {
		out.Job = event.Job.Name
	}
	if event.Run != nil {
		out.Run = new(apirecord.Run(*event.Run))
	}
	if event.Missed != nil {
		out.Missed = new(apirecord.Missed(*event.Missed))
	}
	e.publish(out)
}

// maxEventAge is the maximum age of a remote record that produces an event. A node that reconnects receives
// all the old records that it missed.
const maxEventAge = time.Minute

// OnRemoteRecords adds events for the records of other nodes, for clients with cluster scope.
func (e *Events) OnRemoteRecords(news []history.Entry) {
	for i := range news {
		if event, ok := remoteEvent(&news[i]); ok && time.Since(event.At.Time) < maxEventAge {
			e.feed.Add(feed.Message{Kind: event.Kind, Job: event.Job, Remote: true, JSON: feed.JSON(&event)})
		}
	}
}

// Paused adds events for new decisions on the pauses of all nodes.
func (e *Events) Paused(news []history.ClusterPause) {
	for _, p := range news {
		if time.Since(p.Since) < maxEventAge {
			e.PauseChanged(p.Pause, p.Over)
		}
	}
}

// PauseChanged adds an event for a pause, or for its end if over is true.
func (e *Events) PauseChanged(p history.Pause, over bool) {
	event := api.Event{Kind: api.EventPaused, At: api.At(p.Since), Pause: inspect.APIPause(&p)}
	if over {
		event.Kind = api.EventResumed
	}
	if !p.Pattern {
		event.Job = p.Job
	}
	e.publish(event)
}

// remoteEvent returns the event for a record of another node; false if there is none.
func remoteEvent(n *history.Entry) (api.Event, bool) {
	switch r := n.Run; {
	case n.Missed != nil:
		m := apirecord.Missed(*n.Missed)
		return api.Event{Kind: api.EventMissed, At: m.At, Node: n.Missed.Node, Job: n.Missed.Job, Missed: &m}, true
	case r == nil, n.Dropped && n.Number == 0:
		return api.Event{}, false
	case n.Dropped:
		return api.Event{Kind: api.EventRunReplaced, At: api.At(time.Now()), Node: r.Node, Job: r.Job, RunID: r.ID}, true
	default:
		event := api.Event{
			Kind: api.EventRunStarted, At: api.At(r.StartedAt), Node: r.Node, Job: r.Job, RunID: r.ID,
			Trigger: r.Trigger, Firing: api.At(r.Firing), Attempt: r.Attempt, By: r.By,
		}
		if r.Outcome != "" {
			event.Kind = api.EventRunFinished
			event.At = api.At(r.FinishedAt)
			event.Run = new(apirecord.Run(*r))
			event.RetryAt = api.At(r.RetryAt)
			event.Permanent = r.Outcome == history.Failure && r.RetryAt.IsZero()
		}
		return event, true
	}
}

func (e *Events) publish(event api.Event) {
	event.Node = e.node()
	e.feed.Add(feed.Message{Kind: event.Kind, Job: event.Job, JSON: feed.JSON(&event)})
}

// ViewChanged compares the newest view with the previous one, and adds events for what differs.
func (e *Events) ViewChanged() {
	e.mu.Lock()
	defer e.mu.Unlock()
	view, failure := e.state()
	c := inspect.APICluster(view, failure)
	at := api.At(time.Now())
	role := api.Role{
		Enabled: c.Enabled, Leader: c.Leader, IsLeader: c.IsLeader, Quorate: c.Quorate, Conflict: c.Conflict, Stopping: c.Stopping,
		ConflictNames: c.ConflictNames, ConflictingSizes: c.ConflictingSizes, ConflictingPolicies: c.ConflictingPolicies, Error: c.Error,
	}
	if view != nil {
		role.Drained = view.State().Drained
	}
	if !reflect.DeepEqual(role, e.role) {
		e.role = role
		e.publish(api.Event{Kind: api.EventRole, At: at, Role: &role})
	}
	before := e.members
	e.members = make(map[string]api.Member, len(c.Peers))
	for _, p := range c.Peers {
		m := api.Member{Host: p.Host, NodeName: p.NodeName, Status: p.Status, LastError: p.LastError, Stopping: p.Stopping, Clock: p.Clock}
		e.members[p.Host] = m
		// Error text and clock skew change constantly, so they do not trigger events.
		if old, ok := before[p.Host]; !ok || old.Status != m.Status || old.NodeName != m.NodeName || old.Stopping != m.Stopping ||
			clockOff(&old) != clockOff(&m) {
			e.publish(api.Event{Kind: api.EventMember, At: at, Member: &m})
		}
	}
}

func clockOff(m *api.Member) bool { return m.Clock != nil && m.Clock.Excessive }

// Reloaded adds an event for an attempt to load the configuration. cfg is in effect.
func (e *Events) Reloaded(status inspect.LoadStatus, cfg *config.Config) {
	out := &api.Reload{
		State: api.ConfigLoaded, Trigger: status.Trigger, By: status.By, JobSetID: cfg.JobSetID, Jobs: len(cfg.Jobs),
		Errors: len(status.Problems.Errors()), Warnings: len(status.Problems.Warnings()),
	}
	if status.Failure != nil {
		out.State, out.Errors = api.ConfigFailed, max(out.Errors, 1)
	}
	e.publish(api.Event{Kind: api.EventReload, At: api.At(status.At), Reload: out})
}
