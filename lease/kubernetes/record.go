package kubernetes

import (
	"cmp"
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	coordination "k8s.io/api/coordination/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/yacron2/yacron2/lease"
)

// tokenSeparator separates a holder's name from the token of its process.
const tokenSeparator = "#"

// holderID returns this process's holderIdentity: its name and a random token.
func holderID(identity string) string {
	token := make([]byte, 8)
	_, _ = rand.Read(token) // never fails
	return identity + tokenSeparator + hex.EncodeToString(token)
}

// nameOf returns the readable part of a holder.
func nameOf(holder string) string {
	if name, _, _ := strings.CutLast(holder, tokenSeparator); name != "" {
		return name
	}
	return holder
}

// exists reports whether l exists on the server. A missing Lease is represented by an empty Lease.
func exists(l *coordination.Lease) bool { return l.ResourceVersion != "" }

// holderOf returns the holder of a Lease, "" if it is free or there is none.
func holderOf(l *coordination.Lease) string { return orZero(l.Spec.HolderIdentity) }

func orZero[T any](p *T) T { return *cmp.Or(p, new(T)) }

func transitionsOf(l *coordination.Lease) int32 { return orZero(l.Spec.LeaseTransitions) }

// recordOf returns the leader record of a Lease.
func (s *Store) recordOf(l *coordination.Lease) lease.Record {
	r := lease.Record{Detail: map[string]any{"name": s.cfg.LeaseName, "namespace": s.cfg.LeaseNamespace, "identity": s.cfg.HolderIdentity}}
	if !exists(l) {
		return r
	}
	r.HolderID = holderOf(l)
	r.Holder = nameOf(r.HolderID)
	r.Own = r.HolderID == s.id
	r.Version = versionOf(l)
	r.Released = r.HolderID == "" && l.Spec.AcquireTime != nil // nil if it was never held
	if r.HolderID != "" {
		r.HoldID = strconv.Itoa(int(transitionsOf(l)))
		r.TTL = s.cfg.Duration
		if d := l.Spec.LeaseDurationSeconds; d != nil && *d > 0 {
			r.TTL = max(time.Duration(*d)*time.Second, minDuration)
		}
	}
	return r
}

// versionOf identifies a state of the leader record. It excludes annotations, so that a follower's
// write does not make a dead holder look alive.
func versionOf(l *coordination.Lease) string {
	duration := orZero(l.Spec.LeaseDurationSeconds)
	return fmt.Sprintf("%s/%s/%d/%d/%d/%d", l.UID, holderOf(l), micros(l.Spec.AcquireTime), micros(l.Spec.RenewTime), duration, transitionsOf(l))
}

func micros(t *meta.MicroTime) int64 {
	if t == nil {
		return 0
	}
	return t.UnixMicro()
}

// holdID identifies one hold. It changes even if the same process acquires the Lease again.
type holdID struct {
	uid         types.UID
	transitions int32
	acquired    int64 // µs since 1970
}

func holdIDOf(l *coordination.Lease) holdID {
	return holdID{uid: l.UID, transitions: transitionsOf(l), acquired: micros(l.Spec.AcquireTime)}
}

// holds reports whether this process still has the given hold.
func (s *Store) holds(l *coordination.Lease, hold lease.Hold) bool {
	return holderOf(l) == s.id && holdIDOf(l) == hold.Opaque
}

// seconds converts a duration to leaseDurationSeconds.
func seconds(d time.Duration) int32 {
	return int32(min(max(math.Ceil(d.Seconds()), 1), math.MaxInt32))
}

// micro truncates a time to microseconds, which is the precision of a Lease.
func micro(t time.Time) *meta.MicroTime {
	return &meta.MicroTime{Time: t.UTC().Truncate(time.Microsecond)}
}

// tokenOf returns the fencing token of a write, or 0 if the resourceVersion is not a number.
func tokenOf(l *coordination.Lease) uint64 {
	n, err := strconv.ParseUint(l.ResourceVersion, 10, 64)
	if err != nil {
		return 0
	}
	return n
}
