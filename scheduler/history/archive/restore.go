package archive

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"math"
	"slices"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
)

const (
	// restoreUpTo is the share of the room for records that a restore may fill, in percent. It is below pruneAbove,
	// so that a restore causes no pruning.
	restoreUpTo = 82
	// maxAhead is how far the clock of the agent that saved a snapshot may be ahead.
	maxAhead = 5 * time.Minute
)

// Restored counts the records of a snapshot. Records that were neither added nor left out were already stored.
type Restored struct {
	Records     int // the total
	Added       int
	TooOld      int // left out because of Limits.MaxAge
	NoRoom      int // left out because of Limits.MaxSize
	Conflicting int // left out because the archive has another record of the same event
	Future      int // left out because they are dated in the future
	Shortened   int // added with texts that were cut to history.MaxText
}

// Restore adds the records of a snapshot without replacing or evicting stored records. If there is not enough room, it
// omits the oldest records. It first validates the whole snapshot, and then calls begin with the number of records.
// ErrSnapshot, ErrNoFile and ErrDiskFull occur before that call, and leave the archive unchanged. After any other
// error, the restore can be repeated.
func (a *Archive) Restore(ctx context.Context, snapshot io.Reader, begin func(records int)) (Restored, error) {
	if !a.hasFile() {
		return Restored{}, ErrNoFile
	}
	spool, err := newSpool(a.cfg.Dir)
	if err != nil {
		return Restored{}, err
	}
	defer spool.close()
	end, err := readSnapshot(snapshot, func(records []history.Record) error { return cmp.Or(spool.add(records), ctx.Err()) })
	if err != nil {
		return Restored{}, err
	}

	begin(end.Records)
	r := restorer{archive: a, spool: spool, count: Restored{Records: end.Records}}
	if err := r.addAll(ctx); err != nil {
		return r.count, err
	}
	return r.count, r.extendCoverage(end)
}

// restorer adds and counts the records of one snapshot.
type restorer struct {
	archive *Archive
	spool   *spool
	count   Restored
}

// addAll stores the records in portions, from the newest portion to the oldest.
func (r *restorer) addAll(ctx context.Context) error {
	for rest := r.spool.newestFirst(); len(rest) > 0; {
		portion := nextPortion(rest, r.free())
		rest = rest[len(portion):]
		for entries := range slices.Chunk(portion, chunk) {
			if err := cmp.Or(r.add(entries), ctx.Err()); err != nil {
				return err
			}
		}
	}
	return nil
}

// nextPortion returns the first entries of a list, in the order in which to store them. Entries that certainly fit into
// the free bytes are stored oldest first, because that order fills the index pages best.
func nextPortion(newestFirst []spooled, free int64) []spooled {
	fitting := 0
	for _, e := range newestFirst {
		free -= e.cost()
		if free < 0 {
			break
		}
		fitting++
	}
	if smallest := min(chunk, len(newestFirst)); fitting < smallest {
		return newestFirst[:smallest] // The space may run out at any of these entries.
	}
	portion := newestFirst[:fitting]
	slices.Reverse(portion)
	return portion
}

// add stores records, in as many transactions as it takes to stay within the free room.
func (r *restorer) add(entries []spooled) error {
	a := r.archive
	for len(entries) > 0 {
		if a.pruner.diskFull.Load() {
			return errors.New("the disk has filled up")
		}
		// List the active runs before the flush, so that a run that ends meanwhile is either in the list or in the
		// file.
		running := a.cfg.Recent.ClusterStarted()
		if err := a.flush(); err != nil {
			return err
		}
		before := r.count
		free := r.free()
		err := a.file.update(func(t *txn) error {
			entries = r.addWithin(t, free, entries, running)
			return nil
		})
		if err != nil {
			r.count = before
			return err
		}
	}
	return nil
}

