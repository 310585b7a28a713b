package lease

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"time"

	"github.com/yacron2/yacron2/internal/clip"
)

// MaxRequests is the most requests that one call normally sends to etcd or Consul. The longest calls are an
// acquisition and the first write after an acquisition.
const MaxRequests = 5

type requestLimitKey struct{}

// WithRequests returns the context for a call that sends up to n requests, each with the timeout limit.
func WithRequests(ctx context.Context, n int, limit time.Duration) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithValue(ctx, requestLimitKey{}, limit), time.Duration(max(n, 1))*limit)
}

// Request returns the context for one request of a call. Each request has its own timeout, so a dead connection is
// noticed early, and a call to a slow store still completes.
func Request(ctx context.Context) context.Context {
	limit, ok := ctx.Value(requestLimitKey{}).(time.Duration)
	if !ok {
		return ctx
	}
	request, cancel := context.WithTimeout(ctx, limit) //nolint:gosec // the end of the call releases it
	_ = cancel
	return request
}

// OneLine shortens a server's message for the log: it collapses white space, truncates the text to
// limit bytes, and appends "..." if it was longer.
func OneLine(text string, limit int) string {
	return clip.Text(strings.Join(strings.Fields(text), " "), limit, "...")
}

// JSON encodes a value that consists of strings, integers, booleans, and times with four-digit years,
// which cannot fail. Do not use it for other types.
func JSON(v any) []byte {
	data, _ := json.Marshal(v)
	return data
}

// call calls the store with the timeout for that kind of request, and records metrics.
func (c *Config) call(ctx context.Context, name string, do func(context.Context) error) error {
	limit := c.Timing.Call
	switch name {
	case "renew":
		limit = c.Timing.RenewCall
	case "claim", "mark":
		limit = max(limit, updateLimit)
	}
	ctx, cancel := WithRequests(ctx, c.Timing.Requests, limit)
	defer cancel()
	start := c.Clock()
	err := do(ctx)
	switch {
	case err == nil:
		c.Metrics.AddSample([]string{"yacron2", "lease", name}, float32((c.Clock()-start).Seconds()*1000))
	case !errors.Is(err, ErrHeld) && !errors.Is(err, ErrLockDelay) && !errors.Is(err, ErrLost):
		c.count("failure")
	}
	return err
}

func (c *Config) count(name string) { c.Metrics.IncrCounter([]string{"yacron2", "lease", name}, 1) }
