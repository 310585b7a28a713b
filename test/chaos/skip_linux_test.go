package chaos

import (
	"context"
	"slices"
	"time"

	"github.com/yacron2/yacron2/test/chaos/judge"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// collectSkips asks a node about each firing in a period that has no result, as long as the node answers.
func (r *run) collectSkips(n *testcluster.Node, from, to time.Time) {
	for _, j := range r.jobs {
		if n.Confined && !j.selectsWorker(n.NodeName) {
			continue
		}
		var firings []time.Time
		r.withEvidence(func(e *judge.Evidence) { firings = e.SkipsToAskFor(j.Job, n.NodeName, from, to) })
		for _, firing := range firings {
			if err := r.collectSkip(n, j.Name, firing); err != nil {
				return
			}
		}
	}
}

// collectSkip adds the skips that a node shows for one firing to the evidence. An answer about all firings would omit the
// older skips.
func (r *run) collectSkip(n *testcluster.Node, job string, firing time.Time) error {
	ctx, cancel := context.WithTimeout(r.ctx, 5*time.Second)
	defer cancel()
	why, err := n.Client.Why(ctx, r.nameOn(n, job), firing)
	if err != nil {
		return err
	}
	r.withEvidence(func(e *judge.Evidence) {
		for _, d := range why.Decisions {
			skip := judge.Skip{Firing: firing, Code: d.Code, Node: n.NodeName, At: d.At.UTC()}
			if judge.IsSkip(d) && !slices.Contains(e.Skips[job], skip) {
				e.Skips[job] = append(e.Skips[job], skip)
			}
		}
	})
	return nil
}
