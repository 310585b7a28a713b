package kubernetes

import (
	"context"
	"fmt"
	"time"

	coordination "k8s.io/api/coordination/v1"

	"github.com/yacron2/yacron2/lease"
)

// Acquire writes this process into the Lease as its holder.
func (s *Store) Acquire(ctx context.Context, seen lease.Record) (lease.Hold, error) {
	var reset func()
	l, err := s.write(ctx, change{urgent: true, edit: func(next *coordination.Lease) (bool, error) {
		if holder := holderOf(next); holder != "" && holder != s.id && versionOf(next) != seen.Version {
			return false, lease.ErrHeld
		}
		s.take(next)
		reset = s.ensureFloor(next)
		return true, nil
	}})
	if isConflict(err) {
		err = fmt.Errorf("%w: %w", lease.ErrHeld, err)
	}
	if err != nil {
		return lease.Hold{}, err
	}
	reset()
	hold := lease.Hold{Token: tokenOf(l), Duration: s.cfg.Duration, Opaque: holdIDOf(l)}
	if hold.Token == 0 {
		s.warnNoToken.Do(func() {
			s.cfg.Logger.Warn("the API server's resource versions are not numeric: there is no fencing token, and Leader jobs stay idle", "resourceVersion", l.ResourceVersion)
		})
	}
	return hold, nil
}

// take makes this process a new holder of the Lease.
func (s *Store) take(l *coordination.Lease) {
	now := s.cfg.WallClock()
	acquired := micro(now)
	if acquired.UnixMicro() == micros(l.Spec.AcquireTime) {
		acquired = micro(now.Add(time.Microsecond)) // the acquire time must identify the hold
	}
	transitions := transitionsOf(l)
	if exists(l) && holderOf(l) != s.id {
		transitions = (transitions + 1) & 0x7fffffff
	}
	l.Spec.HolderIdentity = new(s.id)
	l.Spec.LeaseTransitions = &transitions
	l.Spec.AcquireTime = acquired
	l.Spec.RenewTime = micro(now)
	l.Spec.LeaseDurationSeconds = new(seconds(s.cfg.Duration))
}

// Renew writes the time of the renewal.
func (s *Store) Renew(ctx context.Context, hold lease.Hold) (lease.Hold, error) {
	_, err := s.write(ctx, change{hold: &hold, urgent: true, edit: func(next *coordination.Lease) (bool, error) {
		next.Spec.RenewTime = micro(s.cfg.WallClock())
		next.Spec.LeaseDurationSeconds = new(seconds(s.cfg.Duration))
		return true, nil
	}})
	return hold, err
}

// lost returns an ErrLost with its cause.
func lost(l *coordination.Lease) error {
	switch holder := holderOf(l); {
	case !exists(l):
		return fmt.Errorf("%w: the Lease was deleted", lease.ErrLost)
	case holder == "":
		return fmt.Errorf("%w: the Lease has no holder", lease.ErrLost)
	default:
		return fmt.Errorf("%w: %s holds the Lease", lease.ErrLost, nameOf(holder))
	}
}

// Release empties the holder.
func (s *Store) Release(ctx context.Context, hold lease.Hold) error {
	attempted := false
	_, err := s.write(ctx, change{urgent: true, edit: func(next *coordination.Lease) (bool, error) {
		if attempted && holderOf(next) == "" && holdIDOf(next) == hold.Opaque {
			return false, nil // an attempt whose response was lost has released it
		}
		if !s.holds(next, hold) {
			return false, lost(next)
		}
		attempted = true
		next.Spec.HolderIdentity = new("")
		next.Spec.RenewTime = micro(s.cfg.WallClock())
		return true, nil
	}})
	return err
}
