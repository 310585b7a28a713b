package scheduler

import (
	"testing"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// A reload reaches the scheduler first, then the view, and then the rows of the peers in that view.
func TestNewJobWaitsUntilTheMajorityIsCountedAgain(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		c := newFakeCoordinator(withJobSet("v1:old", leading()))
		h.SetCoordinator(c)
		h.Apply(Plan{Elect: true, JobSet: "v1:old"})
		must(t, h.Start(t.Context()))
		wait(59 * time.Second)

		h.Apply(Plan{Elect: true, Jobs: []*jobspec.Job{testJob(t, "added", "* * * * *", leader)}, JobSet: "v1:new"})
		wait(2 * time.Second)
		equal(t, "starts with the old view", h.runner.of("added"), nil)

		peersNotAsked := withJobSet("v1:old", leading()).State()
		peersNotAsked.JobSetID = "v1:new"
		c.set(election.NewView(peersNotAsked))
		wait(time.Second)
		equal(t, "starts with the old answers of the peers", h.runner.of("added"), nil)

		onePeerAsked := withJobSet("v1:new", following()).State() // a has not answered, and b leads in its place
		onePeerAsked.Peers[0].JobSetID, onePeerAsked.Peers[0].Stopping = "v1:old", true
		c.set(election.NewView(onePeerAsked))
		wait(time.Second)
		equal(t, "starts with a majority", h.runner.of("added"), []string{"00:01:02"})
	})
}
