package roster

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/yacron2/yacron2/internal/lists"
)

// absences measures on a voter how long workers have been away. Only time with a quorum counts, because otherwise
// the voter may be the one that is cut off. The zero value is empty.
type absences struct {
	mu       sync.Mutex
	away     map[Key]time.Duration // only of workers that are not connected
	observed time.Time             // when observe was last called; zero if there was no quorum then
}

// observe records which workers are absent now, and returns how long each of them has been absent.
func (a *absences) observe(absent []Key, quorate bool, now time.Time) map[Key]time.Duration {
	a.mu.Lock()
	defer a.mu.Unlock()
	var elapsed time.Duration
	if quorate && !a.observed.IsZero() {
		elapsed = min(now.Sub(a.observed), 2*exchangeEvery) // After a longer gap, this process was frozen.
	}
	a.observed = time.Time{}
	if quorate {
		a.observed = now
	}

	away := make(map[Key]time.Duration, len(absent))
	for _, key := range absent {
		away[key] = 0
		if before, wasAway := a.away[key]; wasAway {
			away[key] = before + elapsed
		}
	}
	a.away = away
	return maps.Clone(away)
}

// restart resets the measured absence of a worker.
func (a *absences) restart(key Key) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.away, key)
}

// absent returns how long each disconnected worker has been away from this node. It includes only the workers that can
// be removed or replaced because of their absence.
func (n *Node) absent() map[Key]time.Duration {
	s := n.state.Load()
	if !s.IsMember() || !s.own().Vote {
		return n.absences.observe(nil, false, time.Now())
	}
	present := append([]string{s.Name}, n.cfg.Cluster().Connected...)
	isPresent := lists.Set(present)
	var absent []Key
	for _, m := range s.Roster.Members {
		removable := m.isWorker() && (m.RemoveAfter > 0 || m.AdmittedBy != "")
		if removable && !isPresent[m.Name] {
			absent = append(absent, m.Key)
		}
	}
	return n.absences.observe(absent, s.Roster.hasMajority(present), time.Now())
}

var errVotersSilent = errors.New("too few voters are responding")

// absentFromAll returns the workers that are disconnected from every voter, each with the shortest absence that a voter
// has measured. It tolerates a minority of voters that are down.
func (n *Node) absentFromAll(ctx context.Context) (map[Key]time.Duration, error) {
	s, err := n.voter()
	if err != nil {
		return nil, err
	}
	others := slices.DeleteFunc(s.Roster.voters(), func(name string) bool { return name == s.Name })
	answers := make([]*message, len(others))
	lists.Parallel(others, func(i int, name string) {
		voter := *s.Roster.byName(name)
		answers[i], _ = n.exchangeAt(ctx, voter, voter.Address) // after an error, the answer is nil
	})

	absent := n.absent()
	answered := []string{s.Name}
	for i, answer := range answers {
		if answer != nil {
			answered = append(answered, others[i])
			absent = shortest(absent, answer.Away)
		} else if slices.Contains(n.cfg.Cluster().Connected, others[i]) {
			return nil, errVotersSilent
		}
	}
	if !s.Roster.hasMajority(answered) {
		return nil, errVotersSilent
	}
	return absent, nil
}

// shortest returns the shorter duration for each key that both maps have.
func shortest(a, b map[Key]time.Duration) map[Key]time.Duration {
	common := make(map[Key]time.Duration)
	for key, first := range a {
		if second, ok := b[key]; ok {
			common[key] = min(first, second)
		}
	}
	return common
}

// removeAbsent removes the workers that have been away for their RemoveAfter, if this node makes the automatic changes.
func (n *Node) removeAbsent(ctx context.Context) {
	absent := n.absent()
	overdue := func(m Member) bool { return m.isWorker() && m.RemoveAfter > 0 && absent[m.Key] >= m.RemoveAfter }
	s := n.state.Load()
	if len(absent) == 0 || !s.decides(n.cfg.Cluster()) {
		return
	}
	if s.Roster.find(overdue) == nil || !n.absencePolls.Allow() {
		return
	}
	absent, err := n.absentFromAll(ctx)
	if err != nil {
		return // The next round tries again.
	}

	removed := make(map[Key]Member) // over all attempts, because an unconfirmed attempt may have succeeded
	err = n.change(ctx, func(r *Roster) error {
		for _, m := range r.Members {
			if overdue(m) {
				removed[m.Key] = m
			} else {
				delete(removed, m.Key)
			}
		}
		r.drop(overdue)
		return nil
	})
	if err != nil {
		n.log.Warn("cannot remove workers that have been unreachable for too long", "error", err)
		return
	}
	for _, m := range removed {
		n.cfg.Expired(m.Name, m.RemoveAfter)
	}
}
