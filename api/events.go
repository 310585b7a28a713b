package api

import (
	"context"
	"strings"
)

// The kinds of events in GET /events.
const (
	EventRunStarted   = "run-started"
	EventRunFinished  = "run-finished"  // Run is set
	EventRunReplaced  = "run-replaced"  // by a newer run; there is no record of it
	EventRunAbandoned = "run-abandoned" // a retry was given up; Run is set
	EventMissed       = "missed"        // a firing did not run; Missed is set
	EventRole         = "role"          // leadership, quorum or a conflict changed; Role is set
	EventMember       = "member"        // a peer's status or clock changed; Member is set
	EventReload       = "reload"        // the configuration was read; Reload is set
	EventPaused       = "paused"        // one or more jobs were paused; Pause is set
	EventResumed      = "resumed"       // a pause was ended; Pause says by whom
	EventLost         = "lost"          // events are missing here; Lost is set
)

// EventKinds lists every kind.
func EventKinds() []string {
	return []string{
		EventRunStarted, EventRunFinished, EventRunReplaced, EventRunAbandoned, EventMissed,
		EventRole, EventMember, EventReload, EventPaused, EventResumed, EventLost,
	}
}

// Event is one thing that happened on the answering node. Its kind says which of the
// pointers is set.
type Event struct {
	// ID lets a client resume after this event; see EventFilter. It is not part of the JSON encoding.
	ID string `json:"-"`

	Kind string  `json:"kind"`
	At   Instant `json:"at"`
	Node string  `json:"node"`

	// The following fields are set for events about a run or a firing.
	Job       string  `json:"job,omitempty"`
	RunID     string  `json:"run_id,omitempty"`
	Trigger   string  `json:"trigger,omitempty"`
	Firing    Instant `json:"firing,omitzero"`
	Attempt   int     `json:"attempt,omitempty"`
	By        string  `json:"by,omitempty"` // who asked for a manual start
	PID       int     `json:"pid,omitempty"`
	Permanent bool    `json:"permanent,omitempty"` // a failure, and no retry follows
	RetryAt   Instant `json:"retry_at,omitzero"`

	Run    *Run    `json:"run,omitempty"`
	Missed *Missed `json:"missed,omitempty"`
	Role   *Role   `json:"role,omitempty"`
	Member *Member `json:"member,omitempty"`
	Reload *Reload `json:"reload,omitempty"`
	Pause  *Pause  `json:"pause,omitempty"`
	// Lost is the number of events missing before the next one, 0 if unknown.
	Lost *int `json:"lost,omitempty"`
}

// Role is this node's state in its cluster.
type Role struct {
	Enabled  bool       `json:"enabled"` // the node is part of a cluster
	Leader   NullString `json:"leader"`
	IsLeader bool       `json:"is_leader"`
	Quorate  bool       `json:"quorate"`
	Conflict bool       `json:"conflict"`
	Stopping bool       `json:"stopping,omitempty"`
	Drained  []string   `json:"drained,omitempty"` // the names of all drained nodes

	ConflictNames       []string `json:"conflict_names,omitempty"`
	ConflictingSizes    []int    `json:"conflicting_sizes,omitempty"`
	ConflictingPolicies []string `json:"conflicting_policies,omitempty"`
	Error               string   `json:"error,omitempty"` // why the node could not join its configured cluster
}

// Member is a peer whose status changed, or whose clock skew exceeded the limit or recovered.
type Member struct {
	Host      string     `json:"host"`
	NodeName  NullString `json:"node_name"`
	Status    string     `json:"status"`
	LastError NullString `json:"last_error"`
	Stopping  bool       `json:"stopping,omitempty"`
	Clock     *Clock     `json:"clock,omitempty"` // absent if it is not known
}

// Reload is the result of an attempt to load the configuration.
type Reload struct {
	State    string `json:"state"`        // loaded or failed
	Trigger  string `json:"trigger"`      // as in ConfigStatus
	By       string `json:"by,omitempty"` // who requested it through the API
	JobSetID string `json:"job_set_id"`
	Jobs     int    `json:"jobs"`
	Errors   int    `json:"errors"`
	Warnings int    `json:"warnings"`
}

// EventFilter says which events to follow.
type EventFilter struct {
	Job   string   // empty selects all events, including those without a job
	Kinds []string // empty selects all kinds
	// After resumes after the event with this ID, replaying later events that the agent still retains. ""
	// starts with new events.
	After string
	// Last is the number of recent events to replay first, at most 4096. It is ignored if After is set.
	Last int
}

// Events streams the agent's events, and the runs of all nodes if c has cluster scope. It returns when
// take fails, ctx is done or the agent disconnects. The error is never nil.
func (c *Client) Events(ctx context.Context, filter EventFilter, take func(Event) error) error {
	path := withQuery("/events", "job", filter.Job, "kind", strings.Join(filter.Kinds, ","), "last", countParam(filter.Last))
	return c.events(ctx, c.scoped(path), filter.After, func(m message) error {
		event, err := decode[Event](c.address, m.data)
		if err != nil {
			return err
		}
		event.ID = m.id
		return take(event)
	})
}

// LogLevels lists the agent's log levels, most verbose first.
func LogLevels() []string { return []string{"trace", "debug", "info", "warn", "error"} }

// AgentLine is one line of an agent's own log.
type AgentLine struct {
	// ID lets a client resume after this line; see MonitorFilter. It is not part of the JSON encoding.
	ID string `json:"-"`

	At        Instant           `json:"at"`
	Level     string            `json:"level"`
	Component string            `json:"component"` // the part of the agent that logged the line, if any
	Message   string            `json:"message"`
	Fields    map[string]string `json:"fields,omitempty"`
	// Lost is set on a placeholder for missing lines. It is the number of missing lines at all log levels, or
	// 0 if the number is unknown.
	Lost *int `json:"lost,omitempty"`
}

// MonitorFilter says which lines to follow.
type MonitorFilter struct {
	Level string // the minimum level; the default is info
	Last  int    // number of retained lines to replay first
	// After resumes after the line with this ID, replaying later lines that the agent still retains. It
	// overrides Last.
	After string
}

// Monitor streams the agent's log, which requires a token with operate permission. It returns when take
// fails, ctx is done or the agent disconnects. The error is never nil.
func (c *Client) Monitor(ctx context.Context, filter MonitorFilter, take func(AgentLine) error) error {
	if filter.After != "" {
		filter.Last = 0
	}
	path := withQuery("/monitor", "level", filter.Level, "last", countParam(filter.Last))
	return c.events(ctx, path, filter.After, func(m message) error {
		line, err := decode[AgentLine](c.address, m.data)
		if err != nil {
			return err
		}
		line.ID = m.id
		return take(line)
	})
}