// addWithin stores records as long as their estimated total size fits into free bytes. It returns the entries that it
// has not processed yet.
func (r *restorer) addWithin(t *txn, free int64, entries []spooled, running []history.Run) (rest []spooled) {
	oldest := r.archive.pruner.ageLimit()
	newest := r.archive.cfg.Now().Add(maxAhead)
	var taken int64
	for i, e := range entries {
		record, err := r.spool.read(e)
		if err != nil {
			t.fail(err)
			return nil
		}
		standing := record.Annotation != nil && record.Annotation.Standing
		cost := e.cost()
		switch {
		case record.Time().Before(oldest) && !standing:
			r.count.TooOld++
		case t.lookUp(seriesOf(record), positionOf(record)) != nil, t.hasEqualAnnotation(record):
		case t.conflicts(record, running):
			r.count.Conflicting++
		case record.Time().After(newest):
			r.count.Future++
		case cost > free, r.count.NoRoom > 0: // Once a record does not fit, all older records are omitted too.
			r.count.NoRoom++
		case taken+cost > free:
			return entries[i:]
		default:
			record.Restored = true
			if t.add(record) == 0 {
				continue
			}
			taken += cost
			r.count.Added++
			if e.shortened {
				r.count.Shortened++
			}
		}
	}
	return nil
}

// free returns how many more bytes of the file the restore may fill.
func (r *restorer) free() int64 {
	a := r.archive
	limits := a.pruner.limits.Load()
	if limits == nil {
		return math.MaxInt64
	}
	room := roomWithin(limits.sizeOn(diskOf(a.cfg.Dir)), a.pruner.recentSize())
	used, _ := a.file.usage()
	return room/100*restoreUpTo - used
}

// extendCoverage adopts the coverage of the snapshot, if there is room for the coverage and for all of the records.
func (r *restorer) extendCoverage(end *trailer) error {
	for i, gap := range end.Gaps {
		end.Gaps[i].ID = gap.ID[:min(len(gap.ID), 4*history.MaxName)]
	}
	cost := costOf(end) + int64(len(end.Pruned))*costOf(mark{})
	if r.count.NoRoom > 0 || cost > r.free() {
		return nil
	}
	return r.archive.inherit(Coverage{Began: end.Began, Pruned: end.Pruned, Gaps: end.Gaps}, end.At)
}

// costPerByte generously estimates what a byte of JSON takes in the file, with its indexes and on half-empty pages.
const costPerByte = 6

// costOf estimates the bytes that a value takes in the file.
func costOf(value any) int64 { return costPerByte * int64(sizeOf(value)) }

// withinLimits shortens the texts of a record to the length that other nodes accept, and clears the fields that only a
// run in progress needs.
func withinLimits(r history.Record) history.Record {
	r = r.Shortened()
	if r.Run != nil {
		r.Run.Process, r.Run.Uses = nil, nil
	}
	return r
}

// textsDiffer reports whether withinLimits has cut a text of a record.
func textsDiffer(whole, short history.Record) bool {
	if whole.Run != nil {
		return whole.Run.FailReason != short.Run.FailReason || whole.Run.By != short.Run.By || !slices.Equal(whole.Run.Notes, short.Run.Notes)
	}
	return whole.Missed != nil && whole.Missed.Reason != short.Missed.Reason
}

// hasEqualAnnotation reports whether r is an annotation that is already stored with the same data, though perhaps by a
// different node or at a different time. For example, all agents with the same schedules write the same daily
// annotation about them.
func (t *txn) hasEqualAnnotation(r history.Record) bool {
	return r.Annotation != nil && slices.ContainsFunc(t.related(r), func(other stored) bool {
		return r.IsAboutSameEvent(other.Record) && bytes.Equal(r.Annotation.Data, other.Annotation.Data)
	})
}

// conflicts reports whether a record is about the same event as a stored one, or as a run in progress.
func (t *txn) conflicts(r history.Record, running []history.Run) bool {
	if r.Run != nil && slices.ContainsFunc(running, func(run history.Run) bool { return run.ID == r.Run.ID }) {
		return true
	}
	return slices.ContainsFunc(t.related(r), func(other stored) bool {
		other.Restored = r.Restored // Only their contents count here.
		return r.IsAboutSameEvent(other.Record) || r.Replaces(other.Record) || other.Replaces(r)
	})
}
