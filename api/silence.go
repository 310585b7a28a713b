package api

import "context"

// Silence marks some problems as expected for a time, on all nodes. The problems are still listed, but they cause no
// notification. The jobs keep running.
type Silence struct {
	// Match is a pattern of job names, in which each * stands for any text. Node limits the pattern to one host.
	// Node without Match covers the problems of the host itself, and of the jobs that each host runs separately.
	Match string `json:"match,omitempty"`
	Node  string `json:"node,omitempty"`
	// Labels narrows Match to the jobs that have these labels.
	Labels Labels `json:"labels,omitzero"`

	Since Instant `json:"since"`
	Until Instant `json:"until"`
	Note  string  `json:"note,omitempty"`
	By    string  `json:"by,omitempty"`
}

// SilenceRequest is the body of POST /silence. It needs at least one of Match, Labels and Node.
type SilenceRequest struct {
	Match string `json:"match,omitempty"` // as in Silence
	Node  string `json:"node,omitempty"`
	// Labels is as in Silence. With labels, the default of Match is *.
	Labels Labels `json:"labels,omitzero"`
	// Seconds is the length of the silence, at most 90 days; nil means one hour.
	Seconds *float64 `json:"seconds,omitempty"`
	// Until is the exact end of the silence, instead of Seconds.
	Until Instant `json:"until,omitzero"`
	Note  string  `json:"note,omitempty"` // the reason, at most 500 characters
	By    string  `json:"by,omitempty"`   // the author, at most 100 characters; default: the token's name
}

// UnsilenceRequest is the body of POST /unsilence. All fields must be the same as in the Silence.
type UnsilenceRequest struct {
	Match  string `json:"match,omitempty"`
	Node   string `json:"node,omitempty"`
	Labels Labels `json:"labels,omitzero"`
}

// SilenceResult is the response to POST /silence and POST /unsilence.
type SilenceResult struct {
	Silence *Silence `json:"silence,omitempty"` // absent if the silence was ended
	// Unreached names the nodes that have not received the change. They apply it when they reconnect.
	Unreached []string `json:"unreached,omitempty"`
	// Warning is set if the change is in effect, but could not be stored, or if no job matches yet.
	Warning string `json:"warning,omitempty"`
}

// Silences returns the silences that are in effect.
func (c *Client) Silences(ctx context.Context) ([]Silence, error) {
	return get[[]Silence](ctx, c, "/silences")
}

// Silence creates a silence, replacing any silence with the same pattern, labels and node.
func (c *Client) Silence(ctx context.Context, request SilenceRequest) (SilenceResult, error) {
	return post[SilenceResult](ctx, c, "/silence", request)
}

// Unsilence ends the silence that has exactly this pattern and node. One of them may be "".
func (c *Client) Unsilence(ctx context.Context, match, node string) (SilenceResult, error) {
	return c.EndSilence(ctx, UnsilenceRequest{Match: match, Node: node})
}

// EndSilence is Unsilence for a silence that may have labels.
func (c *Client) EndSilence(ctx context.Context, request UnsilenceRequest) (SilenceResult, error) {
	return post[SilenceResult](ctx, c, "/unsilence", request)
}
