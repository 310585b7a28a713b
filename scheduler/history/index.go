package history

import (
	"container/list"
	"slices"
)

// jobIndex keeps records by job, oldest first, within a limit for each job and one for
// all. When there are too many in all, the job that has the most loses its oldest, so
// that a job which runs every second does not push out one which runs once a month.
type jobIndex[T any] struct {
	perJob, total int

	// compare orders the records of a job; nil: they are added in their order.
	compare func(a, b T) int

	count   int
	changes uint64
	byJob   map[string]*jobRecords[T]

	// bySize[n] lists the jobs with n records, least recently changed first, to find the largest quickly.
	bySize []list.List
}

// jobRecords holds the records of one job.
type jobRecords[T any] struct {
	job   string
	items []T
	at    *list.Element // in bySize[size]
	size  int

	version uint64 // value of changes at the last change to this job
}

func newJobIndex[T any](perJob, total int) *jobIndex[T] {
	perJob, total = max(1, perJob), max(1, total)
	return &jobIndex[T]{
		perJob: perJob,
		total:  total,
		byJob:  make(map[string]*jobRecords[T]),
		bySize: make([]list.List, perJob+2),
	}
}

// add inserts a record and calls evicted for each record that it displaces.
func (s *jobIndex[T]) add(job string, item T, evicted func(T)) {
	r := s.byJob[job]
	if r == nil {
		r = &jobRecords[T]{job: job}
		s.byJob[job] = r
	}
	r.items = append(r.items, item)
	for i := len(r.items) - 1; s.compare != nil && i > 0 && s.compare(r.items[i-1], r.items[i]) > 0; i-- {
		r.items[i-1], r.items[i] = r.items[i], r.items[i-1]
	}
	s.count++
	s.reindex(r)
	if len(r.items) > s.perJob {
		evicted(s.dropOldest(r))
	}
	for s.count > s.total {
		evicted(s.dropOldest(s.fullest()))
	}
}

// reindex moves r to its list in bySize after a change.
func (s *jobIndex[T]) reindex(r *jobRecords[T]) {
	s.changes++
	r.version = s.changes
	if r.at != nil {
		s.bySize[r.size].Remove(r.at)
		r.at = nil
	}
	if r.size = len(r.items); r.size > 0 {
		r.at = s.bySize[r.size].PushBack(r)
	}
}

func (s *jobIndex[T]) fullest() *jobRecords[T] {
	for n := len(s.bySize) - 1; n > 0; n-- {
		if e := s.bySize[n].Front(); e != nil {
			return e.Value.(*jobRecords[T])
		}
	}
	return nil
}

// dropOldest removes a job's first record, and the job if none remain.
func (s *jobIndex[T]) dropOldest(r *jobRecords[T]) T {
	item := r.items[0]
	r.items = slices.Delete(r.items, 0, 1)
	s.count--
	s.reindex(r)
	if len(r.items) == 0 {
		delete(s.byJob, r.job)
	}
	return item
}

// remove drops the records of a job for which match holds.
func (s *jobIndex[T]) remove(job string, match func(T) bool, evicted func(T)) {
	r := s.byJob[job]
	if r == nil || !slices.ContainsFunc(r.items, match) {
		return
	}
	for _, item := range r.items {
		if match(item) {
			evicted(item)
		}
	}
	before := len(r.items)
	r.items = slices.DeleteFunc(r.items, match)
	s.count -= before - len(r.items)
	s.reindex(r)
	if len(r.items) == 0 {
		delete(s.byJob, job)
	}
}

// expire drops the oldest records of every job for which old holds.
func (s *jobIndex[T]) expire(old func(T) bool, evicted func(T)) {
	for _, r := range s.byJob {
		for len(r.items) > 0 && old(r.items[0]) {
			evicted(s.dropOldest(r))
		}
	}
}

// version returns a number that differs after each change to the records of a job.
func (s *jobIndex[T]) version(job string) uint64 {
	if r := s.byJob[job]; r != nil {
		return r.version
	}
	return 0
}

// last returns the last n records of a job, oldest first; the slice is not a copy.
func (s *jobIndex[T]) last(job string, n int) []T {
	r := s.byJob[job]
	if r == nil || n <= 0 {
		return nil
	}
	return r.items[max(0, len(r.items)-n):]
}
