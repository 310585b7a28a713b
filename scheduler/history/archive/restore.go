package archive

import (
	"cmp"
	"context"
	"errors"
	"io"
	"math"
	"os"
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

// Restored counts the records of a snapshot. Those that were neither added nor left out were known.
type Restored struct {
	Records     int // all of them
	Added       int
	TooOld      int // left out because of Limits.MaxAge
	NoRoom      int // left out because of Limits.MaxSize
	Conflicting int // left out because the archive has another record of the same event
	Future      int // left out because their time has not come
	Shortened   int // added with texts that were cut to history.MaxText
}

// Restore adds the records of a snapshot, and neither replaces nor displaces others. It checks all of the snapshot,
// and then calls begin with the number of its records. Until then nothing changes, as after ErrSnapshot, ErrNoFile
// and ErrDiskFull. After another error it can be repeated.
func (a *Archive) Restore(ctx context.Context, snapshot io.Reader, begin func(records int)) (Restored, error) {
	if !a.hasFile() {
		return Restored{}, ErrNoFile
	}
	spool, err := os.CreateTemp(a.cfg.Dir, "snapshot-*")
	if err != nil {
		return Restored{}, err
	}
	if os.Remove(spool.Name()) != nil { // at once, so that a crash leaves nothing; Windows refuses that
		defer os.Remove(spool.Name())
	}
	defer spool.Close()
	upload := &io.LimitedReader{R: snapshot, N: max(0, diskOf(a.cfg.Dir).spare())}
	end, err := readSnapshot(io.TeeReader(upload, spool), func([]history.Record) error { return ctx.Err() })
	if upload.N == 0 {
		return Restored{}, ErrDiskFull
	}
	if err != nil {
		return Restored{}, err
	}
	if _, err := spool.Seek(0, io.SeekStart); err != nil {
		return Restored{}, err
	}

	begin(end.Records)
	r := restorer{archive: a, count: Restored{Records: end.Records}}
	_, err = readSnapshot(spool, func(records []history.Record) error { return cmp.Or(r.add(records), ctx.Err()) })
	if err != nil {
		return r.count, err
	}
	return r.count, r.extendCoverage(end)
}

// restorer adds and counts the records of one snapshot.
type restorer struct {
	archive *Archive
	count   Restored
}

// add stores records, in as many transactions as it takes to stay within the free room.
func (r *restorer) add(records []history.Record) error {
	a := r.archive
	for len(records) > 0 {
		if a.keeper.diskFull.Load() {
			return errors.New("the disk has filled up")
		}
		// In this order, each run of the agent is either in the list or in the file.
		running := a.cfg.Recent.ClusterStarted()
		if err := a.flush(); err != nil {
			return err
		}
		before, free := r.count, r.free()
		err := a.file.update(func(t *txn) error {
			records = r.addWithin(t, free, records, running)
			return nil
		})
		if err != nil {
			r.count = before
			return err
		}
	}
	return nil
}

// addWithin stores records until they may have taken the free bytes, and returns the rest.
func (r *restorer) addWithin(t *txn, free int64, records []history.Record, running []history.Run) (rest []history.Record) {
	oldest, newest := r.archive.keeper.ageLimit(), r.archive.cfg.Now().Add(maxAhead)
	var taken int64
	for i, whole := range records {
		record := withinLimits(whole)
		standing := record.Note != nil && record.Note.Standing
		cost := costOf(record)
		switch {
		case record.Time().Before(oldest) && !standing:
			r.count.TooOld++
		case t.has(seriesOf(record), positionOf(record)):
		case t.conflicts(record, running):
			r.count.Conflicting++
		case record.Time().After(newest):
			r.count.Future++
		case cost > free:
			r.count.NoRoom++
		case taken+cost > free:
			return records[i:]
		default:
			if t.add(record) == 0 {
				continue
			}
			taken += cost
			r.count.Added++
			if textsDiffer(whole, record) {
				r.count.Shortened++
			}
		}
	}
	return nil
}

// free returns how many more bytes of the file the restore may fill.
func (r *restorer) free() int64 {
	a := r.archive
	limits := a.keeper.limits.Load()
	if limits == nil {
		return math.MaxInt64
	}
	room := roomWithin(limits.sizeOn(diskOf(a.cfg.Dir)), a.keeper.recentSize())
	used, _ := a.file.usage()
	return room/100*restoreUpTo - used
}

// extendCoverage adopts the coverage of the snapshot, if that and all of its records have room.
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

// costOf generously estimates the bytes that a value takes in the file, with its indexes and on half-empty pages.
func costOf(value any) int64 { return 6 * int64(sizeOf(value)) }

// withinLimits returns a record with the texts that other nodes accept, and without what only a run in progress has.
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

// conflicts reports whether a record is about the same event as a stored one, or as a run in progress.
func (t *txn) conflicts(r history.Record, running []history.Run) bool {
	if r.Run != nil && slices.ContainsFunc(running, func(run history.Run) bool { return run.ID == r.Run.ID }) {
		return true
	}
	return slices.ContainsFunc(t.related(r, linksOf(r)), func(other stored) bool {
		return replaces(r, other.Record) || replaces(other.Record, r)
	})
}
