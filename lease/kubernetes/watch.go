package kubernetes

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	coordination "k8s.io/api/coordination/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/yacron2/yacron2/lease"
)

// watchTimeout is when the server ends a watch. The Manager then restarts it.
const watchTimeout = 10 * time.Minute

// Watch reports changes of the holder. If the account may not watch, it does not try again, and the
// periodic reads detect changes. There is also no watch with a credential plugin, which cannot be
// cancelled.
func (s *Store) Watch(ctx context.Context, changed func()) error {
	if c := s.client.Load(); !s.unwatched.Load() && !c.credentials.plugin {
		if err := s.await(ctx, watch); err != nil {
			return err
		}
		if err := s.follow(ctx, c, changed); ctx.Err() == nil && !s.noWatch(err) {
			return err
		}
	}
	<-ctx.Done()
	return ctx.Err()
}

// follow runs one watch until it ends.
func (s *Store) follow(ctx context.Context, c *client, changed func()) error {
	// Every renewal causes an event. A longer pause means that there is no holder or that the
	// connection is dead.
	maxUnheard := 2 * s.cfg.Duration
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	timer := time.AfterFunc(maxUnheard, func() { cancel(fmt.Errorf("no events for %s", maxUnheard)) })
	defer timer.Stop()
	body, err := c.watch(ctx)
	if err != nil {
		s.learn(response{}, err)
		return err
	}
	defer body.Close()
	bound := &io.LimitedReader{R: body}
	events := json.NewDecoder(bound)
	var last *coordination.Lease
	for {
		l, err := nextEvent(events, bound)
		if err != nil {
			return fmt.Errorf("the watch of the API server %s has ended: %w", c.server(), cmp.Or(context.Cause(ctx), err))
		}
		timer.Reset(maxUnheard)
		s.mu.Lock()
		s.setLatest(l, false)
		s.mu.Unlock()
		sameHold := last != nil && holderOf(l) == holderOf(last) && holdIDOf(l) == holdIDOf(last)
		if sameHold && exists(l) {
			continue // renewed, or only annotations are new
		}
		last = l
		if holderOf(l) != s.id {
			changed()
		}
	}
}

// noWatch reports whether an error means that watching is not allowed, and remembers that.
func (s *Store) noWatch(err error) bool {
	switch code(err) {
	case http.StatusForbidden, http.StatusMethodNotAllowed, http.StatusNotImplemented:
	default:
		return false
	}
	s.unwatched.Store(true)
	s.cfg.Logger.Info("not allowed to watch the Lease, polling instead; "+
		"add the verb watch to the Role for faster failover", "every", s.cfg.RetryPeriod, "error", err)
	return true
}

// watch starts a watch. An unsuccessful status is a *statusError.
func (c *client) watch(ctx context.Context) (io.ReadCloser, error) {
	sent := time.Now()
	resp, err := c.open(ctx, watch, nil)
	if err == nil && resp.StatusCode == http.StatusOK {
		return resp.Body, nil
	}
	r, err := readResponse(resp, err)
	if err != nil {
		return nil, c.transportError(ctx, watch, err, time.Since(sent), atServer)
	}
	return nil, c.newStatusError(watch, r)
}

// nextEvent waits for the next change and returns the Lease as it is then; an empty one if it is gone.
func nextEvent(events *json.Decoder, bound *io.LimitedReader) (*coordination.Lease, error) {
	for {
		var got struct {
			Type   string          `json:"type"`
			Object json.RawMessage `json:"object"`
		}
		bound.N = maxResponse
		if err := events.Decode(&got); err != nil {
			return nil, err
		}
		switch got.Type {
		case "ADDED", "MODIFIED":
			l := new(coordination.Lease)
			return l, json.Unmarshal(got.Object, l)
		case "DELETED":
			return new(coordination.Lease), nil
		case "ERROR":
			var status meta.Status
			if err := json.Unmarshal(got.Object, &status); err != nil {
				return nil, err
			}
			return nil, errors.New(lease.OneLine(status.Message, maxMessage))
		}
	}
}
