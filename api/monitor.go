package api

import "context"

// LogLevels lists the agent's log levels, most verbose first.
func LogLevels() []string { return []string{"trace", "debug", "info", "warn", "error"} }

// AgentLine is one line of an agent's own log.
type AgentLine struct {
	// ID lets a client resume after this line; see MonitorFilter. It is not part of the data.
	ID string `json:"-"`

	At        Instant           `json:"at"`
	Level     string            `json:"level"`
	Component string            `json:"component"` // of the agent; "" for none in particular
	Message   string            `json:"message"`
	Fields    map[string]string `json:"fields,omitempty"`
	// Lost is set on a placeholder for missing lines. It counts them across all levels; 0 if unknown.
	Lost *int `json:"lost,omitempty"`
}

// MonitorFilter says which lines to follow.
type MonitorFilter struct {
	Level string // the lowest; "": info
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
