package lease

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/election"
)

// KeyValue is a key of a key-value store. Its revision grows with every write; 0 means that
// the key does not exist.
type KeyValue struct {
	Key      string
	Value    []byte
	Revision uint64
}

// KeyWrite is one write of a transaction.
type KeyWrite struct {
	Key   string
	Value []byte  // nil deletes the key
	If    *uint64 // the revision that the key must have; nil: any
	Check bool    // write nothing, only compare the revision
}

// KV is a key-value store with transactions.
type KV interface {
	Get(ctx context.Context, key string) (KeyValue, error)
	List(ctx context.Context, prefix string) ([]KeyValue, error)
	// Keys returns the names of all keys with the prefix, in ascending order.
	Keys(ctx context.Context, prefix string) ([]string, error)
	// Commit applies all writes or none. It returns ErrLost if hold is not nil and has ended.
	Commit(ctx context.Context, hold *Hold, writes []KeyWrite) (done bool, err error)
}

// Records implements the part of Store that keeps claims, one-shots and running marks, for
// key-value stores.
type Records struct {
	KV       KV
	Identity Identity
	Log      hclog.Logger

	Claims, Running string // prefixes of the keys with claims and running marks
	Reboot, Floor   string // the keys of the RanRecord and of the floor of the claims

	// MaxWrites and MaxBytes limit the claims of one transaction. It has up to four writes
	// more.
	MaxWrites, MaxBytes int
	// WholeMark is the age from which a claim rewrites this process's whole mark instead of adding
	// to it. It must be below two thirds of the lease duration: the Manager renews a mark one third
	// after the last claim, and other nodes ignore a mark that is unchanged for a whole duration.
	WholeMark time.Duration

	floor   atomic.Pointer[floor]   // nil: not read since this process acquired the record
	own     atomic.Pointer[ownMark] // nil: unknown
	pruning pruning
}

// floor is the instant up to which no firing can be claimed any more.
type floor struct {
	at       time.Time
	revision uint64 // of its key
}

// Reset forgets what another holder may have changed. A Store calls it after Acquire.
func (r *Records) Reset() {
	r.floor.Store(nil)
	r.own.Store(nil)
}

// Claim implements Store.
func (r *Records) Claim(ctx context.Context, hold Hold, firings []election.Firing, mark *Mark) ([]election.Verdict, []Mark, error) {
	room := r.MaxBytes - len(JSON(mark))
	b := newBatch(claimant{Token: hold.Token, Instance: r.Identity.InstanceID, Node: r.Identity.NodeName}, firings)
	for unwritten := mark; ; {
		floor, err := r.cachedFloor(ctx)
		if err != nil {
			return b.Verdicts(), nil, err
		}
		claims := b.Next(floor.at, r.MaxWrites, room)
		if len(claims) == 0 {
			break
		}
		done, err := r.claim(ctx, hold, floor, claims, unwritten)
		switch {
		case err != nil:
			return b.Verdicts(), nil, err
		case done:
			b.Written(claims)
			unwritten = nil
			continue
		}
		// The hold is still valid, so a record or the floor differs from what was assumed.
		r.floor.Store(nil)
		for _, c := range claims {
			kv, err := r.KV.Get(ctx, r.Claims+c.Key)
			if err != nil {
				return b.Verdicts(), nil, err
			}
			if err := b.Saw(c.Key, kv.Value, kv.Revision); err != nil {
				return b.Verdicts(), nil, fmt.Errorf("key %s: %w", r.Claims+c.Key, err)
			}
		}
	}
	return r.withMarks(ctx, b.Verdicts(), mark)
}

// claim writes some records of claims in one transaction with the mark, unless that is nil.
func (r *Records) claim(ctx context.Context, hold Hold, floor floor, claims []claimWrite, mark *Mark) (done bool, err error) {
	writes := []KeyWrite{{Key: r.Floor, If: &floor.revision, Check: true}}
	for _, c := range claims {
		writes = append(writes, KeyWrite{Key: r.Claims + c.Key, Value: c.Data, If: &c.Revision})
	}
	if mark == nil {
		return r.KV.Commit(ctx, &hold, writes)
	}
	add, own := r.addToMark(*mark)
	done, err = r.KV.Commit(ctx, &hold, append(writes, add...))
	if done {
		r.own.Store(own)
	} else if err != nil {
		r.own.Store(nil)
	}
	return done, err
}

