package api

import (
	"context"
	"net/url"
)

// SchedulePreview is the response to GET /schedule/next: when a given schedule would fire.
type SchedulePreview struct {
	Schedule string `json:"schedule"` // with single spaces; the map form as its fields
	// Canonical is the same for all spellings of one schedule; it is not meant to be parsed.
	Canonical string     `json:"canonical"`
	Timezone  NullString `json:"timezone"` // null if the agent's local zone has no known name
	Firings   []Firing   `json:"firings"`
	Warnings  []Problem  `json:"warnings"`   // key, message and hint
	Jobs      []string   `json:"jobs"`       // that have the same schedule in the same zone; the first 100
	JobsTotal int        `json:"jobs_total"` // how many there are
}

// MarshalJSON implements json.Marshaler. Lists are never null.
func (p SchedulePreview) MarshalJSON() ([]byte, error) {
	p.Firings, p.Warnings, p.Jobs = orEmpty(p.Firings), orEmpty(p.Warnings), orEmpty(p.Jobs)
	type wire SchedulePreview // without methods
	return encode(wire(p))
}

// ScheduleError is the 400 response to GET /schedule/next for an invalid schedule.
type ScheduleError struct {
	Error string `json:"error"`
	// Problems lists each error with its key, position in the value, description and suggested fix.
	Problems []Problem `json:"problems,omitempty"`
}

// SchedulePreview returns when a schedule would fire. The query takes a job's keys (schedule, or
// minute to year; timezone, utc, dayMatch), the number of firings n, and the start time from.
func (c *Client) SchedulePreview(ctx context.Context, query url.Values) (SchedulePreview, error) {
	return get[SchedulePreview](ctx, c, "/schedule/next?"+query.Encode())
}
