package history

import (
	"container/list"
	"iter"
	"maps"
	"slices"
	"time"
)

// record is a value with its sequence number, which is per replica.
type record[T any] struct {
	replicaID string // "" if this replica wrote the record
	number    uint64
	value     T

	arrival   uint64     // see changes.arrivals; 0 if the record was loaded from the file
	stored    *time.Time // when this process stored the record; set only for annotations that are current values
	hasOutput bool       // this process has queued the run's output for the file
	resent    uint64     // the number under which recordSet.correct has republished the record, or 0
}

func byValue[T any](compare func(a, b *T) int) func(a, b *record[T]) int {
	return func(a, b *record[T]) int { return compare(&a.value, &b.value) }
}

// jobIndex keeps records by job, oldest first, within a per-job limit and a total limit. At the total limit, the job
// with the most records loses its oldest record, so that a job that runs every second cannot evict the records of a
// monthly job.
type jobIndex[T any] struct {
	perJob int
	// compare orders the records of a job. If it is nil, records stay in the order in which they were added.
	compare func(a, b *record[T]) int
	// queryOrder is the order that queries about the cluster need. It may be nil; see jobRecords.inQueryOrder.
	queryOrder func(a, b *record[T]) int
	// evicted is called for each record that is removed.
	evicted func(*record[T])
	// supersedes reports whether a later record makes an earlier record dispensable. A record that is not superseded is
	// essential, and is kept no matter how many records follow. supersedes may be nil.
	supersedes func(later, earlier *T) bool

	// moveTo returns the list to which a record moves instead of being evicted from its full list, or "". later holds the
	// records after it. moveTo may be nil.
	moveTo func(k *record[T], later []*record[T]) string

	// The lists of other hosts' own jobs have a separate limit, so that a large fleet cannot evict the records of the
	// cluster's jobs. isHostList may be nil.
	jobs, hostJobs budget
	isHostList     func(list string) bool

	// present returns the list that has the records which were written to a list at some time, after renames. timeOf
	// returns that time for a record. Both are nil if the index ignores renames.
	present func(list string, at time.Time) string
	timeOf  func(*T) time.Time

	changes uint64
	byJob   map[string]*jobRecords[T]
	// byReplica counts the records of each other replica in each list.
	byReplica map[string]map[*jobRecords[T]]int
}

// budget limits the total number of records in some lists.
type budget struct {
	total int
	// perList raises the limit to this many records for each list on average, up to maxGrowth times total.
	perList int

	count, lists int
	// bySize[n] holds the lists with n records, least recently changed first, to find the largest quickly.
	bySize []*list.List
}

// maxGrowth bounds budget.perList.
const maxGrowth = 8

func (b *budget) limit() int { return min(max(b.total, b.perList*b.lists), maxGrowth*b.total) }

// assured returns how many records of each list are safe from the limit, with the present number of lists.
func (b *budget) assured() int { return b.limit() / max(1, b.lists) }

// jobRecords holds the records of one job.
type jobRecords[T any] struct {
	job    string
	items  []*record[T]
	budget *budget
	at     *list.Element // in budget.bySize[size]
	size   int

	version uint64 // value of changes at the last change to this job
	trimmed bool   // a record was evicted because of a limit
	// inQueryOrder is nearly always set. A query then need not read the records, which dominates the time for many jobs.
	inQueryOrder bool
}

// recordsPerHostJob is budget.perList for the jobs of other hosts. It leaves room for a success, and the failures since.
const recordsPerHostJob = 4

func newJobIndex[T any](perJob, total int, evicted func(*record[T])) *jobIndex[T] {
	perJob, total = max(1, perJob), max(1, total)
	return &jobIndex[T]{
		perJob:    perJob,
		jobs:      budget{total: total},
		hostJobs:  budget{total: total, perList: recordsPerHostJob},
		evicted:   evicted,
		byJob:     make(map[string]*jobRecords[T]),
		byReplica: make(map[string]map[*jobRecords[T]]int),
	}
}

