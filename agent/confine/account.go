package confine

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/gossip"
	"github.com/yacron2/yacron2/scheduler"
)

// The quotas of one worker on one voter.
const (
	recordRate  = 2 << 10 // bytes of records per second
	recordBurst = 16 << 20
	stateRate   = 1 << 20 // bytes of states that it makes the voter write or send, per second
	stateBurst  = 16 << 20
	// Another node may turn each outcome in a state into a record and a report of its own.
	outcomeRate  = 20 // per second
	outcomeBurst = 10_000
	// A new grant counts as a sign of life of its holder, also for other jobs. An honest worker passes on one that the
	// voter lacks only if the voter has missed a write.
	foreignGrantEvery = time.Minute
	foreignGrantBurst = 100
	// Each history gets a watermark, of which a node keeps a few hundred.
	replicaEvery = time.Hour
	replicaBurst = 10

	// These count from the start of this agent, because the lists of all hosts share their limits.
	maxSubjects = 2000 // jobs of its own
	maxAlarms   = 150
	maxTroubles = 100 // keys of problems in its self-reports, besides the fixed ones
	maxCodes    = 100 // see sender.code

	maxCodeLength = 64

	maxRunning = 1000

	settingsRate, settingsBurst = 1, 10 // requests; see seldom
)

const (
	// troubleKept is how long an exceeded quota is shown. A worker repeats its attempt more often.
	troubleKept = 5 * time.Minute
	warnEvery   = time.Minute
)

// budget has the quotas that outlast a member.
type budget struct {
	worker string // the member that uses it, or used it last

	bytes         *rate.Limiter // of records
	stateBytes    *rate.Limiter
	outcomes      *rate.Limiter
	foreignGrants *rate.Limiter

	details, actions, schedules *rate.Limiter // see storage.go
	subjects, alarms, troubles  *nameQuota
}

func newBudget() budget {
	return budget{
		bytes:         rate.NewLimiter(recordRate, recordBurst),
		stateBytes:    rate.NewLimiter(stateRate, stateBurst),
		outcomes:      rate.NewLimiter(outcomeRate, outcomeBurst),
		foreignGrants: rate.NewLimiter(rate.Every(foreignGrantEvery), foreignGrantBurst),
		details:       perDay(detailsPerDay, detailsBurst),
		actions:       perDay(annotationsPerDay, annotationsBurst),
		schedules:     perDay(annotationsPerDay, annotationsBurst),
		subjects:      newNameQuota(maxSubjects),
		alarms:        newNameQuota(maxAlarms),
		troubles:      newNameQuota(maxTroubles),
	}
}

// takeBudget returns the budget for a new member: its own from an earlier membership, or else that of any former member.
func (g *Guard) takeBudget(worker string) budget {
	if len(g.spare) == 0 {
		g.spare = append(g.spare, newBudget())
	}
	i := max(0, slices.IndexFunc(g.spare, func(b budget) bool { return b.worker == worker }))
	b := g.spare[i]
	g.spare = slices.Delete(g.spare, i, i+1)
	if b.worker != worker {
		b.worker = worker
		b.subjects.handOver()
		b.alarms.handOver()
		b.troubles.handOver()
	}
	return b
}

// account is what a worker has used. It lasts as long as the member.
type account struct {
	budget
	newReplicas *rate.Limiter
	settings    *rate.Limiter
	warnings    rate.Sometimes
	codes       *nameQuota

	mu        sync.Mutex // guards what follows
	replicaID string     // of its history; "" before the first claim
	doubted   time.Time  // since when its records name jobs that it does not get; zero: they do not
	trouble   string
	troubleAt time.Time
}

func newAccount(b budget) *account {
	return &account{
		budget:      b,
		newReplicas: rate.NewLimiter(rate.Every(replicaEvery), replicaBurst),
		settings:    rate.NewLimiter(settingsRate, settingsBurst),
		warnings:    rate.Sometimes{Interval: warnEvery},
		codes:       newNameQuota(maxCodes),
	}
}

