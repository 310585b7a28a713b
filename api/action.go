package api

import (
	"context"
	"time"
)

// Action is something that a person or a program has done to the jobs or to the cluster.
type Action struct {
	At Instant `json:"at"`
	// Action is a verb such as start, cancel, pause, resume, approve, reject or reload.
	Action string `json:"action"`
	Node   string `json:"node"`             // the node that handled the action
	Job    string `json:"job,omitempty"`    // the name of the job or DAG
	Match  string `json:"match,omitempty"`  // the job name pattern of a pause or a silence
	Labels Labels `json:"labels,omitzero"`  // the labels that narrow Match
	Target string `json:"target,omitempty"` // the node that was acted on

	// Who identifies the caller by token name, by the user name from a proxy, or by the account connected to a
	// Unix socket. It is absent if the caller is anonymous. Auth names the method: token, proxy or socket.
	Who  string `json:"who,omitempty"`
	Auth string `json:"auth,omitempty"`
	// Address is the client's IP address, or the client's account name if it used a token on a Unix socket.
	Address string `json:"address,omitempty"`
	// Via is the kind of client. For a reload without a client, it is the trigger: signal, file, check or
	// start. Claimed is the name that the client gave for itself. Neither field is verified.
	Via     string `json:"via,omitempty"`
	Claimed string `json:"claimed,omitempty"`

	RunID  string  `json:"run_id,omitempty"`
	Firing Instant `json:"firing,omitzero"`
	Detail string  `json:"detail,omitempty"` // a human-readable description

	// Added, Changed and Removed name the jobs that a reload has affected. If the lists are truncated, Detail
	// says so.
	Added   []string `json:"added,omitempty"`
	Changed []string `json:"changed,omitempty"`
	Removed []string `json:"removed,omitempty"`
}

// ActionPage is the response to GET /actions.
type ActionPage struct {
	Actions    []Action `json:"actions"`               // newest first; must not be nil when encoded
	NextCursor string   `json:"next_cursor,omitempty"` // absent on the last page
}

// ActionQuery selects actions. Fields with their zero value do not filter the result.
type ActionQuery struct {
	Job, Who     string // a name, or a pattern with *
	Node, Action string
	From, To     time.Time // To is exclusive
	Limit        int       // the page size, at most 1,000; 0 means 100
	Cursor       string    // NextCursor of the page before
}

// Actions returns a page of the actions on all nodes.
func (c *Client) Actions(ctx context.Context, q ActionQuery) (ActionPage, error) {
	return get[ActionPage](ctx, c, withQuery("/actions", "job", q.Job, "node", q.Node, "action", q.Action, "who", q.Who,
		"from", timeParam(q.From), "to", timeParam(q.To), "limit", countParam(q.Limit), "cursor", q.Cursor))
}