// add inserts a record and evicts those that exceed a limit.
func (s *jobIndex[T]) add(job string, item *record[T]) { s.trim(s.insert(job, item)) }

// trim evicts the records that exceed a limit after a record was added to a list.
func (s *jobIndex[T]) trim(r *jobRecords[T]) {
	for b := r.budget; len(r.items) > s.perJob || b.count > b.limit(); {
		r = s.fullest(b)
		r.trimmed = true
		i := s.oldestDispensable(r)
		oldest := r.items[i]
		if to := s.destination(r, i); to != "" {
			s.detach(r, i)
			s.add(to, oldest)
		} else {
			s.evict(r, i)
		}
	}
}

// destination returns the result of moveTo for a record. Records do not move out of the lists of hosts.
func (s *jobIndex[T]) destination(r *jobRecords[T], i int) string {
	if s.moveTo == nil || r.budget == &s.hostJobs {
		return ""
	}
	return s.moveTo(r.items[i], r.items[i+1:])
}

// insert adds a record to its list, regardless of the limits.
func (s *jobIndex[T]) insert(job string, item *record[T]) *jobRecords[T] {
	job = s.listFor(job, item)
	r := s.byJob[job]
	if r == nil {
		r = &jobRecords[T]{job: job, budget: &s.jobs}
		if s.isHostList != nil && s.isHostList(job) {
			r.budget = &s.hostJobs
		}
		r.budget.lists++
		s.byJob[job] = r
	}
	r.items = append(r.items, item)
	for i := len(r.items) - 1; s.compare != nil && i > 0 && s.compare(r.items[i-1], r.items[i]) > 0; i-- {
		r.items[i-1], r.items[i] = r.items[i], r.items[i-1]
	}
	s.tally(r, item, 1)
	return r
}

// listFor returns the list into which a record goes that is added to the given list.
func (s *jobIndex[T]) listFor(list string, item *record[T]) string {
	if s.present == nil {
		return list
	}
	return s.present(list, s.timeOf(&item.value))
}

// find returns the records of a job under any of its names, or nil.
func (s *jobIndex[T]) find(job string) *jobRecords[T] {
	if s.present != nil {
		job = s.present(job, time.Time{})
	}
	return s.byJob[job]
}

// refile moves the records of renamed jobs to their present lists, in the given order.
func (s *jobIndex[T]) refile(compare func(a, b *record[T]) int) {
	for _, list := range slices.Sorted(maps.Keys(s.byJob)) {
		r := s.byJob[list]
		if r == nil {
			continue
		}
		var moved []*record[T]
		for i, k := range slices.Backward(r.items) {
			if s.listFor(list, k) != list {
				moved = append(moved, k)
				s.detach(r, i)
			}
		}
		for _, k := range slices.Backward(moved) {
			to := s.insert(list, k)
			to.trimmed = to.trimmed || r.trimmed
			slices.SortStableFunc(to.items, compare)
			s.reindex(to)
			s.trim(to)
		}
	}
}

// tally updates the counts after a record was added to a list or removed from it.
func (s *jobIndex[T]) tally(r *jobRecords[T], k *record[T], change int) {
	r.budget.count += change
	s.reindex(r)
	if k.replicaID == "" {
		return
	}
	lists := s.byReplica[k.replicaID]
	if lists == nil {
		lists = make(map[*jobRecords[T]]int)
		s.byReplica[k.replicaID] = lists
	}
	lists[r] += change
	if lists[r] == 0 {
		delete(lists, r)
	}
	if len(lists) == 0 {
		delete(s.byReplica, k.replicaID)
	}
}

// maxEssential is how many essential records of a job are exempt from eviction.
const maxEssential = 3

// oldestDispensable returns the index of the job's next record to evict. The list may have gaps before that index.
func (s *jobIndex[T]) oldestDispensable(r *jobRecords[T]) (i int) {
	for i < min(maxEssential, len(r.items)-2) && s.isEssential(r, i) {
		i++
	}
	return i
}

