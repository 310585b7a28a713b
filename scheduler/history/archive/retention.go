package archive

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/yacron2/yacron2/internal/diskspace"
)

// Limits bound the archive and the stored output. Runs and missed firings are never pruned while the recent history
// still contains them.
type Limits struct {
	MaxAge time.Duration // above 0
	// MaxSize is in bytes, and includes the file of the history. 0 is the smaller of 1 GiB and a tenth of the file system.
	MaxSize int64
}

// These thresholds are percentages of the space that remains after the history's file. The distance between them makes
// pruning rare, and lets new records reuse the pages of pruned records.
const (
	pruneAbove  = 85 // applies to the pages that contain records
	pruneTo     = 75
	shrinkAbove = 90 // applies to the whole file; the rest is reserved for output
)

const (
	checkEvery   = 2 * time.Second
	idleEvery    = time.Minute // replaces checkEvery while the agent stores nothing
	releaseEvery = 20 * time.Second
	retryAfter   = time.Minute
)

// pruner enforces the age and size limits in the background.
type pruner struct {
	*Archive
	limits  atomic.Pointer[Limits] // nil: none yet
	outputs Outputs                // nil: none
	wake    chan struct{}
	active  chan struct{} // signalled when a record or output is stored, or the limits change

	diskFull, outputFull atomic.Bool
	usage                atomic.Pointer[Usage]

	// Only the goroutine of run uses the remaining fields.
	applied Limits
	expired time.Time // when the age was last checked
	floor   int64     // the bytes in use after pruning failed to reach its goal; otherwise 0
}

func (k *pruner) run() {
	released := time.Now()
	var wait time.Duration
	for k.awaitCheck(wait) {
		wait = checkEvery
		if !k.hasFile() && k.open() == nil {
			k.cfg.Logger.Info("the archive is open now")
		}
		if err := k.check(); err != nil && k.ctx.Err() == nil {
			k.cfg.Logger.Error("failed to apply the limits of the history", "error", err)
			wait = retryAfter
		}
		if k.hasFile() && time.Since(released) >= releaseEvery {
			k.file.release()
			released = time.Now()
		}
	}
}

// awaitCheck waits for the next check, and returns false after Close.
func (k *pruner) awaitCheck(least time.Duration) bool {
	if !k.wait(least, k.wake) {
		return false
	}
	awaitsRepair := !k.hasFile() || k.diskFull.Load() || k.outputFull.Load()
	return least == 0 || awaitsRepair || k.wait(idleEvery-least, k.active)
}

// ageLimit returns the time up to which records are too old; zero without limits.
func (k *pruner) ageLimit() time.Time {
	if l := k.limits.Load(); l != nil {
		return k.cfg.RetentionTime().Add(-l.MaxAge)
	}
	return time.Time{}
}

// check removes the records and the output that exceed the age or size limit.
func (k *pruner) check() error {
	l := k.limits.Load()
	now := k.cfg.Now()
	if l == nil {
		return nil
	}
	if *l != k.applied {
		k.applied = *l
		k.expired = time.Time{}
		k.floor = 0
	}
	expire := now.Sub(k.expired).Abs() >= min(time.Hour, l.MaxAge/10)
	if expire {
		k.expired = now
	}
	d := diskOf(k.cfg.Dir)
	full := d.spare() < 0
	wasFull := k.diskFull.Swap(full)
	if full && !wasFull {
		k.cfg.Logger.Warn("the disk is nearly full: no more output is stored, and new records replace old ones", "dir", k.cfg.Dir, "free_bytes", d.free)
	}
	limit := l.sizeOn(d)
	recent := k.recentSize()
	var size, output int64
	if k.hasFile() {
		_, size = k.file.usage()
	}
	if k.outputs != nil {
		output = k.outputs.Size()
	}
	usage := &Usage{Used: recent + size + output, Limit: limit, Free: d.free, DiskFull: k.diskFull.Load(), Err: k.cfg.Recent.CheckPath()}
	if usage.Err != nil { // The free space of that path is of no use to the history.
		usage.Free = 0
	}
	k.usage.Store(usage)
	room := roomWithin(limit, recent)
	// Output is removed first, which also makes room for the copy that shrinks the file.
	err := k.limitOutput(output, max(room-size, room*(100-shrinkAbove)/100), expire)
	if k.hasFile() {
		err = errors.Join(err, k.limitRecords(room, expire))
	}
	return err
}

// limitRecords keeps the file within a number of bytes.
func (k *pruner) limitRecords(room int64, expire bool) error {
	if expire {
		if err := k.pruneOld(); err != nil {
			return err
		}
	}
	used, size := k.file.usage()
	if k.diskFull.Load() { // The remaining space is needed for the states of the jobs.
		room = min(room, max(size, 4<<20)*100/shrinkAbove)
	}
	if used > max(room/100*pruneAbove, k.floor+k.floor/10) {
		enough, err := k.pruneShare(1 - float64(room/100*pruneTo)/float64(used))
		if err != nil {
			return err
		}
		used, size = k.file.usage()
		if !enough && k.floor == 0 {
			k.cfg.Logger.Warn("history.maxSize is too small for the newest records of each job, which are kept regardless")
		}
		k.floor = 0
		if !enough {
			k.floor = used
		}
	}
	free := size - used
	tooLarge := size > room/100*shrinkAbove && free > max(size/8, 128<<10)
	mostlyEmpty := free > max(used, 4<<20)
	if (tooLarge || mostlyEmpty) && diskOf(k.cfg.Dir).spare() > used {
		return k.file.shrink(k.ctx)
	}
	return nil
}

// sizeOn returns MaxSize, or its default for a file system.
func (l *Limits) sizeOn(d disk) int64 { return cmp.Or(l.MaxSize, min(1<<30, d.size/10)) }

// recentSize returns the size of the history's file, or 0 if there is none.
func (k *pruner) recentSize() int64 {
	info, err := os.Stat(filepath.Join(k.cfg.Dir, "history.db"))
	if err != nil {
		return 0
	}
	return info.Size()
}

// roomWithin returns how many bytes of a limit the history's file leaves for records and output.
func roomWithin(limit, recent int64) int64 { return max(limit-recent, limit/10) }

// disk is the space of a file system, in bytes.
type disk struct{ size, free int64 }

func diskOf(dir string) disk {
	space := diskspace.Of(dir)
	return disk{size: space.Size, free: space.Free}
}

// spare returns the free bytes beyond a reserve. A negative result means that the disk is nearly full.
func (d disk) spare() int64 { return d.free - min(d.size/20, 256<<20) }