// warn logs what a worker has caused, but not so often that the log could fill a disk.
func (s *sender) warn(message string, pairs ...any) {
	s.warnings.Do(func() { s.cfg.Logger.Warn(message, append([]any{"node", s.name}, pairs...)...) })
}

// exceeded notes that the worker is beyond a quota, and returns that as an error.
func (s *sender) exceeded(format string, args ...any) error {
	text := "the confined worker " + s.name + " " + fmt.Sprintf(format, args...)
	s.warn(text)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.trouble = text
	s.troubleAt = time.Now()
	return errors.New(text)
}

// Troubles names the workers whose input this node has recently refused for a quota.
func (g *Guard) Troubles() (list []string) {
	for _, s := range *g.senders.Load() {
		s.mu.Lock()
		if time.Since(s.troubleAt) < troubleKept {
			list = append(list, s.trouble)
		}
		s.mu.Unlock()
	}
	slices.Sort(list)
	return list
}

// charge takes some bytes from the quota for records.
func (s *sender) charge(size int) error {
	if !s.bytes.AllowN(time.Now(), size) {
		return s.exceeded("sends more than %d KiB of records a second, so its records arrive late: run fewer jobs on the worker, or remove it from the cluster", recordRate>>10)
	}
	return nil
}

// code limits the values of a field by which records or problems are grouped, such as the trigger of a run. There is no
// fixed list, because a worker with a newer version may have further codes.
func (s *sender) code(code string) string {
	if code == "" || election.Printable(code, maxCodeLength) && s.codes.admits(code) {
		return code
	}
	return "unknown"
}

// hasRoomFor counts a job of the worker's own.
func (s *sender) hasRoomFor(job string) bool {
	room := s.subjects.admits(job)
	if !room {
		_ = s.exceeded("has more than %d jobs of its own, or %d together with the workers that it has recently replaced, so records of additional jobs are refused",
			maxSubjects, sharedQuotas*maxSubjects)
	}
	return room
}

var errUninformed = errors.New("this node has not copied the run history from a majority of the nodes yet")

// claimReplicaID checks that a history, and the journal with its name, belongs to no other node. The first to show it
// has it.
func (s *sender) claimReplicaID(replicaID string) error {
	if replicaID != scheduler.ReplicaIDOf(scheduler.HolderOf(replicaID)) {
		return fmt.Errorf("%w: a malformed origin", ErrRefused)
	}
	if replicaID == s.claimedReplicaID() {
		return nil
	}
	view := s.cfg.View()
	if view == nil {
		return errUninformed
	}

	switch owner := s.ownerOf(replicaID, view); {
	case owner == s.name:
	case owner != "":
		return fmt.Errorf("%w, %s: stop its agent, and remove history.db and archive.db from its dataDir", gossip.ErrImpostor, owner)
	case !reachesMajority(view) || !s.cfg.Synced():
		return errUninformed
	}
	if !s.newReplicas.Allow() {
		return s.exceeded("has lost its history too often, and is refused for up to an hour: give it a persistent dataDir")
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.replicaID = replicaID
	return nil
}

func (a *account) claimedReplicaID() string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.replicaID
}

// ownerOf returns the node that has a replica ID, or "" if none is known.
func (s *sender) ownerOf(replicaID string, view *election.View) string {
	if own, _ := s.cfg.History.ReplicaID(); replicaID == own {
		return view.NodeName()
	}
	if node := s.cfg.History.Replica.NodeOf(replicaID); node != "" {
		return node
	}
	holder := scheduler.HolderOf(replicaID)
	for _, p := range view.Peers() {
		for _, m := range p.Members {
			if core.Holder(m.Holder) == holder {
				return m.NodeName
			}
		}
	}
	return ""
}

// reachesMajority is View.Quorate, but voters with other jobs count too.
func reachesMajority(view *election.View) bool {
	answering := 0
	for _, p := range view.Voters() {
		if p.Status.Fresh() {
			answering++
		}
	}
	return answering >= view.VotersNeeded()
}
