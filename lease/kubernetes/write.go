package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"time"

	"golang.org/x/sync/semaphore"
	coordination "k8s.io/api/coordination/v1"

	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/lease"
)

const (
	// maxAttempts limits the attempts of an urgent write after conflicts. Other writes retry until their deadline,
	// because a busy leader writes without reading first and therefore wins most conflicts.
	maxAttempts = 8
	// maxLostRetries limits the retries of a write whose response was lost.
	maxLostRetries = 2
	// pauseMin and pauseMax bound the backoff between attempts, less than two seconds for maxAttempts.
	pauseMin, pauseMax = 10 * time.Millisecond, 400 * time.Millisecond
)

// request sends one request, after any Retry-After has passed. After an authentication or TLS
// failure it reloads the credentials, and retries once if they may have changed.
func (s *Store) request(ctx context.Context, v verb, l *coordination.Lease) (*coordination.Lease, error) {
	if err := s.await(ctx, v); err != nil {
		return nil, err
	}
	c := s.client.Load()
	a, err := c.do(ctx, v, l)
	if code(err) == http.StatusUnauthorized || isTLSError(err) {
		if bad := s.Reload(); bad != nil {
			return nil, fmt.Errorf("%w (%w)", err, bad)
		}
		if next := s.client.Load(); next != c || c.credentials.plugin { // a plugin runs again after a rejection
			a, err = next.do(ctx, v, l)
		}
	}
	s.learn(a, err)
	return a.lease, err
}

// learn records the server's time and Retry-After from a response.
func (s *Store) learn(a response, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	r, refused := errors.AsType[*statusError](err)
	if err == nil || refused && r.reason != "" { // ignore the clock of a proxy
		s.server.learn(a)
	}
	if refused && r.retryAfter > 0 {
		s.resume = time.Now().Add(min(r.retryAfter, s.cfg.Duration))
	}
}

// await waits until the server's Retry-After has passed.
func (s *Store) await(ctx context.Context, v verb) error {
	s.mu.Lock()
	wait := time.Until(s.resume)
	s.mu.Unlock()
	if end, limited := ctx.Deadline(); limited && wait > max(time.Until(end), 0) {
		return unsent{fmt.Errorf("the API server's Retry-After ends in %s, so the request to %s the Lease was not sent", wait.Round(10*time.Millisecond), v)}
	}
	return timing.Sleep(ctx, wait)
}

// read gets the Lease. It returns an empty Lease if the Lease does not exist.
func (s *Store) read(ctx context.Context) (*coordination.Lease, error) {
	s.mu.Lock()
	copies := s.copies
	s.mu.Unlock()
	l, err := s.request(ctx, get, nil)
	if code(err) == http.StatusNotFound {
		l = new(coordination.Lease)
	} else if err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.setLatest(l, s.copies == copies)
	s.stale = false
	return l, nil
}

// setLatest caches l, unless a newer copy is already cached. fresh means that no other copy has arrived since l was
// requested. A fresh copy is accepted even if its version is lower, which happens after a restore. mu is held.
func (s *Store) setLatest(l *coordination.Lease, fresh bool) {
	if !fresh && s.latest != nil && tokenOf(l) < tokenOf(s.latest) {
		return
	}
	s.latest = l
	s.copies++
	s.setStates(l.Annotations[statesKey])
	notify.Send(s.updated)
}

// change describes one write.
type change struct {
	// edit modifies a copy of the Lease and reports whether it must be written. It is called for each attempt.
	edit func(next *coordination.Lease) (changed bool, err error)
	// hold, unless nil, must be valid, or the write fails with ErrLost.
	hold *lease.Hold
	// urgent is set to acquire, renew or release.
	urgent bool
	// unanswered, unless nil, is set if the response to an attempt was lost.
	unanswered *bool
}

