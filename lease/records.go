package lease

import (
	"cmp"
	"context"
	"fmt"
	"maps"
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
	// Commit applies all writes or none. It returns the revision of the keys that it has changed, which is 0 unless it
	// has succeeded. It returns ErrLost if hold is not nil and has ended.
	Commit(ctx context.Context, hold *Hold, writes []KeyWrite) (revision uint64, err error)
	// Await passes each new revision of a key to done, until that returns true. It may skip revisions that were replaced,
	// and those that an earlier call has passed. It is never called concurrently.
	Await(ctx context.Context, key string, done func(revision uint64) bool) error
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

// shard is a claim record and the firings of one call that belong to it.
type shard struct {
	key      string
	firings  []int // indexes
	claims   claimRecord
	revision uint64 // 0: the record does not exist, or was not read
}

// decide stores the verdicts of the shard's firings, and returns the indexes of those that are free.
func (s *shard) decide(firings []election.Firing, verdicts []election.Verdict, instance string, floor time.Time) (free []int) {
	for _, i := range s.firings {
		if verdicts[i] = s.claims.verdict(firings[i], instance, floor); verdicts[i].Outcome == election.Pending {
			free = append(free, i)
		}
	}
	return free
}

// shards groups firings by their record, oldest first.
func (r *Records) shards(firings []election.Firing) []*shard {
	byKey := map[string]*shard{}
	for i, f := range firings {
		key := claimKey(f.Job, f.At)
		if byKey[key] == nil {
			byKey[key] = &shard{key: r.Claims + key}
		}
		byKey[key].firings = append(byKey[key].firings, i)
	}
	return slices.SortedFunc(maps.Values(byKey), func(a, b *shard) int { return cmp.Compare(a.key, b.key) })
}

// load reads the records of the shards.
func (r *Records) load(ctx context.Context, shards []*shard) error {
	for _, s := range shards {
		kv, err := r.KV.Get(ctx, s.key)
		if err != nil {
			return err
		}
		if s.claims, err = decodeClaims(kv.Value); err != nil {
			return fmt.Errorf("key %s: %w", s.key, err)
		}
		s.revision = kv.Revision
	}
	return nil
}

// Claim implements Store. It assumes at first that no record exists, and reads the records only after a
// transaction was refused.
func (r *Records) Claim(ctx context.Context, hold Hold, firings []election.Firing, mark *Mark) ([]election.Verdict, []Mark, error) {
	me := claimant{Token: hold.Token, Instance: r.Identity.InstanceID, Node: r.Identity.NodeName}
	verdicts := make([]election.Verdict, len(firings))
	room := r.MaxBytes - len(JSON(mark))
	for shards, unwritten := r.shards(firings), mark; len(shards) > 0; {
		floor, err := r.cachedFloor(ctx)
		if err != nil {
			return verdicts, nil, err
		}
		// The transaction covers the first n shards: as many as fit, but at least one.
		var writes []KeyWrite
		var granted []int
		n, size := 0, 0
		for ; n < len(shards) && len(writes) < r.MaxWrites; n++ {
			s := shards[n]
			free := s.decide(firings, verdicts, me.Instance, floor.at)
			if len(free) == 0 {
				continue
			}
			data := JSON(s.claims.with(me, firings, free))
			if size += len(data); len(writes) > 0 && size > room {
				break
			}
			writes, granted = append(writes, KeyWrite{Key: s.key, Value: data, If: &s.revision}), append(granted, free...)
		}
		if len(writes) == 0 {
			break
		}
		done, err := r.commitWithMark(ctx, hold, append(writes, KeyWrite{Key: r.Floor, If: &floor.revision, Check: true}), unwritten)
		if done {
			for _, i := range granted {
				verdicts[i].Outcome = election.Granted
			}
			shards, unwritten = shards[n:], nil
		} else if err == nil { // the hold is still valid, so a record or the floor differs from what was assumed
			r.floor.Store(nil)
			err = r.load(ctx, shards[:n])
		}
		if err != nil {
			return verdicts, nil, err
		}
	}
	return r.withMarks(ctx, verdicts, mark)
}

// cachedFloor returns the floor. Only the holder of the record changes it, so it is read once for
// each hold.
func (r *Records) cachedFloor(ctx context.Context) (*floor, error) {
	if known := r.floor.Load(); known != nil {
		return known, nil
	}
	f, err := r.readFloor(ctx)
	r.floor.Store(f)
	return f, err
}

func (r *Records) readFloor(ctx context.Context) (*floor, error) {
	kv, err := r.KV.Get(ctx, r.Floor)
	if err != nil {
		return nil, err
	}
	f := &floor{revision: kv.Revision}
	if len(kv.Value) > 0 {
		if f.at, err = time.Parse(claimInstant, string(kv.Value)); err != nil {
			return nil, fmt.Errorf("key %s: invalid claim floor: %w", r.Floor, err)
		}
	}
	return f, nil
}

// Claimed implements Store. It reads the floor last, because Tidy raises it before it deletes records.
func (r *Records) Claimed(ctx context.Context, firings []election.Firing) ([]election.Verdict, error) {
	shards := r.shards(firings)
	if err := r.load(ctx, shards); err != nil {
		return nil, err
	}
	floor, err := r.readFloor(ctx)
	if err != nil {
		return nil, err
	}
	verdicts := make([]election.Verdict, len(firings))
	for _, s := range shards {
		s.decide(firings, verdicts, "", floor.at)
	}
	return verdicts, nil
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
		if err != nil || done == 0 {
			return err
		}
	} else {
		up = f.at
	}
	var old []KeyWrite
	for _, key := range keys {
		if at, err := parseClaimKey(key); err == nil && !at.After(up) {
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
		ran, err := r.ran(kv)
		if err != nil {
			return err
		}
		writes := []KeyWrite{{Key: r.Reboot, Value: change(ran).Encode(), If: &kv.Revision}}
		if mark != nil {
			whole, _ := r.wholeMark(*mark)
			writes = append(writes, whole...)
			r.own.Store(nil) // the next claim writes all of it again
		}
		if done, err := r.KV.Commit(ctx, hold, writes); err != nil || done != 0 {
			return err
		}
	}
}

// Snapshot returns the result of a Read that found the record, and these keys beside it.
func (r *Records) Snapshot(record Record, kvs []KeyValue) (s Snapshot, err error) {
	s = Snapshot{Record: record, Marks: r.marks(kvs)}
	if i := slices.IndexFunc(kvs, func(kv KeyValue) bool { return kv.Key == r.Reboot }); i >= 0 {
		s.Ran, err = r.ran(kvs[i])
	}
	return s, err
}

func (r *Records) ran(kv KeyValue) (RanRecord, error) {
	ran, err := DecodeRan(kv.Value)
	if err != nil {
		return nil, fmt.Errorf("key %s: %w", r.Reboot, err)
	}
	return ran, nil
}
