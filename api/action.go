package api

import (
	"context"
	"time"
)

// Action is something that a person or a program has done to the jobs or to the cluster.
type Action struct {
	At Instant `json:"at"`
	// Action is a verb: start, cancel, pause, resume, approve, reject, reload, or another one.
	Action string `json:"action"`
	Node   string `json:"node"`             // through which it was done
	Job    string `json:"job,omitempty"`    // or the name of a DAG
	Match  string `json:"match,omitempty"`  // the job name pattern of a pause
	Target string `json:"target,omitempty"` // the node that was acted on

	// Who is the name of the token or of the user whom a proxy has signed in, or else the account at the other end
	// of a unix socket; absent if there is none. Auth says which: token, proxy or socket.
	Who  string `json:"who,omitempty"`
	Auth string `json:"auth,omitempty"`
	// Address is the client's IP address, or its account if it has used a token on a unix socket.
	Address string `json:"address,omitempty"`
	// Via is the kind of client, or for a reload without one its trigger: signal, file, check or start. Like
	// Claimed, which is the name that the client has sent, it is not verified.
	Via     string `json:"via,omitempty"`
	Claimed string `json:"claimed,omitempty"`

	RunID  string  `json:"run_id,omitempty"`
	Firing Instant `json:"firing,omitzero"`
	Detail string  `json:"detail,omitempty"` // in words

	// Added, Changed and Removed name the jobs that a reload has affected. Detail says if there are more.
	Added   []string `json:"added,omitempty"`
	Changed []string `json:"changed,omitempty"`
	Removed []string `json:"removed,omitempty"`
}

// ActionPage is the response to GET /actions.
type ActionPage struct {
	Actions    []Action `json:"actions"`               // newest first; must not be nil when written
	NextCursor string   `json:"next_cursor,omitempty"` // absent on the last page
}

// ActionQuery selects actions. A field with its zero value selects all.
type ActionQuery struct {
	Job               string // a name, or a pattern with *
	Node, Action, Who string
	From, To          time.Time // To is exclusive
	Limit             int       // of a page, at most 1,000; 0 means 100
	Cursor            string    // NextCursor of the page before
}

// Actions returns a page of the actions on all nodes.
func (c *Client) Actions(ctx context.Context, q ActionQuery) (ActionPage, error) {
	return get[ActionPage](ctx, c, withQuery("/actions", "job", q.Job, "node", q.Node, "action", q.Action, "who", q.Who,
		"from", timeParam(q.From), "to", timeParam(q.To), "limit", countParam(q.Limit), "cursor", q.Cursor))
}
