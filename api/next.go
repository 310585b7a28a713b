package api

import (
	"context"
	"strconv"
	"time"
)

// Next is the response to GET /jobs/{name}/next: the upcoming firings according to the schedule,
// ignoring cluster state and pauses.
type Next struct {
	Name     string     `json:"name"`
	Enabled  bool       `json:"enabled"`
	Schedule string     `json:"schedule"`
	Timezone NullString `json:"timezone"`
	Firings  []Firing   `json:"firings"`
	// ConcurrencyPolicy applies to a firing while the job is running: Allow, Forbid or Replace; ""
	// from an older agent.
	ConcurrencyPolicy string `json:"concurrencyPolicy"`
	// Owed holds past firings that are still to run, as in Job.
	Owed *Owed `json:"owed,omitempty"`
	// DayMatch says how the two day fields of the schedule combine: and, or; "" from an
	// older agent.
	DayMatch string `json:"dayMatch"`
}

// Firing is one coming firing.
type Firing struct {
	At    Instant    `json:"at"`
	Local string     `json:"local"` // RFC 3339 in the job's zone
	Note  NullString `json:"note"`  // effect of daylight saving time
}

// MarshalJSON implements json.Marshaler. Lists are never null.
func (n Next) MarshalJSON() ([]byte, error) {
	n.Firings = orEmpty(n.Firings)
	type wire Next // without methods
	return encode(wire(n))
}

// Next returns the next n firings of a job after an instant; the zero instant is now.
func (c *Client) Next(ctx context.Context, job string, n int, after time.Time) (Next, error) {
	return get[Next](ctx, c, jobPath(job, "next", "n", strconv.Itoa(n), "from", timeParam(after)))
}
