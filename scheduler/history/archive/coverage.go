package archive

import (
	"encoding/json"
	"hash/maphash"
	"slices"
	"sync"
	"time"

	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/history"
)

// Coverage says for which times the archive has all records.
type Coverage struct {
	Began      time.Time            // records of any job may be missing up to this time
	Pruned     map[string]time.Time // like Began, for individual jobs; must not be changed
	Gaps       []history.Gap        // later periods with missing records, oldest first
	CatchingUp bool                 // records of other nodes are still being copied
}

// Since returns the time after which the records of a job are complete, apart from the gaps.
func (c Coverage) Since(job string) time.Time { return timing.Later(c.Began, c.Pruned[job]) }

// mark holds the times up to which the records of a job are incomplete.
type mark struct {
	// Pruned is the time of the newest removed record, for classSuccess and classOther. Records up to that time are not
	// fetched again.
	Pruned [2]time.Time `json:"pruned"`
	// Absent is the time up to which records were missing in the peer or snapshot from which older records were copied.
	Absent time.Time `json:"absent,omitzero"`
}

func (m mark) until() time.Time {
	return timing.Later(timing.Later(m.Pruned[0], m.Pruned[1]), m.Absent)
}

func (t *txn) mark(job string) (m mark) {
	t.getJSON(bucketMarks, []byte(job), &m)
	return m
}

// markAbsent advances mark.Absent of a job. It ignores invalid names, which may come from another node or a snapshot.
func (t *txn) markAbsent(job string, at time.Time) {
	if m := t.mark(job); job != "" && len(job) <= 4*history.MaxName {
		m.Absent = timing.Later(m.Absent, at)
		t.putJSON(bucketMarks, []byte(job), m)
	}
}

// pruned reports whether a series was pruned up to a position. oldest is the result of Archive.oldest.
func (t *txn) pruned(s series, p position, oldest time.Time) bool {
	if class := s.class(); class != classNoJob {
		oldest = timing.Later(oldest, t.mark(s.Job).Pruned[class])
	}
	return !p.time().After(oldest)
}

// marks returns mark.until for all jobs.
func (t *txn) marks() map[string]time.Time {
	all := make(map[string]time.Time)
	for job, data := range t.from(bucketMarks, nil, nil) {
		var m mark
		t.fail(json.Unmarshal(data, &m))
		all[string(job)] = m.until()
	}
	return all
}

// marksCache avoids decoding the marks of all jobs for each page of a query.
type marksCache struct {
	mu    sync.Mutex
	hash  maphash.Hash
	sum   uint64 // of the stored marks that were decoded
	marks map[string]time.Time
}

// of returns the result of t.marks, which the caller must not change.
func (c *marksCache) of(t *txn) map[string]time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.hash.Reset()
	for job, data := range t.from(bucketMarks, nil, nil) {
		_, _ = c.hash.Write(job) // Write never fails.
		_, _ = c.hash.Write(data)
	}
	if sum := c.hash.Sum64(); c.marks == nil || sum != c.sum {
		marks := t.marks()
		if t.err != nil {
			return marks
		}
		c.marks, c.sum = marks, sum
	}
	return c.marks
}

// oldest returns the time up to which the records of all jobs are removed.
func (a *Archive) oldest(t *txn) time.Time {
	return timing.Later(t.time(keyPruned), a.pruner.ageLimit())
}

// Coverage returns for which times the records are complete.
func (a *Archive) Coverage() (Coverage, error) { return a.coverage(a.read) }

// StoredCoverage is like Coverage, but it does not write the pending records first. It is empty while the disk hangs.
func (a *Archive) StoredCoverage() *Coverage {
	var c Coverage
	if !a.stalled() {
		c, _ = a.coverage(func(do func(*txn) error) error { return a.file.view(do) })
	}
	return &c
}

