package gossip

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/yacron2/yacron2/election"
)

// Voter keeps this process's votes on @reboot jobs, and records which of those jobs have run. Successive Managers share
// one Voter, so that a change to the cluster section of the configuration does not run the jobs again. The zero value
// is ready for use.
type Voter struct {
	mu      sync.Mutex
	records election.OneShots
	ran     atomic.Pointer[oneShots] // a summary of records that can be read without the lock
}

// oneShots is the advertised state of the @reboot jobs of the current job set.
type oneShots struct {
	jobs    []string          // sorted
	holders map[string]string // job → instance id
}

// change calls f with the records, and reports whether their advertised state has changed.
func (v *Voter) change(f func(*election.OneShots)) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	f(&v.records)
	now := &oneShots{jobs: v.records.RanJobs(), holders: v.records.RanHolders()}
	was := v.ran.Swap(now)
	return was == nil || !slices.Equal(now.jobs, was.jobs) || !maps.Equal(now.holders, was.holders)
}
