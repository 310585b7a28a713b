package report

import "sync/atomic"

// Receipt calls a function once when nothing is left to do for the reports that carry it:
// each was delivered, or given up with a message in the log. It never does if one of them was
// kept for the next start of the agent.
type Receipt struct {
	users atomic.Int32
	kept  atomic.Bool
	done  func()
}

// NewReceipt returns a Receipt whose owner must call Release after its last report was
// handed over. done may be called from any goroutine, but before Reporter.Stop returns.
func NewReceipt(done func()) *Receipt {
	r := &Receipt{done: done}
	r.users.Store(1)
	return r
}

// Release ends one use.
func (r *Receipt) Release() {
	if r != nil && r.users.Add(-1) == 0 && !r.kept.Load() {
		r.done()
	}
}

func (r *Receipt) hold() {
	if r != nil {
		r.users.Add(1)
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
