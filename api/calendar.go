package api

import "context"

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
