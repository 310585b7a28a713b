package apply

import (
	"testing"

	"github.com/yacron2/yacron2/election"
)

// After a reload, the scheduler waits while the view predates its jobs. Within the window, it must go on.
func TestSwitchDoesNotHoldUpJobs(t *testing.T) {
	for _, status := range []election.Status{election.StatusAgreed, election.StatusSyncing, election.StatusDrifted} {
		view := election.NewView(election.State{
			NodeName: "a", InstanceID: "ia", JobSetID: "v1:new", ConfiguredSize: 2,
			Peers: []election.Peer{{Host: "b:1", NodeName: "b", InstanceID: "ib", JobSetID: "v1:old", Status: status}},
		})
		if joined(view, nil, []election.JobSet{{ID: "v1:new"}, {ID: "v1:old"}}).Predates("v1:new") {
			t.Errorf("jobs wait for a peer that is %s and has not switched yet", status)
		}
	}
}
