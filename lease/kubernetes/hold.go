package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"time"

	coordination "k8s.io/api/coordination/v1"

	"github.com/yacron2/yacron2/lease"
)

// Acquire writes this process into the Lease as its holder.
func (s *Store) Acquire(ctx context.Context, seen lease.Record) (lease.Hold, error) {
	from := basis{given: true}
	from.lease, _ = seen.Opaque.(*coordination.Lease)
	var reset claimsReset
	l, err := s.write(ctx, urgent, from, func(before *coordination.Lease) (*coordination.Lease, error) {
		if holder := holderOf(before); holder != "" && holder != s.id && versionOf(before) != seen.Version {
			return nil, lease.ErrHeld
		}
		next := s.take(before)
		reset = s.ensureClaims(next)
		return next, nil
	}, nil)
	if err != nil {
		if isConflict(err) {
			return lease.Hold{}, fmt.Errorf("%w: %w", lease.ErrHeld, err)
		}
		return lease.Hold{}, err
	}
	s.logReset(reset)
	hold := lease.Hold{Token: tokenOf(l), Duration: s.cfg.Duration, Opaque: holdIDOf(l)}
	if hold.Token == 0 {
		s.warnNoToken.Do(func() {
			s.cfg.Logger.Warn("the API server's resource versions are not numeric: firings cannot be claimed, and Leader jobs stay idle", "resourceVersion", l.ResourceVersion)
		})
	}
	return hold, nil
}

// take returns the Lease with this process as a new holder.
func (s *Store) take(before *coordination.Lease) *coordination.Lease {
	next := copyOf(before)
	now := s.cfg.WallClock()
	acquired := micro(now)
	if before != nil && acquired.UnixMicro() == micros(before.Spec.AcquireTime) {
		acquired = micro(now.Add(time.Microsecond)) // the acquire time must identify the hold
	}
	next.Spec.AcquireTime, next.Spec.RenewTime = acquired, micro(now)
	next.Spec.LeaseDurationSeconds = new(seconds(s.cfg.Duration))
	switch {
	case before == nil:
		next.Spec.LeaseTransitions = new(int32(0))
	case holderOf(before) != s.id:
		next.Spec.LeaseTransitions = new((transitionsOf(before) + 1) & 0x7fffffff)
	}
	next.Spec.HolderIdentity = new(s.id)
	addHolder(next)
	return next
}

// claimsReset describes a new claims annotation. It is logged after the write.
type claimsReset struct {
	floor instant
	why   error // nil if the annotation was kept
}

// ensureClaims replaces a missing or corrupt claims annotation with an empty one that has a floor.
func (s *Store) ensureClaims(next *coordination.Lease) claimsReset {
	_, err := claimsOf(next)
	if err == nil || errors.Is(err, errClaimsFormat) {
		return claimsReset{}
	}
	s.mu.Lock()
	c := claims{floor: s.server.floor(s.cfg.WallClock())}
	s.mu.Unlock()
	annotate(next, claimsKey, c.encode())
	return claimsReset{floor: c.floor, why: err}
}

func (s *Store) logReset(n claimsReset) {
	switch {
	case n.why == nil:
	case errors.Is(n.why, errNoClaims):
		s.cfg.Logger.Info("the Lease is new: earlier firings cannot be claimed", "until", n.floor)
	default:
		s.cfg.Logger.Warn("the Lease's claims are corrupt and were reset: earlier firings cannot be claimed", "error", n.why, "until", n.floor)
	}
}

// Renew writes the time of the renewal.
func (s *Store) Renew(ctx context.Context, hold lease.Hold) (lease.Hold, error) {
	_, err := s.writeHeld(ctx, urgent, hold, func(next *coordination.Lease) (bool, error) {
		next.Spec.RenewTime = micro(s.cfg.WallClock())
		next.Spec.LeaseDurationSeconds = new(seconds(s.cfg.Duration))
		return true, nil
	}, nil)
	hold.Duration = s.cfg.Duration
	return hold, err
}

// lost returns an ErrLost with its cause.
func lost(l *coordination.Lease) error {
	switch holder := holderOf(l); {
	case l == nil:
		return fmt.Errorf("%w: the Lease was deleted", lease.ErrLost)
	case holder == "":
		return fmt.Errorf("%w: the Lease has no holder", lease.ErrLost)
	default:
		return fmt.Errorf("%w: %s holds the Lease", lease.ErrLost, nameOf(holder))
	}
}

// Release empties the holder.
func (s *Store) Release(ctx context.Context, hold lease.Hold) error {
	unanswered := false
	_, err := s.write(ctx, urgent, basis{cached: true}, func(before *coordination.Lease) (*coordination.Lease, error) {
		if !s.holds(before, hold) {
			if unanswered && before != nil && holderOf(before) == "" && holdIDOf(before) == hold.Opaque {
				return nil, nil // the write whose response was lost has released it
			}
			return nil, lost(before)
		}
		next := before.DeepCopy()
		next.Spec.HolderIdentity = new("")
		next.Spec.RenewTime = micro(s.cfg.WallClock())
		return next, nil
	}, func(*coordination.Lease) { unanswered = true })
	return err
}
