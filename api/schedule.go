package api

import (
	"context"
	"net/url"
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
	// ConcurrencyPolicy applies to a firing while the job is running: Allow, Forbid or Replace.
	ConcurrencyPolicy string `json:"concurrencyPolicy"`
	// Owed holds past firings that are still to run, as in Job.
	Owed *Owed `json:"owed,omitempty"`
	// DayMatch says how the two day fields of the schedule combine: and, or.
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

// Next returns the next n firings of a job after the given time, or after now if the time is zero.
func (c *Client) Next(ctx context.Context, job string, n int, after time.Time) (Next, error) {
	return get[Next](ctx, c, jobPath(job, "next", "n", strconv.Itoa(n), "from", timeParam(after)))
}

// SchedulePreview is the response to GET /schedule/next: when a given schedule would fire.
type SchedulePreview struct {
	Schedule string `json:"schedule"` // normalized to cron fields separated by single spaces
	// Canonical is the same for all spellings of one schedule; it is not meant to be parsed.
	Canonical string     `json:"canonical"`
	Timezone  NullString `json:"timezone"` // null if the agent's local zone has no known name
	Firings   []Firing   `json:"firings"`
	Warnings  []Problem  `json:"warnings"`   // key, message and hint
	Jobs      []string   `json:"jobs"`       // the first 100 jobs with the same schedule and time zone
	JobsTotal int        `json:"jobs_total"` // the total number of such jobs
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

// SchedulePreview returns when a schedule would fire. The query accepts a job's configuration keys: schedule
// (or the fields minute to year), timezone, utc and dayMatch. The parameter "n" is the number of firings, and
// "from" is the start time.
func (c *Client) SchedulePreview(ctx context.Context, query url.Values) (SchedulePreview, error) {
	return get[SchedulePreview](ctx, c, "/schedule/next?"+query.Encode())
}

// Calendar is the JSON response to GET /calendar.ics: the firings of the coming days, computed from the
// schedules only.
type Calendar struct {
	From    Instant          `json:"from"`
	To      Instant          `json:"to"`
	Firings []CalendarFiring `json:"firings"` // by time
	// Frequent names the jobs that are left out, because they fire more than 24 times a day.
	Frequent []string `json:"frequent"`
	// Truncated is set if firings were omitted to limit the size of the response.
	Truncated bool `json:"truncated,omitempty"`
}

// CalendarFiring is one firing of a Calendar.
type CalendarFiring struct {
	Job string  `json:"job"`
	At  Instant `json:"at"`
}

// MarshalJSON implements json.Marshaler. Lists are never null.
func (c Calendar) MarshalJSON() ([]byte, error) {
	c.Firings, c.Frequent = orEmpty(c.Firings), orEmpty(c.Frequent)
	type wire Calendar // without methods
	return encode(wire(c))
}

// Calendar returns what is due in the next seven days.
func (c *Client) Calendar(ctx context.Context) (Calendar, error) {
	return get[Calendar](ctx, c, "/calendar.ics")
}