func (a *Archive) coverage(read func(func(*txn) error) error) (c Coverage, err error) {
	flushed := a.writeError() == nil
	if !a.hasFile() {
		c.Pruned = a.cfg.Recent.Trimmed()
		c.Began = timing.Later(a.created, c.Pruned[""])
	} else {
		err = read(func(t *txn) error {
			c.Began = timing.Later(t.time(keyBegan), a.oldest(t))
			c.Pruned = a.marks.of(t)
			return nil
		})
	}
	c.Gaps = a.gaps.after(c.Began)
	c.CatchingUp = a.puller.behind.Load()
	if !a.hasFile() || flushed && a.writeError() == nil {
		return c, err
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if left := slices.Concat(a.writing, a.pending); len(left) > 0 {
		c.Gaps = append(c.Gaps, history.Gap{From: slices.MinFunc(left, byTime).Time(), To: a.cfg.Now()})
	}
	return c, err
}

// inherit extends the coverage into the past, after all records of another archive were added. c is the coverage of the
// other archive, and until is the time at which c was determined.
func (a *Archive) inherit(c Coverage, until time.Time) error {
	return a.file.update(func(t *txn) error {
		began := t.time(keyBegan)
		c.Began = timing.Later(c.Began, a.pruner.ageLimit())
		if !c.Began.Before(began) {
			return nil
		}
		for job, at := range c.Pruned {
			t.markAbsent(job, timing.Earlier(at, began))
		}
		for _, gap := range append(c.Gaps, history.Gap{ID: "restored", From: until, To: began}) {
			gap.ID = gap.ID + " " + began.String()
			gap.To = timing.Earlier(gap.To, began)
			a.gaps.set(gap, c.Began)
		}
		t.setTime(keyBegan, c.Began)
		t.putJSON(bucketMeta, keyGaps, a.gaps.after(time.Time{}))
		return nil
	})
}

// maxGaps limits the list of gaps. When the limit is exceeded, the two oldest gaps are merged.
const maxGaps = 200

// gaps are the periods with missing records. They are kept in memory, because they change while the history is locked.
type gaps struct {
	mu      sync.Mutex
	list    []history.Gap // oldest first
	began   time.Time     // when the coverage of this archive began
	unsaved bool
}

// SetGap implements history.Sink.
func (a *Archive) SetGap(gap history.Gap) {
	defer notify.Send(a.queued)
	a.gaps.mu.Lock()
	began := a.gaps.began
	a.gaps.mu.Unlock()
	a.gaps.set(gap, began)
}

// set replaces the gap with the same ID. It keeps the earlier beginning, and ignores the time before since.
func (g *gaps) set(gap history.Gap, since time.Time) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if i := slices.IndexFunc(g.list, func(other history.Gap) bool { return other.ID == gap.ID }); i >= 0 {
		gap.From = timing.Earlier(gap.From, g.list[i].From)
		g.list = slices.Delete(g.list, i, i+1)
		g.unsaved = true
	}
	gap.From = timing.Later(gap.From, since)
	if !gap.To.After(gap.From) {
		return
	}
	g.list = append(g.list, gap)
	g.unsaved = true
	slices.SortStableFunc(g.list, func(a, b history.Gap) int { return a.From.Compare(b.From) })
	if len(g.list) > maxGaps {
		g.list[1] = history.Gap{ID: "merged", From: g.list[0].From, To: timing.Later(g.list[0].To, g.list[1].To)}
		g.list = slices.Delete(g.list, 0, 1)
	}
}

func (g *gaps) isUnsaved() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.unsaved
}

// after returns the gaps that end after a time.
func (g *gaps) after(at time.Time) []history.Gap {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(g.list), func(gap history.Gap) bool { return !gap.To.After(at) })
}

// load reads the stored gaps and times. It keeps the gaps that are already in memory, because the file may be opened
// long after the start.
func (a *Archive) load(t *txn) error {
	var stored []history.Gap
	t.getJSON(bucketMeta, keyGaps, &stored)
	began, alive := t.time(keyBegan), t.time(keyAlive)
	a.puller.synced = timing.Later(began, alive)
	a.gaps.mu.Lock()
	a.gaps.began = began
	a.gaps.mu.Unlock()
	for _, gap := range stored {
		a.gaps.set(gap, time.Time{})
	}
	return nil
}

// saveGaps writes the gaps if they have changed.
func (a *Archive) saveGaps() error {
	g := &a.gaps
	g.mu.Lock()
	unsaved := g.unsaved
	g.unsaved = false
	g.mu.Unlock()
	if !unsaved {
		return nil
	}
	err := a.file.update(func(t *txn) error {
		t.putJSON(bucketMeta, keyGaps, g.after(a.oldest(t)))
		return nil
	})
	g.mu.Lock()
	defer g.mu.Unlock()
	g.unsaved = g.unsaved || err != nil
	return err
}
