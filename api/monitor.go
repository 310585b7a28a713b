package api

import (
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"strconv"
)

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
	query := url.Values{}
	if filter.Level != "" {
		query.Set("level", filter.Level)
	}
	if filter.Last > 0 && filter.After == "" {
		query.Set("last", strconv.Itoa(filter.Last))
	}
	path := "/monitor"
	if len(query) > 0 {
		path += "?" + query.Encode()
	}
	return c.events(ctx, path, filter.After, func(m message) error {
		var line AgentLine
		if err := json.Unmarshal(m.data, &line); err != nil {
			return fmt.Errorf("%s: %w: %w", c.address, ErrNotAgent, err)
		}
		line.ID = m.id
		return take(line)
	})
}