func (s *jobIndex[T]) isEssential(r *jobRecords[T], i int) bool {
	return s.supersedes != nil && !slices.ContainsFunc(r.items[i+1:], func(later *record[T]) bool {
		return s.supersedes(&later.value, &r.items[i].value)
	})
}

// assured returns how many records of each job are safe from the limits, with the present number of jobs.
func (s *jobIndex[T]) assured() int { return min(s.assuredFor(false), s.assuredFor(true)) }

// assuredFor is like assured, but either for the own jobs of other hosts, or for all other jobs.
func (s *jobIndex[T]) assuredFor(hostJobs bool) int {
	if hostJobs {
		return min(s.perJob, s.hostJobs.assured())
	}
	return min(s.perJob, s.jobs.assured())
}

// reindex moves r to its list in bySize after a change, or removes it if it is empty.
func (s *jobIndex[T]) reindex(r *jobRecords[T]) {
	b := r.budget
	s.changes++
	r.version = s.changes
	r.inQueryOrder = s.queryOrder != nil && slices.IsSortedFunc(r.items, s.queryOrder)
	if r.at != nil {
		b.bySize[r.size].Remove(r.at)
		r.at = nil
	}
	r.size = len(r.items)
	if r.size == 0 {
		delete(s.byJob, r.job)
		b.lists--
		return
	}
	for len(b.bySize) <= r.size {
		b.bySize = append(b.bySize, list.New())
	}
	r.at = b.bySize[r.size].PushBack(r)
}

func (s *jobIndex[T]) fullest(b *budget) *jobRecords[T] {
	for n := len(b.bySize) - 1; n > 0; n-- {
		if e := b.bySize[n].Front(); e != nil {
			return e.Value.(*jobRecords[T])
		}
	}
	return nil
}

func (s *jobIndex[T]) evict(r *jobRecords[T], i int) {
	s.evicted(r.items[i])
	s.detach(r, i)
}

// detach removes a record from its list.
func (s *jobIndex[T]) detach(r *jobRecords[T], i int) {
	k := r.items[i]
	r.items = slices.Delete(r.items, i, i+1)
	s.tally(r, k, -1)
}

// remove drops the records of a job for which match returns true.
func (s *jobIndex[T]) remove(job string, match func(*record[T]) bool) {
	for i, k := range slices.Backward(s.of(job)) {
		if match(k) {
			s.evict(s.find(job), i)
		}
	}
}

// expire drops the oldest records of every job, as long as old returns true.
func (s *jobIndex[T]) expire(old func(*T) bool) {
	for _, r := range s.byJob {
		for len(r.items) > 0 && old(&r.items[0].value) {
			s.evict(r, 0)
		}
	}
}

// expireOlder is like expire, but each job keeps its newest record and its essential records.
func (s *jobIndex[T]) expireOlder(old func(*T) bool) {
	for _, r := range s.byJob {
		for i := 0; i < len(r.items)-1 && old(&r.items[i].value); {
			if s.isEssential(r, i) {
				i++
			} else {
				s.evict(r, i)
			}
		}
	}
}

// version returns a number that differs after each change to the records of a job.
func (s *jobIndex[T]) version(job string) uint64 {
	if r := s.find(job); r != nil {
		return r.version
	}
	return 0
}

// of returns the records of a job, oldest first; the slice is not a copy.
func (s *jobIndex[T]) of(job string) []*record[T] {
	if r := s.find(job); r != nil {
		return r.items
	}
	return nil
}

// last returns a copy of the last n records of a job, oldest first.
func (s *jobIndex[T]) last(job string, n int) []T { return values(tail(s.of(job), n)) }

// all iterates over the records of all jobs.
func (s *jobIndex[T]) all(yield func(*record[T]) bool) {
	for _, r := range s.byJob {
		for _, k := range r.items {
			if !yield(k) {
				return
			}
		}
	}
}