// cachedFloor returns the floor. Only the holder of the record changes it, so it is read once for
// each hold.
func (r *Records) cachedFloor(ctx context.Context) (floor, error) {
	if known := r.floor.Load(); known != nil {
		return *known, nil
	}
	f, err := r.readFloor(ctx)
	if err == nil {
		r.floor.Store(&f)
	}
	return f, err
}

func (r *Records) readFloor(ctx context.Context) (floor, error) {
	kv, err := r.KV.Get(ctx, r.Floor)
	if err != nil {
		return floor{}, err
	}
	at, err := parseFloor(string(kv.Value))
	if err != nil {
		return floor{}, fmt.Errorf("key %s: %w", r.Floor, err)
	}
	return floor{at: at, revision: kv.Revision}, nil
}

// Claimed implements Store.
func (r *Records) Claimed(ctx context.Context, firings []election.Firing) ([]election.Verdict, error) {
	f, err := r.readFloor(ctx)
	if err != nil {
		return nil, err
	}
	return lookUpClaims(firings, f.at, func(key string) ([]byte, error) {
		kv, err := r.KV.Get(ctx, r.Claims+key)
		return kv.Value, err
	})
}

// Tidy implements Store: it raises the floor, and then removes the claims up to it.
func (r *Records) Tidy(ctx context.Context, hold Hold, now time.Time, clock time.Duration) error {
	keys, err := r.KV.Keys(ctx, r.Claims)
	if err != nil {
		return err
	}
	for i, key := range keys {
		keys[i] = strings.TrimPrefix(key, r.Claims)
	}
	up, err := r.pruning.Due(keys, now, clock)
	if err != nil {
		r.Log.Warn("ignoring invalid claim keys", "error", err)
	}
	f, err := r.cachedFloor(ctx)
	if err != nil {
		return err
	}
	if up.After(f.at) {
		done, err := r.KV.Commit(ctx, &hold, []KeyWrite{{Key: r.Floor, Value: []byte(formatFloor(up)), If: &f.revision}})
		r.floor.Store(nil)
		if err != nil || !done {
			return err
		}
		if f, err = r.cachedFloor(ctx); err != nil {
			return err
		}
	}
	var old []KeyWrite
	for _, key := range keys {
		if at, err := parseClaimKey(key); err == nil && !at.After(f.at) {
			old = append(old, KeyWrite{Key: r.Claims + key})
		}
	}
	for some := range slices.Chunk(old, r.MaxWrites) {
		if _, err := r.KV.Commit(ctx, &hold, some); err != nil {
			return err
		}
	}
	return nil
}

// ClaimReboot implements Store.
func (r *Records) ClaimReboot(ctx context.Context, hold Hold, jobSetID string, jobs []string, mark *Mark) ([]election.Verdict, []Mark, error) {
	var verdicts []election.Verdict
	err := r.updateRan(ctx, &hold, mark, func(ran RanRecord) RanRecord {
		verdicts, ran = Reboots(ran, r.Identity.InstanceID, jobSetID, jobs)
		return ran
	})
	if err != nil {
		return nil, nil, err // the verdicts were not written
	}
	return r.withMarks(ctx, verdicts, mark)
}

// MarkRan implements Store.
func (r *Records) MarkRan(ctx context.Context, jobSetID string, jobs ...string) error {
	return r.updateRan(ctx, nil, nil, func(ran RanRecord) RanRecord {
		return ran.Add(jobSetID, r.Identity.InstanceID, jobs...)
	})
}

// updateRan changes the record of one-shots, and tries again if another process has changed
// it in the meantime.
func (r *Records) updateRan(ctx context.Context, hold *Hold, mark *Mark, change func(RanRecord) RanRecord) error {
	for {
		kv, err := r.KV.Get(ctx, r.Reboot)
		if err != nil {
			return err
		}
		ran, err := DecodeRan(kv.Value)
		if err != nil {
			return fmt.Errorf("key %s: %w", r.Reboot, err)
		}
		writes := []KeyWrite{{Key: r.Reboot, Value: change(ran).Encode(), If: &kv.Revision}}
		if mark != nil {
			whole, _ := r.wholeMark(*mark)
			writes = append(writes, whole...)
			r.own.Store(nil) // the next claim writes all of it again
		}
		if done, err := r.KV.Commit(ctx, hold, writes); err != nil || done {
			return err
		}
	}
}
