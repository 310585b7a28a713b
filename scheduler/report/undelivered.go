package report

import (
	"slices"
	"sync"
	"time"
)

// Limits of the list of undelivered reports.
const (
	undeliveredKept = 20
	undeliveredAge  = 24 * time.Hour
)

// Undelivered is a report that was given up.
type Undelivered struct {
	At       time.Time
	Job      string
	Hook     Hook
	Reporter string // as the configuration calls it
	Error    string // without secrets

	receiver string
}

// undelivered has the newest such report of each receiver that has taken none since.
type undelivered struct {
	mu   sync.Mutex
	list []Undelivered
}

// note takes the final result of a delivery.
func (u *undelivered) note(o *outgoing, err error) {
	next := Undelivered{At: time.Now(), Job: o.report.Job, Hook: o.report.Hook, Reporter: o.kind, receiver: o.receiver()}
	u.mu.Lock()
	defer u.mu.Unlock()
	u.list = slices.DeleteFunc(u.list, func(old Undelivered) bool { // a reload may have given the hook another receiver
		return old.receiver == next.receiver || old.Reporter == next.Reporter && old.Job == next.Job && old.Hook == next.Hook
	})
	if err != nil {
		next.Error = o.errorText(err)
		u.list = append(u.list[max(0, len(u.list)+1-undeliveredKept):], next)
	}
}

// Undelivered returns the newest report that each of up to 20 receivers did not take within the last day, unless it
// has taken one since. The oldest comes first.
func (r *Reporter) Undelivered() []Undelivered {
	r.undelivered.mu.Lock()
	defer r.undelivered.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(r.undelivered.list), func(u Undelivered) bool { return time.Since(u.At) > undeliveredAge })
}
