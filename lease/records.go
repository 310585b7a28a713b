package lease

import (
	"context"
	"fmt"
	"sync/atomic"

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
}

// KV is a key-value store with transactions.
type KV interface {
	Get(ctx context.Context, key string) (KeyValue, error)
	List(ctx context.Context, prefix string) ([]KeyValue, error)
	// Keys returns the names of all keys with the prefix, in ascending order.
	Keys(ctx context.Context, prefix string) ([]string, error)
	// Commit applies all writes or none. It returns the new revision of the changed keys, or 0 if the transaction did
	// not succeed. It returns ErrLost if hold is not nil and has ended.
	Commit(ctx context.Context, hold *Hold, writes []KeyWrite) (revision uint64, err error)
	// Await calls done with each new revision of a key, until done returns true. It may skip revisions that are
	// outdated or that an earlier Await has already reported. Await is never called concurrently.
	Await(ctx context.Context, key string, done func(revision uint64) bool) error
}

// Records implements the methods of Store that record @reboot jobs, for key-value stores.
type Records struct {
	KV       KV
	Identity Identity
	Log      hclog.Logger

	Reboot string // the key of the RanRecord
	Floor  string // the key of the floor
	// OldClaims and OldRunning are the prefixes of the claims and running jobs of versions before 0.3.
	OldClaims, OldRunning string

	holdID atomic.Value // Record.HoldID of the newest Read
}

// ClaimReboot implements Store.
func (r *Records) ClaimReboot(ctx context.Context, hold Hold, jobSetID string, jobs []string) (verdicts []election.Verdict, err error) {
	err = r.updateRan(ctx, &hold, func(ran RanRecord) RanRecord {
		verdicts, ran = Reboots(ran, r.Identity.InstanceID, jobSetID, jobs)
		return ran
	})
	if err != nil {
		return nil, err // the verdicts were not written
	}
	return verdicts, nil
}

// MarkRan implements Store.
func (r *Records) MarkRan(ctx context.Context, jobSetID string, jobs ...string) error {
	return r.updateRan(ctx, nil, func(ran RanRecord) RanRecord {
		return ran.Add(jobSetID, r.Identity.InstanceID, jobs...)
	})
}

// updateRan changes the record of the @reboot jobs that have run. It tries again if another process has changed the
// record in the meantime.
func (r *Records) updateRan(ctx context.Context, hold *Hold, change func(RanRecord) RanRecord) error {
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
		if revision, err := r.KV.Commit(ctx, hold, writes); err != nil || revision != 0 {
			return err
		}
	}
}

// Snapshot builds the result of Read from the leader record and the key that stores the RanRecord.
func (r *Records) Snapshot(record Record, reboot KeyValue) (Snapshot, error) {
	r.holdID.Store(record.HoldID)
	ran, err := r.ran(reboot)
	return Snapshot{Record: record, Ran: ran}, err
}

func (r *Records) ran(kv KeyValue) (RanRecord, error) {
	ran, err := DecodeRan(kv.Value)
	if err != nil {
		return nil, fmt.Errorf("key %s: %w", r.Reboot, err)
	}
	return ran, nil
}
