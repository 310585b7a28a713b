package kubernetes

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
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
	for {
		s.mu.Lock()
		c, no := s.client, s.unwatched
		s.mu.Unlock()
		if no || c.credentials.plugin {
			<-ctx.Done()
			return ctx.Err()
		}
		if err := s.await(ctx, watch); err != nil {
			return err
		}
		err := s.follow(ctx, c, changed)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case !s.noWatch(err):
			return err
		}
	}
}

// follow runs one watch until it ends.
func (s *Store) follow(ctx context.Context, c *client, changed func()) error {
	// Every renewal causes an event. A longer silence means that there is no holder or that the
	// connection is dead.
	silence := 2 * s.cfg.Duration
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	timer := time.AfterFunc(silence, func() { cancel(fmt.Errorf("no events for %s", silence)) })
	defer timer.Stop()
	events, err := c.watch(ctx)
	if err != nil {
		s.learn(response{}, err)
		return err
	}
	defer events.Close()
	var last *coordination.Lease
	for {
		l, err := events.next()
		if err != nil {
			return fmt.Errorf("the watch of the API server %s has ended: %w", c.server(), cmp.Or(context.Cause(ctx), err))
		}
		timer.Reset(silence)
		s.mu.Lock()
		s.setLatest(l)
		s.mu.Unlock()
		if last != nil && l != nil && holderOf(l) == holderOf(last) && holdIDOf(l) == holdIDOf(last) {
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
	s.mu.Lock()
	defer s.mu.Unlock()
	s.unwatched = true
	s.cfg.Logger.Info("not allowed to watch the Lease, polling instead; "+
		"add the verb watch to the Role for faster failover", "every", s.cfg.RetryPeriod, "error", err)
	return true
}

// events is the stream of a watch.
type events struct {
	io.Closer
	bound   *io.LimitedReader
	decoder *json.Decoder
}

// watch starts a watch. An unsuccessful status is a *statusError.
func (c *client) watch(ctx context.Context) (*events, error) {
	u, err := url.Parse(c.url(watch))
	if err != nil {
		return nil, err
	}
	u.RawQuery = url.Values{"watch": {"true"}, "fieldSelector": {"metadata.name=" + c.name},
		"timeoutSeconds": {strconv.Itoa(int(watchTimeout / time.Second))}}.Encode()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, u.String(), nil)
	if err != nil {
		return nil, err
	}
	request.Header.Set("Accept", "application/json")
	sent := time.Now()
	resp, err := c.http.Do(request)
	if err != nil {
		return nil, c.transportError(ctx, watch, err, time.Since(sent), atServer)
	}
	if resp.StatusCode != http.StatusOK {
		defer resp.Body.Close()
		body, err := io.ReadAll(io.LimitReader(resp.Body, maxResponse))
		if err != nil {
			return nil, err
		}
		return nil, c.newStatusError(watch, reply{code: resp.StatusCode, header: resp.Header, body: body})
	}
	bound := &io.LimitedReader{R: resp.Body}
	return &events{Closer: resp.Body, bound: bound, decoder: json.NewDecoder(bound)}, nil
}

// next waits for the next change and returns the Lease as it is then; nil if it is gone.
func (e *events) next() (*coordination.Lease, error) {
	for {
		var got struct {
			Type   string          `json:"type"`
			Object json.RawMessage `json:"object"`
		}
		e.bound.N = maxResponse
		if err := e.decoder.Decode(&got); err != nil {
			return nil, err
		}
		switch got.Type {
		case "ADDED", "MODIFIED":
			l := new(coordination.Lease)
			if err := json.Unmarshal(got.Object, l); err != nil {
				return nil, err
			}
			return l, nil
		case "DELETED":
			return nil, nil
		case "ERROR":
			var status meta.Status
			if err := json.Unmarshal(got.Object, &status); err != nil {
				return nil, err
			}
			return nil, errors.New(lease.OneLine(status.Message, maxMessage))
		}
	}
}
