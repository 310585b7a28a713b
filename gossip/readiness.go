package gossip

import (
	"github.com/yacron2/yacron2/election"
)

// maxUnreadyLen limits election.Readiness.Unready: six characters and a space for each job.
const maxUnreadyLen = 7 * election.MaxLacks

// wireReadiness is an election.Readiness within a wireMember.
type wireReadiness struct {
	Unready   string `json:"unready,omitempty"`
	Truncated bool   `json:"unready_truncated,omitempty"`
}

// SetLacks replaces the jobs that this node cannot start, and notifies the peers.
func (m *Manager) SetLacks(lacks election.Lacks) {
	m.table.update(func(s *ownState) {
		s.SetLacks(lacks)
		s.Lacks = validLacks(s.Lacks)
	})
}

func validReadiness(w wireReadiness) election.Readiness {
	w.Unready = intern(text(w.Unready, maxUnreadyLen))
	return election.Readiness(w)
}

// validLacks returns the entries with valid job names, and with reasons that are safe to show. nil means not reported.
func validLacks(lacks election.Lacks) election.Lacks {
	if len(lacks) == 0 || len(lacks) > election.MaxLacks {
		return nil
	}
	valid := make(election.Lacks, len(lacks))
	for job, reason := range lacks {
		if election.Printable(job, maxJobLen) {
			valid[job] = sanitize(reason)
		}
	}
	return valid
}