// write applies a change and returns the resulting Lease. It creates a missing Lease, and tries again after
// a conflict.
func (s *Store) write(ctx context.Context, c change) (*coordination.Lease, error) {
	lostRetries := 0
	for try, pause := 1, pauseMin; ; try, pause = try+1, min(2*pause, pauseMax) {
		l, err := s.try(ctx, c)
		switch {
		case err == nil || ctx.Err() != nil:
			return l, err
		case errors.Is(err, context.DeadlineExceeded):
			try-- // only this attempt timed out; the caller has time for another
		case ambiguous(err) && lostRetries < maxLostRetries:
			lostRetries++
		case errors.Is(err, errNoRoom) && try == 1: // others may have made room since the Lease was cached
		case !isConflict(err):
			return nil, err
		}
		if c.urgent && try == maxAttempts {
			return nil, err
		}
		if timing.Sleep(ctx, pause/2+rand.N(pause/2)) != nil { //nolint:gosec // not used for security
			return nil, err
		}
	}
}

// annotateOnly applies an edit of annotations, with or without a hold.
func (s *Store) annotateOnly(ctx context.Context, edit func(*coordination.Lease) (bool, error)) error {
	_, err := s.write(ctx, change{edit: edit})
	return err
}

// try makes one attempt of a write.
func (s *Store) try(ctx context.Context, c change) (*coordination.Lease, error) {
	// Do not hold the lock while waiting for Retry-After.
	if err := s.await(ctx, update); err != nil {
		return nil, err
	}
	unlock, err := s.writeLock.lock(ctx, c.urgent)
	if err != nil {
		return nil, unsent{fmt.Errorf("waiting for other writes to the Lease: %w", err)}
	}
	defer unlock()
	limit := s.cfg.RenewDeadline / 3 // a hanging request must not block other writes
	if c.urgent {
		limit = s.cfg.RenewDeadline / 2
	}
	ctx, cancel := lease.WithRequests(ctx, 2, max(limit, time.Second))
	defer cancel()

	s.mu.Lock()
	before, stale := s.latest, s.stale
	s.mu.Unlock()
	if before == nil || stale || holderOf(before) != s.id { // only the holder's copy is likely to be current
		before, err = s.read(lease.Request(ctx))
		if err != nil {
			return nil, err
		}
	}
	next, err := s.apply(c, before)
	if err == nil && next == nil {
		return before, nil
	}
	if err == nil {
		next, err = s.request(lease.Request(ctx), verbFor(before), next)
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.stale = err != nil
	if err == nil {
		s.setLatest(next, false)
	} else if ambiguous(err) && c.unanswered != nil {
		*c.unanswered = true
	}
	return next, err
}

// verbFor returns the verb that replaces the Lease.
func verbFor(before *coordination.Lease) verb {
	if exists(before) {
		return update
	}
	return create
}

// apply returns the changed Lease, within the size limit; nil if no write is needed.
func (s *Store) apply(c change, before *coordination.Lease) (*coordination.Lease, error) {
	if c.hold != nil && !s.holds(before, *c.hold) {
		return nil, unsent{lost(before)}
	}
	next := before.DeepCopy()
	if changed, err := c.edit(next); err != nil {
		return nil, unsent{err}
	} else if !changed {
		return nil, nil
	}
	if err := fit(next); err != nil {
		return nil, unsent{fmt.Errorf("the Lease %s/%s cannot be written: %w", s.cfg.LeaseNamespace, s.cfg.LeaseName, err)}
	}
	next.APIVersion, next.Kind = "coordination.k8s.io/v1", "Lease"
	next.Name, next.Namespace = s.cfg.LeaseName, s.cfg.LeaseNamespace
	next.ManagedFields = nil // the server keeps its own
	return next, nil
}

// writeLock serialises the writes of this process, which would otherwise conflict with each other. States
// and pages wait in a queue before they wait for the lock, so urgent writes overtake them.
type writeLock struct{ queue, active *semaphore.Weighted }

func newWriteLock() writeLock { return writeLock{semaphore.NewWeighted(1), semaphore.NewWeighted(1)} }

func (w writeLock) lock(ctx context.Context, urgent bool) (unlock func(), err error) {
	if urgent {
		return func() { w.active.Release(1) }, w.active.Acquire(ctx, 1)
	}
	if err := w.queue.Acquire(ctx, 1); err != nil {
		return nil, err
	}
	if err := w.active.Acquire(ctx, 1); err != nil {
		w.queue.Release(1)
		return nil, err
	}
	return func() {
		w.active.Release(1)
		w.queue.Release(1)
	}, nil
}
