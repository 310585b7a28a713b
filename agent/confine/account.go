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
	// originCost is the share of a new history in that quota. Each gets a watermark, of which a node keeps a few hundred.
	originCost = 1 << 20
	// maxSubjects limits the jobs and checks of its own for which it has sent records since this agent started.
	maxSubjects = 2000
	maxRunning  = 1000

	settingsRate, settingsBurst = 1, 10 // requests; see seldom
)

const (
	// troubleKept is how long an exceeded quota is shown. A worker repeats its attempt more often.
	troubleKept = 5 * time.Minute
	warnEvery   = time.Minute
)

// account is what a worker has used. It lasts as long as the member.
type account struct {
	bytes    *rate.Limiter
	settings *rate.Limiter
	warnings rate.Sometimes

	mu        sync.Mutex // guards what follows
	origin    string     // of its history; "" before the first claim
	subjects  map[string]bool
	doubted   time.Time // since when its records name jobs that it does not get; zero: they do not
	trouble   string
	troubleAt time.Time
}

func newAccount() *account {
	return &account{
		bytes:    rate.NewLimiter(recordRate, recordBurst),
		settings: rate.NewLimiter(settingsRate, settingsBurst),
		warnings: rate.Sometimes{Interval: warnEvery},
		subjects: make(map[string]bool),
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

// Troubles names the workers whose records this node has recently refused for a quota.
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
		return s.exceeded("sends more than %d KiB of records a second, so they arrive late: give it fewer runs, or remove it", recordRate>>10)
	}
	return nil
}

// hasRoomFor counts a job or check of the worker's own. The lists of all hosts share their limits.
func (s *sender) hasRoomFor(subject string) bool {
	s.mu.Lock()
	room := s.subjects[subject] || len(s.subjects) < maxSubjects
	if room {
		s.subjects[subject] = true
	}
	s.mu.Unlock()

	if !room {
		_ = s.exceeded("has more than %d jobs and checks of its own, so records of further ones are refused", maxSubjects)
	}
	return room
}

var errUninformed = errors.New("this node does not have the records of a majority yet")

// claimOrigin checks that a history, and the journal with its name, belongs to no other node. The first to show it has it.
func (s *sender) claimOrigin(origin string) error {
	if origin != scheduler.OriginOf(scheduler.HolderOf(origin)) {
		return fmt.Errorf("%w: a malformed origin", ErrRefused)
	}
	if origin == s.claimedOrigin() {
		return nil
	}
	view := s.cfg.View()
	if view == nil {
		return errUninformed
	}

	switch owner := s.ownerOf(origin, view); {
	case owner == s.name:
	case owner != "":
		return fmt.Errorf("%w, %s: stop its agent, and remove history.db and archive.db from its dataDir", gossip.ErrImpostor, owner)
	case !reachesMajority(view) || !s.cfg.Synced():
		return errUninformed
	}
	if err := s.charge(originCost); err != nil {
		return err
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.origin = origin
	return nil
}

func (a *account) claimedOrigin() string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.origin
}

// ownerOf returns the node that has an origin, or "" if none is known.
func (s *sender) ownerOf(origin string, view *election.View) string {
	if own, _ := s.cfg.History.Origin(); origin == own {
		return view.NodeName()
	}
	if node := s.cfg.History.Replica.NodeOf(origin); node != "" {
		return node
	}
	holder := scheduler.HolderOf(origin)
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
