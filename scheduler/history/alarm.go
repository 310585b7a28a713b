package history

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/core"
)

// ClusterJob is the Alarm.Job of the checks of the cluster. No job can have this name.
const ClusterJob = "\ncluster"

// Alarm is the cluster-wide state of one check: whether it is failing, and which node reports that.
// Among the records of a check, the highest Revision wins.
type Alarm struct {
	Job   string `json:"job,omitempty"` // ClusterJob for a check of the cluster
	Check string `json:"check"`
	Node  string `json:"node,omitempty"` // the node that is checked; "" for all nodes

	Revision uint64    `json:"revision"`
	At       time.Time `json:"at"` // when this record was written

	// Since is the instant from which the check applies, and Schedule the schedule it uses. SuspendedAt is set
	// while the check is suspended, for example because the job is paused.
	Since       time.Time `json:"since,omitzero"`
	SuspendedAt time.Time `json:"held,omitzero"`
	Schedule    uint64    `json:"schedule,omitempty"`
	// Failures is how many runs in a row had failed at Since, for the check that counts them.
	Failures int `json:"failures,omitempty"`
	// Mark is a ledger.Mark as JSON, which lists the undone firings of a job with onMissed: run-all. Only the alarm that
	// stores the mark has this field.
	Mark string `json:"mark,omitempty"`

	Problem  string `json:"problem,omitempty"` // identifies the newest problem; "" if there was none
	Resolved bool   `json:"over,omitempty"`
	By       string `json:"by,omitempty"`   // the process that reports the problem or the recovery
	Notified bool   `json:"told,omitempty"` // whether that process has sent the notification
	// ResolvedAt is when Resolved was set, or zero if the time is unknown.
	ResolvedAt time.Time `json:"ended,omitzero"`
	// Unsent has a line for each undelivered message, oldest first. It is at most MaxText bytes long.
	Unsent string `json:"unsent,omitempty"`
	// Subject is set in the records of onProblem.
	Subject AlarmSubject `json:"subject,omitzero"`
	// Fold is set in the records of onProblem.fold.
	Fold AlarmFold `json:"fold,omitzero"`
}

// AlarmFold is the part of an Alarm that supports onProblem.fold, which reports the same problem on several hosts as
// a single alert. That alert has its own Alarm, and the AlarmFold of each affected host refers to the alert.
type AlarmFold struct {
	// Into is the key of the alert. It is empty in the alert's own record.
	Into string `json:"into,omitempty"`
	// Messages counts the alert's messages. In a host's record, it counts those from before the host was added.
	Messages int `json:"messages,omitempty"`
	// SentAt is when the alert's latest message was recorded.
	SentAt time.Time `json:"sent,omitzero"`

	// The remaining fields are absent from a record that version 0.9 has stored.

	// Error is the group of a host's problem when the host was added to the alert, and Line is the line of its output
	// that explains the failure. Joined is set if the alert was already open.
	Error  string `json:"error,omitempty"`
	Line   string `json:"line,omitempty"`
	Joined bool   `json:"joined,omitempty"`

	// Errors lists the groups of the problems that an alert has reported, separated by spaces.
	Errors string `json:"errors,omitempty"`
	// Fewest is the lowest number of hosts that have had the problem since the alert was opened.
	Fewest int `json:"fewest,omitempty"`
	// ErrorAlerts counts the alerts that different errors have opened since the first alert about the problem.
	ErrorAlerts int `json:"error_alerts,omitempty"`
	// Replaced is set if the remaining hosts of an alert have moved to newer alerts.
	Replaced bool `json:"replaced,omitempty"`
}

// AlarmSubject describes a problem, so that a node that has never seen the problem can report the recovery.
type AlarmSubject struct {
	Kind  string `json:"kind,omitempty"`
	Code  string `json:"code,omitempty"`
	Job   string `json:"job,omitempty"`
	Node  string `json:"node,omitempty"`
	Cause string `json:"cause,omitempty"`
}

// size estimates the length of the subject as JSON.
func (s AlarmSubject) size() int {
	if s == (AlarmSubject{}) {
		return 0
	}
	return 64 + textSize(s.Kind, s.Code, s.Job, s.Node, s.Cause)
}

// Open reports whether the newest problem has not ended.
func (a Alarm) Open() bool { return a.Problem != "" && !a.Resolved }

// key identifies the check.
func (a *Alarm) key() string { return a.Job + "\x00" + a.Check + "\x00" + a.Node }

// compare orders the records of one check in the same way on all nodes.
func (a *Alarm) compare(b *Alarm) int {
	rank := func(notified bool) int {
		if notified {
			return 1
		}
		return 0
	}
	return cmp.Or(cmp.Compare(a.Revision, b.Revision), cmp.Compare(rank(a.Notified), rank(b.Notified)), a.At.Compare(b.At), strings.Compare(a.By, b.By))
}

// storedAlarm is an Alarm with the replica ID and the number of a record.
type storedAlarm struct {
	ReplicaID string `json:"origin,omitempty"`
	Number    uint64 `json:"n"`
	Alarm

	arrival uint64 // as in record
	own     *Alarm // this node's open problem, if open problems of other nodes have replaced it
}

// endedPerNode is how many ended problems of each node trim keeps at most.
const endedPerNode = 100

