package scheduler

import (
	"slices"
	"testing"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
)

// differing returns the view of b, whose job set is v1:x, while a and c have these.
func differing(ofA, ofC string) *election.View {
	s := following().State()
	s.Peers = slices.Clone(s.Peers)
	for i, set := range []string{ofA, ofC} {
		p := &s.Peers[i]
		p.Status, p.JobSetID, p.MutualAgreeing, p.QuorateVouched = election.StatusSyncing, set, nil, nil
		if ofA == ofC {
			p.MutualAgreeing = []string{s.Peers[1-i].NodeName}
		}
	}
	return election.NewView(s)
}

// Other nodes run "shared", and don't have "own".
func TestNodesWithOtherJobsTakeTurnsWithPreferLeaderFirings(t *testing.T) {
	for name, c := range map[string]struct {
		view        *election.View
		shared, own []string
	}{
		"after a majority":     {differing("v1:z", "v1:z"), nil, []string{"00:01:03"}},
		"after a lower ID":     {differing("v1:a", "v1:z"), nil, []string{"00:01:03"}},
		"after two lower IDs":  {differing("v1:a", "v1:b"), nil, []string{"00:01:06"}},
		"before higher IDs":    {differing("v1:y", "v1:z"), []string{"00:01:00"}, []string{"00:01:00"}},
		"at once when cut off": {alone(time.Now()), []string{"00:01:00"}, []string{"00:01:00"}},
	} {
		t.Run(name, func(t *testing.T) {
			agents(t, 0, func(h *harness) {
				h.begin(true, newFakeCoordinator(c.view), testJob(t, "shared", "1 0 * * *", prefer()), testJob(t, "own", "1 0 * * *", prefer()),
					testJob(t, "punctual", "1 0 * * *", prefer(), startsWithin(0)))
				wait(time.Minute + time.Second/10)
				h.receive("a", history.Run{ID: "1", Job: "shared", Firing: due})
				wait(time.Minute)
				equal(t, "starts", h.runner.of("shared"), c.shared)
				equal(t, "starts", h.runner.of("own"), c.own)
				equal(t, "starts", h.runner.of("punctual"), []string{"00:01:00"})
			})
		})
	}
}