// from iterates over the records of one replica. replicaID is "" for this replica.
func (s *jobIndex[T]) from(replicaID string) iter.Seq[*record[T]] {
	lists := maps.Keys(s.byReplica[replicaID])
	if replicaID == "" {
		lists = maps.Values(s.byJob)
	}
	return func(yield func(*record[T]) bool) {
		for r := range lists {
			for _, k := range r.items {
				if k.replicaID == replicaID && !yield(k) {
					return
				}
			}
		}
	}
}

// full reports whether older records of a job may have been evicted. Evictions by an earlier agent are not recorded, so
// every job that is at a limit counts as full.
func (s *jobIndex[T]) full(r *jobRecords[T]) bool {
	if r.trimmed || r.size >= s.perJob {
		return true
	}
	return r.budget.count >= r.budget.limit() && r.size >= s.fullest(r.budget).size-1
}

// oldestOfFull iterates over the oldest record of each job that is full.
func (s *jobIndex[T]) oldestOfFull(yield func(*record[T]) bool) {
	for _, r := range s.byJob {
		if s.full(r) && !yield(r.items[s.oldestDispensable(r)]) {
			return
		}
	}
}

func tail[T any](s []T, n int) []T { return s[max(0, len(s)-max(0, n)):] }

func values[T any](records []*record[T]) []T {
	all := make([]T, len(records))
	for i, k := range records {
		all[i] = k.value
	}
	return all
}

// refs is like values, but returns pointers instead of copies.
func refs[T any](records []*record[T]) []*T {
	all := make([]*T, len(records))
	for i, k := range records {
		all[i] = &k.value
	}
	return all
}

// startedRuns indexes the runs in progress.
type startedRuns struct {
	byID   map[string]*record[Run]
	byJob  map[string][]*record[Run]          // the same runs, for a quick lookup when a job is due
	byNode map[string]map[string]*record[Run] // the same runs, by node and ID
	// present is as in jobIndex.
	present func(list string, at time.Time) string
}

// listOf returns the key of a run in byJob.
func (s *startedRuns) listOf(k *record[Run]) string {
	if ofOtherHost(k) {
		return k.value.Job
	}
	return s.present(k.value.Job, k.value.StartedAt)
}

// of returns the runs of a job under any of its names.
func (s *startedRuns) of(job string) []*record[Run] {
	present := s.present(job, time.Time{})
	if present == job {
		return s.byJob[job]
	}
	return slices.Concat(s.byJob[present], s.byJob[job]) // Other hosts may have their own jobs with the former name.
}

func (s *startedRuns) refile() {
	clear(s.byJob)
	for _, id := range slices.Sorted(maps.Keys(s.byID)) {
		k := s.byID[id]
		s.byJob[s.listOf(k)] = append(s.byJob[s.listOf(k)], k)
	}
}

func (s *startedRuns) add(k *record[Run]) {
	s.end(k.value.ID)
	s.byID[k.value.ID] = k
	s.byJob[s.listOf(k)] = append(s.byJob[s.listOf(k)], k)
	if s.byNode[k.value.Node] == nil {
		s.byNode[k.value.Node] = make(map[string]*record[Run])
	}
	s.byNode[k.value.Node][k.value.ID] = k
}

// end removes a run and returns it; nil if it is not there.
func (s *startedRuns) end(id string) *record[Run] {
	k := s.byID[id]
	if k == nil {
		return nil
	}
	delete(s.byID, id)
	job := s.listOf(k)
	s.byJob[job] = slices.DeleteFunc(s.byJob[job], func(other *record[Run]) bool { return other == k })
	if len(s.byJob[job]) == 0 {
		delete(s.byJob, job)
	}
	delete(s.byNode[k.value.Node], id)
	if len(s.byNode[k.value.Node]) == 0 {
		delete(s.byNode, k.value.Node)
	}
	return k
}
