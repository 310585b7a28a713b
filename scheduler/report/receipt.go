package report

import "sync/atomic"

// Receipt calls a function once all its reports have been delivered or abandoned. The function is not called if a
// report was deferred to the next start of the agent.
type Receipt struct {
	references atomic.Int32
	kept       atomic.Bool
	done       func()
}

// NewReceipt returns a Receipt whose owner must call Release after its last report was
// handed over. done may be called from any goroutine, but before Reporter.Stop returns.
func NewReceipt(done func()) *Receipt {
	r := &Receipt{done: done}
	r.references.Store(1)
	return r
}

// Release drops one reference. r may be nil.
func (r *Receipt) Release() {
	if r != nil && r.references.Add(-1) == 0 && !r.kept.Load() {
		r.done()
	}
}

func (r *Receipt) hold() {
	if r != nil {
		r.references.Add(1)
	}
}

// keep marks a report as undelivered because of shutdown. It returns false if the report will not be
// resent later.
func (r *Receipt) keep() bool {
	if r != nil {
		r.kept.Store(true)
	}
	return r != nil
}
