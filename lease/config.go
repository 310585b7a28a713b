package lease

import (
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/go-metrics"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
)

// Config describes one node that coordinates through a store.
type Config struct {
	// Backend is etcd, kubernetes or consul.
	Backend  string
	Identity Identity
	// Holder identifies this node's journal.
	Holder core.Holder
	// JobSet can be replaced by SetJobSet.
	JobSet JobSet
	Timing Timing
	Store  Store

	// Received is called from one goroutine. The first call passes all pages of other processes, even if there are
	// none, and later calls pass the changed pages. Earlier processes of this node count as other processes. Received
	// may be nil.
	Received func(pages []Page)

	// Metrics receives, under yacron2.lease, the durations of successful calls in ms (read, renew, page,
	// claim for states, mark for heartbeats) and the counters failure, acquired and lost. It may be nil.
	Metrics metrics.MetricSink
	Logger  hclog.Logger // nil: silent

	// Now reads the wall clock; nil means time.Now. No deadline depends on it.
	Now func() time.Time
	// Clock measures all deadlines. It must be monotonic and should advance while the machine is suspended. nil
	// selects the system's clock, which includes suspended time on Linux.
	Clock func() time.Duration
}

// JobSet contains the settings that a reload can change.
type JobSet struct {
	election.JobSet
	Tags   []string // this node's tags
	Placed bool     // a job runs on selected nodes or on every node, so this node must write periodic heartbeats
}

// Timing holds the intervals and timeouts of a Manager's calls to its store.
type Timing struct {
	// Duration is the requested lifetime of the lease. A read stays fresh for the same time.
	Duration time.Duration
	// Floor is the shortest granted duration with which a node leads. A shorter one leaves no time
	// once ClockMargin is subtracted.
	Floor time.Duration
	// Renew is the interval between renewals. It shrinks in proportion if the store grants less
	// than Duration.
	Renew time.Duration
	// Observe is the pause between two reads while another node holds the lease.
	Observe time.Duration
	// Retry is the time from the start of a failed call to the next attempt.
	Retry time.Duration
	// RenewCall is the timeout of a renewal. Call is the timeout of all other calls.
	Call, RenewCall time.Duration
	// Requests is set for a Store that uses Request. The timeouts then apply to each request, and a whole call may
	// take Requests times as long.
	Requests int
}

// Validate returns an error for each value that is not positive or leaves no time to lead.
func (t Timing) Validate() error {
	var errs []error
	for _, v := range []struct {
		what string
		d    time.Duration
	}{
		{"duration", t.Duration}, {"floor", t.Floor}, {"renewal period", t.Renew}, {"observation period", t.Observe},
		{"retry period", t.Retry}, {"call timeout", t.Call}, {"renewal timeout", t.RenewCall},
	} {
		if v.d <= 0 {
			errs = append(errs, fmt.Errorf("lease %s: must be above 0, not %s", v.what, v.d))
		}
	}
	if t.Floor <= ClockMargin {
		errs = append(errs, fmt.Errorf("lease floor: must be above %s, not %s", ClockMargin, t.Floor))
	}
	if t.Duration < t.Floor {
		errs = append(errs, fmt.Errorf("lease duration: must be at least %s, not %s", t.Floor, t.Duration))
	}
	if t.Renew >= t.Duration-ClockMargin {
		errs = append(errs, fmt.Errorf("lease renewal period %s is too long: leadership would expire after %s, before the next renewal", t.Renew, t.Duration-ClockMargin))
	}
	return errors.Join(errs...)
}
