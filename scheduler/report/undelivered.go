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

// Undelivered is a report that was given up, or a report of OnProblem that keeps failing.
type Undelivered struct {
	At       time.Time
	Job      string
	Hook     Hook
	Route    string // as in Problem
	Reporter string // as the configuration calls it
	Error    string // without secrets

	receiver string
	// unreadable is set if OnProblem could not read one of these secrets. Another node then takes over, so no later
	// report would show that they were repaired.
	unreadable []Secret
}

// undelivered holds the newest undelivered report of each receiver that has not accepted any report since.
type undelivered struct {
	mu   sync.Mutex
	list []Undelivered
}

// update records the result of a delivery. A nil err clears the receiver's entry.
func (u *undelivered) update(o *outgoing, err error) {
	next := Undelivered{At: time.Now(), Job: o.report.Job, Hook: o.report.Hook, Route: o.report.route(), Reporter: o.kind, receiver: o.receiver()}
	if o.lacksSecret && next.Hook == OnProblem {
		next.unreadable = o.sources
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	u.list = slices.DeleteFunc(u.list, next.replaces)
	if err != nil {
		next.Error = o.errorText(err)
		u.list = append(u.list[max(0, len(u.list)+1-undeliveredKept):], next)
	}
}

// replaces reports whether u is a later result for the receiver of an old entry. A receiver is also recognized by its
// place in the configuration, because a reload may have changed its address.
func (u *Undelivered) replaces(old Undelivered) bool {
	sameHook := old.Hook == u.Hook && (old.Job == u.Job || old.Hook == OnProblem)
	samePlace := sameHook && old.Reporter == u.Reporter
	return old.Route == u.Route && (old.receiver == u.receiver || samePlace)
}

// Undelivered returns the newest undelivered report of the last day for each of up to 20 receivers, oldest first. It
// omits receivers that have accepted a report since.
func (r *Reporter) Undelivered() []Undelivered {
	r.undelivered.mu.Lock()
	list := slices.Clone(r.undelivered.list)
	r.undelivered.mu.Unlock()
	return slices.DeleteFunc(list, func(u Undelivered) bool { return time.Since(u.At) > undeliveredAge || u.isRepaired() })
}

func (u *Undelivered) isRepaired() bool {
	_, err := resolveSecrets(u.unreadable)
	return u.unreadable != nil && err == nil
}

// ProblemReceiversChanged forgets the failures of OnProblem whose receivers are no longer configured.
// receiversOf returns nil for a route that was removed.
func (r *Reporter) ProblemReceiversChanged(receiversOf func(route string) *Hooks) {
	r.undelivered.mu.Lock()
	defer r.undelivered.mu.Unlock()
	r.undelivered.list = slices.DeleteFunc(r.undelivered.list, func(u Undelivered) bool {
		return u.Hook == OnProblem && !slices.ContainsFunc(receiversOf(u.Route).deliveries(""), func(d delivery) bool {
			return d.receiver() == u.receiver && (u.unreadable == nil || slices.Equal(u.unreadable, d.sources))
		})
	})
}
