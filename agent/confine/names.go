package confine

import (
	"slices"
	"sync"
	"time"

	"github.com/yacron2/yacron2/agent/hostjobs"
)

// sharedQuotas is how many full quotas of names a worker and its predecessors can use together. More than one is needed
// so that a host with many jobs can be replaced.
const sharedQuotas = 2

// nameQuota limits the distinct names that a worker makes the voter store.
type nameQuota struct {
	limit int

	mu     sync.Mutex
	names  map[string]bool
	former []formerNames
}

// formerNames counts the names of a removed worker until the history has forgotten that worker.
type formerNames struct {
	count int
	until time.Time
}

func newNameQuota(limit int) *nameQuota {
	return &nameQuota{limit: limit, names: make(map[string]bool)}
}

// admits counts a name, and reports whether it is within the quota.
func (q *nameQuota) admits(name string) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.names[name] {
		return true
	}
	now, room := time.Now(), sharedQuotas*q.limit
	q.former = slices.DeleteFunc(q.former, func(f formerNames) bool { return !now.Before(f.until) })
	for _, f := range q.former {
		room -= f.count
	}
	if len(q.names) >= min(q.limit, room) {
		return false
	}
	q.names[name] = true
	return true
}

// handOver passes the quota to a worker with a different name.
func (q *nameQuota) handOver() {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.names) > 0 {
		q.former = append(q.former, formerNames{len(q.names), time.Now().Add(hostjobs.ForgottenAfter)})
		clear(q.names)
	}
}
