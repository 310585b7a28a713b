package scheduler

import (
	"testing"
	"time"

	"github.com/yacron2/yacron2/election"
)

// leased is a view by a lease of this node, b.
func leased(l election.Lease) *election.View {
	l.Fresh = l.HolderID != "" || l.Fresh
	l.Leading = l.Holder == "b"
	l.Own = l.Leading
	return election.NewView(election.State{Backend: "etcd", NodeName: "b", InstanceID: "ib", JobSetID: "v1:a", ElectLeader: true, Lease: &l})
}

// A follower leaves what is due to the holder of the lease. Once it leads itself, it starts what
// no node has settled. Firings that no node could claim are recorded.
func TestFiringsUnderALease(t *testing.T) {
	first := leased(election.Lease{Holder: "a", HolderID: "7"})
	for name, c := range map[string]struct {
		then    *election.View // soon after the firing was due
		verdict election.Verdict
		asked   []string
		missed  []string
	}{
		"the same leads on":                    {first, heldBy("a7"), nil, nil},
		"this one leads":                       {leased(election.Lease{Holder: "b", HolderID: "9"}), heldBy(""), []string{"00:01:00"}, nil},
		"this one leads, and the first ran it": {leased(election.Lease{Holder: "b", HolderID: "9"}), heldBy("a7"), nil, []string{"00:01:00 untold"}},
		"another leads":                        {leased(election.Lease{Holder: "c", HolderID: "9"}), heldBy(""), nil, nil},
		"nobody for the whole time":            {leased(election.Lease{Fresh: true}), heldBy(""), nil, []string{"00:01:00 unclaimed"}},
		"the store is out of reach":            {leased(election.Lease{}), heldBy("a7"), nil, []string{"00:01:00 unclaimed"}},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, h *harness) {
				co := newFakeCoordinator(first)
				co.answers(func(f election.Firing) election.Verdict {
					if f.At.Nanosecond() > 0 {
						return heldBy("")
					}
					return c.verdict
				})
				h.begin(true, co, testJob(t, "j", "1 0 * * *", policy(election.Leader), startsWithin(20*time.Second)))
				wait(time.Minute + time.Second)
				co.set(c.then)
				wait(5 * time.Minute)
				if c.asked != nil || c.missed == nil {
					equal(t, "asked", co.askedFor("j"), c.asked)
				}
				equal(t, "missed", h.history.missedOf("j"), c.missed)
			})
		})
	}
}

// A store that does not keep who had an owed firing leaves a record, unless a node knows what became of it.
func TestOwedFiringsTooOldForTheStore(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		co := newFakeCoordinator(leased(election.Lease{Fresh: true}))
		h.begin(true, co, testJob(t, "j", "* * * * *", policy(election.Leader), startsWithin(20*time.Second), onMissed(MissedRunAll)))
		wait(4*time.Minute + 30*time.Second)
		co.answers(func(f election.Firing) election.Verdict {
			if f.At.Minute() < 3 {
				return election.Verdict{Outcome: election.Denied, Code: string(election.RefusedTooOld), Reason: "not kept"}
			}
			return election.Verdict{Outcome: election.Granted}
		})
		co.set(leased(election.Lease{Holder: "b", HolderID: "9"}))
		wait(20 * time.Second)
		equal(t, "starts", h.firings("j"), []string{"00:03/1", "00:04/1"})
		equal(t, "missed", h.history.missedOf("j"), []string{"00:01:00 too-old", "00:02:00 too-old"})
	})
}
