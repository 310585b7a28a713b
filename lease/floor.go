package lease

import (
	"context"
	"strings"
	"time"

	"github.com/yacron2/yacron2/core"
)

// The floor is the time of the leader's newest write. It has its own key outside the states, so that it shows up to when
// firings may have been granted if the states are deleted.

const floorLayout = "20060102T150405.000000000Z"

// foundFloor is what the store had outside the states after the last change of the holder.
type foundFloor struct {
	token  uint64 // the token of this process's hold, or 0
	holdID any    // Records.holdID
	floor  core.Time
	fence  core.Time // up to when firings may have been granted without the states, or 0
	claims []string  // the keys that deleteClaims has yet to delete
}

// parseFloor returns the instant at the start of a text, or 0 if there is none.
func parseFloor(text string) core.Time {
	text, _, _ = strings.Cut(text, "/")
	at, err := time.Parse(floorLayout, text)
	if err != nil {
		return 0
	}
	return core.Time(at.UnixMilli())
}

// readFloor is called before each write. The leader reads the floor once per hold. Other processes read it after each
// change of the holder, because PreferLeader jobs can be granted without a hold.
func (b *Buckets) readFloor(ctx context.Context, hold *Hold) error {
	r := b.records
	found := foundFloor{holdID: r.holdID.Load()}
	alreadyRead := found.holdID == b.found.holdID
	if hold != nil {
		found.token = hold.Token
		alreadyRead = found.token == b.found.token
	}
	if alreadyRead {
		return nil
	}
	if err := found.readClaims(ctx, r); err != nil {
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
	if found.floor = parseFloor(string(floor.Value)); found.floor > b.head.floor {
		found.fence = max(found.fence, found.floor)
	}
	b.found = found
	return nil
}

// raiseFloor raises h.floor to the current time, and returns the matching write of the floor key.
func (b *Buckets) raiseFloor(h *head) KeyWrite {
	h.floor = max(h.floor, b.found.floor, b.found.fence, core.Time(time.Now().UnixMilli()))
	endOfMillisecond := time.UnixMilli(int64(h.floor)).Add(time.Millisecond - 1)
	return KeyWrite{Key: b.records.Floor, Value: []byte(endOfMillisecond.UTC().Format(floorLayout))}
}