// Alarms holds the newest state of each check. The stored and shared records have the ID of the job, and the methods of
// Alarms use its present name.
type Alarms struct {
	*changes
	limit   int                     // the size of byKey at which new checks from other nodes are ignored
	byKey   map[string]*storedAlarm // the values never change
	version uint64
}

// Version returns a number that differs after each change to any record.
func (s *Alarms) Version() uint64 {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.version
}

// Set replaces the states of some checks on all nodes. Revision and At are filled in.
func (s *Alarms) Set(alarms ...Alarm) {
	if len(alarms) == 0 {
		return
	}
	_ = s.change(func() {
		for _, a := range alarms {
			s.set(s.succeeding(a))
		}
	})
}

// succeeding prepares an alarm to replace the stored alarm of the same check, with the next revision and the current time. mu
// is held.
func (s *Alarms) succeeding(a Alarm) Alarm {
	a.Job = string(s.Names().ID(a.Job))
	a.Revision = 1
	a.At = s.now()
	if known := s.byKey[a.key()]; known != nil {
		a.Revision = known.Revision + 1
		a.ResolvedAt = known.ResolvedAt
		if a.Resolved && !known.Resolved {
			a.ResolvedAt = a.At
		}
	}
	return a
}

// set is Set with the given Revision and At; mu is held.
func (s *Alarms) set(a Alarm) {
	k := &storedAlarm{Number: s.nextNumber(), Alarm: a}
	s.put(k)
	s.publish(Entry{Number: k.Number, Alarm: &k.Alarm})
}

func (s *Alarms) put(k *storedAlarm) {
	k.arrival = s.nextArrival()
	s.byKey[k.key()] = k
	s.version++
	s.writer.put(clusterKey(kindAlarm, k.key()), k)
}

// merge merges a record of another replica and reports whether it was kept; mu is held.
func (s *Alarms) merge(k *storedAlarm) bool {
	known := s.byKey[k.key()]
	if known != nil && known.compare(&k.Alarm) >= 0 {
		return false
	}
	if known == nil && len(s.byKey) >= s.limit {
		return false
	}
	if known != nil {
		k.own = known.own
		if known.ReplicaID == "" && known.Open() {
			k.own = &known.Alarm
		}
	}
	own := k.own
	if !k.Open() {
		k.own = nil
	}
	s.put(k)
	if own == nil || k.Open() {
		return true
	}
	// A node that was disconnected may have reported a problem that the other nodes never saw, or had already reported
	// as resolved. Reopen that problem, so that its recovery is reported too.
	if k.Problem == "" || own.At.After(cmp.Or(k.ResolvedAt, k.At)) {
		again := k.Alarm // At is kept, so that the problem is reopened only once even if the clocks differ.
		again.Problem = own.Problem
		again.Resolved = false
		again.By = own.By
		again.Notified = own.Notified
		again.Revision += 1000 // More records of the other nodes may be in transit.
		s.set(again)
	}
	return true
}

// expire deletes the records for which old returns true; mu is held.
func (s *Alarms) expire(old func(*Alarm) bool) {
	for key, k := range s.byKey {
		if old(&k.Alarm) {
			delete(s.byKey, key)
			s.version++
			s.writer.delete(clusterKey(kindAlarm, key))
		}
	}
}

// trim deletes each node's older resolved problems once half of the limit is used. Otherwise the past problems of one
// node could leave no room for new problems of other nodes; mu is held.
func (s *Alarms) trim() {
	if len(s.byKey) <= s.limit/2 {
		return
	}
	ended := make(map[string][]*Alarm)
	for _, k := range s.byKey {
		if k.Subject.Kind != "" && k.Resolved && k.Notified {
			ended[k.Subject.Node] = append(ended[k.Subject.Node], &k.Alarm)
		}
	}
	kept := min(endedPerNode, s.limit/2/max(len(ended), 1))
	excess := make(map[*Alarm]bool)
	for _, list := range ended {
		slices.SortFunc(list, func(a, b *Alarm) int { return cmp.Or(b.At.Compare(a.At), strings.Compare(a.Job, b.Job)) })
		for _, a := range list[min(len(list), kept):] {
			excess[a] = true
		}
	}
	s.expire(func(a *Alarm) bool { return excess[a] })
}

// Get returns the state of a check. If the check has no record, only Job, Check and Node are set.
func (s *Alarms) Get(job, check, node string) Alarm {
	a := Alarm{Job: string(s.Names().ID(job)), Check: check, Node: node}
	s.mu.RLock()
	defer s.mu.RUnlock()
	if known := s.byKey[a.key()]; known != nil {
		a = known.Alarm
	}
	a.Job = job
	return a
}

// Of returns the checks of a job, or of the cluster if job is "".
func (s *Alarms) Of(job string) []Alarm {
	return s.Select(func(a *Alarm) bool { return a.Job == job })
}

// Select returns the checks that match, sorted. match must neither change its argument nor call the DB.
func (s *Alarms) Select(match func(*Alarm) bool) (all []Alarm) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	names := s.Names()
	for _, k := range s.byKey {
		a := &k.Alarm
		if name := names.Name(core.JobID(a.Job)); name != a.Job {
			a = new(*a)
			a.Job = name
		}
		if match(a) {
			all = append(all, *a)
		}
	}
	slices.SortFunc(all, func(a, b Alarm) int {
		return cmp.Or(strings.Compare(a.Job, b.Job), strings.Compare(a.Check, b.Check), strings.Compare(a.Node, b.Node))
	})
	return all
}
