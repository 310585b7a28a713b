package archive

import (
	"bytes"
	"iter"
	"math"
	"slices"
	"sort"
	"sync"
	"time"

	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/history"
)

// The classes of records, in the order in which they are pruned.
const (
	classSuccess = iota
	classOther   // all other records of a job
	classNoJob   // annotations without a job
	classes
)

func (s series) class() int {
	switch {
	case s.Job == "":
		return classNoJob
	case s.Status == string(history.Success), isAside(s.Status):
		return classSuccess
	}
	return classOther
}

// group is the records of one class of a job.
type group struct {
	job   string
	class int
}

// pruning finds the records to remove.
type pruning struct {
	*txn
	groups   map[group]selection
	retained func() map[position]bool // the runs and missed firings that the history has
	numbers  []uint64                 // the result
}

// retained returns the positions of the runs and missed firings that the history has.
func (k *pruner) retained() map[position]bool {
	set := make(map[position]bool)
	for _, r := range k.cfg.Recent.Records() {
		if r.Annotation == nil {
			set[positionOf(r)] = true
		}
	}
	return set
}

// prune removes the records that choose selects. It calls mark in the first write transaction, to store the marks.
func (k *pruner) prune(choose func(*pruning), mark func(*txn)) error {
	p := pruning{groups: make(map[group]selection), retained: sync.OnceValue(k.retained)}
	err := k.read(func(t *txn) error {
		for key, id := range t.from(bucketSeries, []byte(ofJob), nil) {
			s := parseSeries(key)
			g := group{s.Job, s.class()}
			if p.groups[g] == nil {
				p.groups[g] = make(selection)
			}
			p.groups[g][seriesID(id)] = s.Status
		}
		p.txn = t
		choose(&p)
		return nil
	})
	if err != nil || len(p.numbers) == 0 {
		return err
	}
	slices.Sort(p.numbers) // Adjacent records share pages.
	damaged := make(map[uint64]bool)
	for numbers := range slices.Chunk(p.numbers, 2*chunk) {
		err := k.file.update(func(t *txn) error {
			mark(t)
			mark = func(*txn) {} // The marks are stored only once.
			for _, n := range numbers {
				number := encodeNumber(n)
				if t.get(bucketLog, number) == nil {
					continue // replaced meanwhile
				}
				if r, ok := t.decode(number); ok {
					t.remove(r)
				} else {
					damaged[n] = true
				}
			}
			return k.ctx.Err()
		})
		if err != nil {
			return err
		}
	}
	if err := k.discard(damaged); err != nil {
		return err
	}
	return k.file.update(dropUnused)
}

// upTo selects the records of a group up to a time.
func (p *pruning) upTo(g group, at time.Time) {
	for id, status := range p.groups[g] {
		newest := true
		for h := range p.merged(selection{id: status}, position{}, startOf(at.Add(1))) {
			standing := newest && status == "" && h.amount() == 1
			if !standing && !p.retained()[h.position] {
				p.numbers = append(p.numbers, decodeNumber(h.number()))
			}
			newest = false
		}
	}
}

// removable yields the times of the records of a group that the history does not retain, newest first.
func (p *pruning) removable(g group) iter.Seq[time.Time] {
	return func(yield func(time.Time) bool) {
		for h := range p.merged(p.groups[g], position{}, position{0xff}) {
			if !p.retained()[h.position] && !yield(h.position.time()) {
				return
			}
		}
	}
}

// pruneOld removes the records that are too old.
func (k *pruner) pruneOld() error {
	if err := k.forgetFuture(); err != nil {
		return err
	}
	if err := k.repairMisdated(); err != nil {
		return err
	}
	limit := k.ageLimit()
	return k.prune(func(p *pruning) {
		for g := range p.groups {
			p.upTo(g, limit)
		}
	}, func(t *txn) { t.setTime(keyPruned, timing.Later(t.time(keyPruned), limit)) })
}

// forgetFuture resets stored times that are in the future because the clock was ahead. Otherwise no records before
// those times would be fetched.
func (k *pruner) forgetFuture() error {
	return k.file.update(func(t *txn) error {
		for _, key := range [][]byte{keyBegan, keyPruned} {
			t.setTime(key, timing.Earlier(t.time(key), k.cfg.Now()))
		}
		return nil
	})
}

// pruneShare removes a fraction of all records, from 0 to 1. It prunes one class after the other, starting with the
// oldest records of the jobs that have the most records. It reports whether enough records could be removed.
func (k *pruner) pruneShare(share float64) (enough bool, err error) {
	limits := make(map[group]time.Time)
	err = k.prune(func(p *pruning) {
		var counts [classes]map[group]int
		for class := range counts {
			counts[class] = make(map[group]int)
		}
		total := len(p.retained())
		for g := range p.groups {
			for range p.removable(g) {
				counts[g.class][g]++
				total++
			}
		}
		goal := int(math.Ceil(share * float64(total)))
		for _, count := range counts {
			keep := keepPerGroup(count, goal-len(p.numbers))
			for g, n := range count {
				if n > keep {
					limits[g] = nth(p.removable(g), keep)
					p.upTo(g, limits[g])
				}
			}
		}
		enough = len(p.numbers) >= goal
	}, func(t *txn) {
		for g, at := range limits {
			if g.class == classNoJob {
				t.setTime(keyPruned, timing.Later(t.time(keyPruned), at))
				continue
			}
			m := t.mark(g.job)
			m.Pruned[g.class] = timing.Later(m.Pruned[g.class], at)
			t.putJSON(bucketMarks, []byte(g.job), m)
		}
	})
	return enough, err
}

// keepPerGroup returns the highest number of records that each group can keep if at least excess records must be removed.
func keepPerGroup(counts map[group]int, excess int) int {
	if excess <= 0 {
		return math.MaxInt
	}
	return sort.Search(math.MaxInt32, func(keep int) bool {
		removed := 0
		for _, n := range counts {
			removed += max(0, n-keep-1)
		}
		return removed < excess
	})
}

func nth(times iter.Seq[time.Time], n int) (at time.Time) {
	for at = range times {
		n--
		if n < 0 {
			break
		}
	}
	return at
}

// dropUnused removes empty series, and the marks that keyPruned has made redundant.
func dropUnused(t *txn) error {
	var empty [][]byte
	index := t.bucket(bucketIndex).Cursor()
	for key, id := range t.from(bucketSeries, nil, nil) {
		if first, _ := index.Seek(id); !bytes.HasPrefix(first, id) {
			empty = append(empty, bytes.Clone(key))
		}
	}
	for _, key := range empty {
		t.delete(bucketSeries, key)
	}
	pruned := t.time(keyPruned)
	for job, until := range t.marks() {
		if !until.After(pruned) {
			t.delete(bucketMarks, []byte(job))
		}
	}
	return nil
}
