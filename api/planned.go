package api

import "context"

// The values of PlannedPeriod.Kind.
const (
	PlannedPause   = "pause"
	PlannedSilence = "silence"
)

// PlannedPeriod is a pause or a silence that begins at a later time, on all nodes. Kind, Job, Match, Labels, Node and From
// identify it. Once it has begun, it also appears as a Pause or a Silence, and can be ended like one.
type PlannedPeriod struct {
	Kind string `json:"kind"`
	// A pause has either Job or Match, which is a pattern of job names. A silence has Match, Node or both, as in Silence.
	Job   string `json:"job,omitempty"`
	Match string `json:"match,omitempty"`
	Node  string `json:"node,omitempty"`
	// Labels narrows Match to the jobs that have these labels. With labels, the default of Match is *.
	Labels Labels `json:"labels,omitzero"`

	// From is at most 90 days ahead, and counts in whole seconds. A pause lasts at most 30 days, and a silence 90.
	From  Instant `json:"from"`
	Until Instant `json:"until,omitzero"`
	Note  string  `json:"note,omitempty"` // the reason, at most 500 characters
	By    string  `json:"by,omitempty"`   // the author, at most 100 characters; default: the token's name

	// Begun is set by the agent if the period is in effect.
	Begun bool `json:"begun,omitempty"`
}

// PlannedResult is the response to POST /planned and POST /planned/withdraw.
type PlannedResult struct {
	Period *PlannedPeriod `json:"period,omitempty"` // absent if the period was withdrawn
	// Unreached names the nodes that have not received the change. They apply it when they reconnect.
	Unreached []string `json:"unreached,omitempty"`
	// Warning is set if the change was accepted, but may be lost or ignored, or if no job matches yet.
	Warning string `json:"warning,omitempty"`
}

// PlannedPeriods returns the planned periods that lie ahead or are in effect, sorted by their start.
func (c *Client) PlannedPeriods(ctx context.Context) ([]PlannedPeriod, error) {
	return get[[]PlannedPeriod](ctx, c, "/planned")
}

// PlanPeriod plans a pause or a silence, replacing any period with the same identity.
func (c *Client) PlanPeriod(ctx context.Context, period PlannedPeriod) (PlannedResult, error) {
	return post[PlannedResult](ctx, c, "/planned", period)
}

// WithdrawPeriod withdraws a planned period, or ends it if it has begun. Only the fields that identify the period count.
func (c *Client) WithdrawPeriod(ctx context.Context, period PlannedPeriod) (PlannedResult, error) {
	return post[PlannedResult](ctx, c, "/planned/withdraw", period)
}
