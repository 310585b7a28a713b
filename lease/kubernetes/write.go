package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"net/http"
	"time"

	coordination "k8s.io/api/coordination/v1"

	"github.com/yacron2/yacron2/lease"
)

const (
	// maxAttempts limits the attempts of a write that meets conflicts.
	maxAttempts = 8
	// maxLostRetries limits the retries of a write whose response was lost.
	maxLostRetries = 2
	// pauseMin and pauseMax bound the backoff between attempts, less than two seconds in total.
	pauseMin, pauseMax = 10 * time.Millisecond, 400 * time.Millisecond
)

// request sends one request, after any Retry-After has passed. After an authentication or TLS
// failure it reloads the credentials, and retries once if they may have changed.
func (s *Store) request(ctx context.Context, v verb, l *coordination.Lease) (response, error) {
	if err := s.await(ctx, v); err != nil {
		return response{}, err
	}
	c := s.client.Load()
	a, err := c.do(ctx, v, l)
	if code(err) == http.StatusUnauthorized || isTLSError(err) {
		if bad := s.Reload(); bad != nil {
			return a, fmt.Errorf("%w (%w)", err, bad)
		}
		if next := s.client.Load(); next != c || c.credentials.plugin { // a plugin runs again after a rejection
			a, err = next.do(ctx, v, l)
		}
	}
	s.learn(a, err)
	return a, err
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
	resume := s.resume
	s.mu.Unlock()
	wait := time.Until(resume)
	if wait <= 0 {
		return ctx.Err()
	}
	if end, limited := ctx.Deadline(); limited && end.Before(resume) {
		return unsent{fmt.Errorf("the API server's Retry-After ends in %s, so the request to %s the Lease was not sent", wait.Round(10*time.Millisecond), v)}
	}
	return lease.Sleep(ctx, wait)
}

// read reads the object; nil if there is none.
func (s *Store) read(ctx context.Context) (*coordination.Lease, error) {
	s.mu.Lock()
	s.reads++
	number, writes := s.reads, s.writes
	s.mu.Unlock()
	a, err := s.request(ctx, get, nil)
	if err != nil && code(err) != http.StatusNotFound {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.setLatest(a.lease)
	s.settle(a.lease, number)
	if s.writes == writes { // otherwise it may predate a write
		s.current = a.lease
	}
	return a.lease, nil
}

// settle uses a state of the Lease to resolve claims whose responses were lost. mu is held.
func (s *Store) settle(l *coordination.Lease, read uint64) {
	if len(s.memory.lost) == 0 {
		return
	}
	saw := observation{read: read}
	if l != nil {
		saw.uid, saw.version = l.UID, l.ResourceVersion
		saw.claims, _ = claimsOf(l)
	}
	s.memory.settle(saw, s.now())
}

// change computes the new Lease from the current one, which is nil if there is none. It returns nil
// if no write is needed. It is called for each attempt, and must not modify its argument.
type change func(*coordination.Lease) (*coordination.Lease, error)

// basis selects the Lease from which the first attempt of a write is computed.
type basis struct {
	given  bool // use lease, even if it is nil
	lease  *coordination.Lease
	cached bool // use Store.current if it is set; otherwise read
}

// lostWrite is called with mu held when the response to a write was lost.
type lostWrite func(replaced *coordination.Lease)

// write applies a change and returns the resulting Lease. It recomputes the change after a
// conflict.
func (s *Store) write(ctx context.Context, u priority, from basis, do change, lost lostWrite) (*coordination.Lease, error) {
	pause := pauseMin
	lostRetries := 0
	for try := 1; ; try++ {
		l, err := s.try(ctx, u, from, do, lost)
		if err == nil {
			return l, nil
		}
		again := isConflict(err)
		if errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
			// Only this attempt timed out; the caller has time for another.
			again = true
			try--
		} else if lostRetries < maxLostRetries && ctx.Err() == nil && ambiguous(err) && !errors.Is(err, lease.ErrLost) && !errors.Is(err, lease.ErrHeld) {
			again = true
			lostRetries++
		}
		if !again || try == maxAttempts || lease.Sleep(ctx, pause/2+rand.N(pause/2)) != nil { //nolint:gosec // not used for security
			return nil, err
		}
		pause = min(2*pause, pauseMax)
		from = basis{cached: true}
	}
}

