package inspect

import (
	"cmp"

	"github.com/yacron2/yacron2/agent/health"
)

// endingDateFiles returns the problems of the except files of this host's own jobs, or else of the shared jobs.
func (in *Inspector) endingDateFiles(ofHost bool) (problems []health.Problem) {
	cfg, now := in.local.Config(), in.clock.Now()
	for _, f := range cfg.DateFiles {
		if f.Local != ofHost || !health.DateFileEnds(f.Last, now) {
			continue
		}
		node := ""
		if ofHost {
			node = in.local.Name()
		}
		problems = append(problems, health.EndingDateFile(node, f.Name, f.Last, f.Jobs))
	}
	return problems
}

// expiringTokens returns the problems of the reusable tokens.
func (s *snapshot) expiringTokens() (problems []health.Problem) {
	for _, i := range s.local.Members.ReusableInvitations() {
		issued := cmp.Or(i.Issued, s.startedAt) // Versions before 0.9 do not store the time.
		if health.TokenExpires(issued, i.Expires, s.now) {
			problems = append(problems, health.ExpiringToken(i.Name, i.Expires, s.now))
		}
	}
	return problems
}
