package lease

// Versions before 0.3 claim each firing by writing a key whose name contains the firing's time, and only while they
// hold the lease. They never claim a firing at or before the time in the floor key. This file prevents an old version
// and this version from granting the same firing. The versions may lead in any order, because an old node can get the
// lease back during a rolling upgrade.

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/internal/lists"
)

const (
	// legacyTimeLayout is the layout of the floor, and of the instant in the key of a claim.
	legacyTimeLayout = "20060102T150405.000000000Z"
	// legacyRetention is how long a hold lasts before it removes the claims and running marks of old versions.
	legacyRetention = 10 * time.Minute
	// maxDeletes is how many keys one transaction removes. Consul allows 64 operations.
	maxDeletes = 60
)

// LegacyKeys are the keys of versions before 0.3.
type LegacyKeys struct {
	Claims  string // the prefix of their claims
	Running string // the prefix of the marks that list a process's running jobs
	Floor   string // they claim no firing up to the instant in this key
}

// legacyClaims summarises the claims of old versions, as read after the last change of the holder.
type legacyClaims struct {
	token  uint64    // the token of this process's hold, or 0
	holdID any       // Records.holdID
	newest core.Time // the time of the newest claim, or 0
	floor  core.Time
	read   time.Time
	tidied bool
}

// parseLegacyTime returns the instant at the start of a text, or 0 if there is none.
func parseLegacyTime(text string) core.Time {
	text, _, _ = strings.Cut(text, "/")
	at, err := time.Parse(legacyTimeLayout, text)
	if err != nil {
		return 0
	}
	return core.Time(at.UnixMilli())
}

// readLegacyClaims is called before each write. The leader reads the claims once per hold. Other processes read them
// after each change of the holder, because PreferLeader jobs can be granted without a hold.
func (b *Buckets) readLegacyClaims(ctx context.Context, hold *Hold) error {
	r := b.records
	old := legacyClaims{holdID: r.holdID.Load(), read: time.Now()}
	alreadyRead := old.holdID == b.legacy.holdID
	if hold != nil {
		old.token = hold.Token
		alreadyRead = old.token == b.legacy.token
	}
	if alreadyRead {
		return nil
	}
	keys, err := r.KV.Keys(ctx, r.Claims)
	if err != nil {
		return err
	}
	floor, err := r.KV.Get(ctx, r.Floor)
	if err != nil {
		return err
	}
	// The head is read after the floor, so it is at least as new.
	if err := b.refresh(ctx); err != nil {
		return err
	}
	old.floor = parseLegacyTime(string(floor.Value))
	if old.floor > b.head.floor {
		old.newest = old.floor // An old version has raised the floor, and removed its claims up to that time.
	}
	for _, key := range keys {
		old.newest = max(old.newest, parseLegacyTime(strings.TrimPrefix(key, r.Claims)))
	}
	b.legacy = old
	return nil
}

// raiseLegacyFloor raises h.floor to the current time, and returns the matching write of the floor key.
func (b *Buckets) raiseLegacyFloor(h *head) KeyWrite {
	h.floor = max(h.floor, b.legacy.floor, b.legacy.newest, core.Time(time.Now().UnixMilli()))
	// Retries and steps are claimed a few nanoseconds after their firing.
	at := time.UnixMilli(int64(h.floor)).Add(time.Millisecond - 1)
	return KeyWrite{Key: b.records.Floor, Value: []byte(at.UTC().Format(legacyTimeLayout))}
}

// Tidy implements Store. It removes the claims and running marks of old versions once for each hold, when the
// fence and the floor in the store cover them.
func (b *Buckets) Tidy(ctx context.Context, hold Hold, now time.Time) error {
	return b.inTurn(ctx, func() error {
		r, old := b.records, &b.legacy
		isDue := old.token == hold.Token && !old.tidied && now.Sub(old.read) >= legacyRetention
		claimsAreCovered := min(b.head.fence, b.head.floor) >= old.newest
		if !isDue || !claimsAreCovered {
			return nil
		}
		for _, prefix := range []string{r.Claims, r.Running} {
			keys, err := r.KV.Keys(ctx, prefix)
			if err != nil {
				return err
			}
			for some := range slices.Chunk(keys, maxDeletes) {
				writes := lists.Map(some, func(key string) KeyWrite { return KeyWrite{Key: key} })
				if _, err := r.KV.Commit(ctx, &hold, writes); err != nil {
					return err
				}
			}
		}
		old.tidied = true
		return nil
	})
}