// edit modifies a copy of the Lease and reports whether it must be written.
type edit func(next *coordination.Lease) (changed bool, err error)

func (e edit) apply(before *coordination.Lease) (*coordination.Lease, error) {
	next := copyOf(before)
	if changed, err := e(next); err != nil || !changed {
		return nil, err
	}
	return next, nil
}

// writeHeld applies an edit if this process still has the hold. Otherwise it returns ErrLost.
func (s *Store) writeHeld(ctx context.Context, u priority, hold lease.Hold, e edit, unanswered lostWrite) (*coordination.Lease, error) {
	return s.write(ctx, u, basis{cached: true}, func(before *coordination.Lease) (*coordination.Lease, error) {
		if !s.holds(before, hold) {
			return nil, lost(before)
		}
		return e.apply(before)
	}, unanswered)
}

// annotateOnly applies an edit of annotations, with or without a hold. A missing Lease is created
// without a holder.
func (s *Store) annotateOnly(ctx context.Context, e edit) error {
	s.mu.Lock()
	mine := holderOf(s.current) == s.id
	s.mu.Unlock()
	// Only the holder's cached version is likely to be current.
	_, err := s.write(ctx, normal, basis{cached: mine}, e.apply, nil)
	return err
}

// isConflict reports whether another process changed, created or deleted the Lease before a write.
func isConflict(err error) bool {
	r := (*statusError)(nil)
	return errors.As(err, &r) && (r.code == http.StatusConflict || r.code == http.StatusNotFound && r.verb == update)
}

// attemptTimeout keeps a hanging request from blocking other writes.
func (s *Store) attemptTimeout(u priority) time.Duration {
	if u == urgent {
		return max(s.cfg.RenewDeadline/2, time.Second)
	}
	return max(s.cfg.RenewDeadline/3, time.Second)
}

// compute applies a change and fits the result to the size limit. It returns nil if no write is
// needed.
func (s *Store) compute(before *coordination.Lease, do change) (*coordination.Lease, error) {
	next, err := do(before)
	if err != nil || next == nil {
		return nil, err
	}
	if err := fit(next, s.cfg.Identity.InstanceID); err != nil {
		return nil, unsent{fmt.Errorf("the Lease %s/%s cannot be written: %w", s.cfg.LeaseNamespace, s.cfg.LeaseName, err)}
	}
	return next, nil
}

// try makes one attempt of a write.
func (s *Store) try(ctx context.Context, u priority, from basis, do change, lost lostWrite) (*coordination.Lease, error) {
	v := update
	if from.given && from.lease == nil {
		v = create
	}
	// Do not hold the lock while waiting for Retry-After.
	if err := s.await(ctx, v); err != nil {
		return nil, err
	}
	if err := s.writeLock.lock(ctx, u); err != nil {
		return nil, unsent{fmt.Errorf("waiting for other writes to the Lease: %w", err)}
	}
	defer s.writeLock.unlock()
	ctx, cancel := context.WithTimeout(ctx, s.attemptTimeout(u))
	defer cancel()

	before, known := from.lease, from.given
	if !known && from.cached {
		s.mu.Lock()
		before = s.current
		s.mu.Unlock()
		known = before != nil
	}
	if !known {
		var err error
		if before, err = s.read(ctx); err != nil {
			return nil, err
		}
	}
	next, err := s.compute(before, do)
	if errors.Is(err, errNoRoom) && known {
		// Others may have made room since.
		if before, err = s.read(ctx); err != nil {
			return nil, err
		}
		next, err = s.compute(before, do)
	}
	if err != nil || next == nil {
		return before, err
	}
	if v = update; before == nil {
		v = create
		next.Name, next.Namespace = s.cfg.LeaseName, s.cfg.LeaseNamespace
	}
	next.APIVersion, next.Kind = "coordination.k8s.io/v1", "Lease"
	next.ManagedFields = nil // the server keeps its own
	a, err := s.request(ctx, v, next)

	s.mu.Lock()
	defer s.mu.Unlock()
	s.writes++
	if err != nil {
		s.current = nil
		if ambiguous(err) && lost != nil {
			lost(before)
		}
		return nil, err
	}
	s.setLatest(a.lease)
	s.settle(a.lease, math.MaxUint64)
	s.current = a.lease
	return a.lease, nil
}
