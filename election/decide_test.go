package election

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestDecide(t *testing.T) {
	lead := converged("yacron-a", abc, nil)
	follow := converged("yacron-b", abc, nil)
	noQuorum := converged("yacron-a", abc, func(s *State) {
		for i := range s.Peers {
			s.Peers[i] = Observe(s.Peers[i], Self{}, Observation{Failure: &Failure{Text: "refused"}})
		}
	})
	conflict := converged("yacron-a", abc, func(s *State) { s.Peers[0].DeclaredSize = 5 })
	held := converged("yacron-a", abc, func(s *State) { s.Peers[0] = Peer{Host: "b:1", Status: StatusUnknown} })
	twin := converged("yacron-a", abc, func(s *State) {
		s.Peers[0].Status, s.Peers[0].NodeName, s.Peers[0].InstanceID = StatusConflict, "yacron-a", "h-lower"
		s.Peers[0].MutualAgreeing = nil
	})
	stopping := converged("yacron-a", abc, func(s *State) { s.Stopping = true })
	owner, other := converged("yacron-c", abc, spread), converged("yacron-a", abc, spread)
	lease := func(l Lease) *View { return NewView(State{NodeName: "yacron-a", InstanceID: "i", Lease: &l}) }
	holder := lease(Lease{Fresh: true, Leading: true, Own: true, Holder: "yacron-a"})
	follower := lease(Lease{Fresh: true, Holder: "yacron-b"})
	storeGone := lease(Lease{Holder: "yacron-b"})
	nobody := lease(Lease{Fresh: true})
	namesake := lease(Lease{Fresh: true, Holder: "yacron-a"})

	const job = "tick-leader-only" // of yacron-c under spread
	for _, c := range []struct {
		what   string
		policy Policy
		elect  bool
		v      *View
		action Action
		code   string
		owner  string
		says   string // part of the reason
	}{
		{"election off", Leader, false, nil, Run, CodeElectionOff, "", "all of its jobs"},
		{"election off, with a view", Leader, false, follow, Run, CodeElectionOff, "", "all of its jobs"},
		{"every node", EveryNode, true, nil, Run, CodeEveryNode, "", "every node"},
		{"every node in a conflict", EveryNode, true, conflict, Run, CodeEveryNode, "", "every node"},
		{"no manager", Leader, true, nil, Skip, CodeNoManager, "", "not running"},
		{"no manager", PreferLeader, true, nil, Run, CodeNoManager, "", "anyway"},
		{"a policy from nowhere", "Sometimes", true, lead, Skip, CodeUnknownPolicy, "", "Sometimes"},

		{"leads", Leader, true, lead, Run, CodeLeader, "yacron-a", "leads"},
		{"follows", Leader, true, follow, Skip, CodeNotLeader, "yacron-a", "yacron-a leads"},
		{"no quorum", Leader, true, noQuorum, Skip, CodeNoQuorum, "", "1 of 3"},
		{"conflict", Leader, true, conflict, Skip, CodeConflict, "yacron-a", "count 5"},
		{"held", Leader, true, held, Run, CodeLeader, "yacron-a", "leads"},
		{"stopping", Leader, true, stopping, Skip, CodeStopping, "yacron-b", "yacron-b takes over"},
		{"owns", Leader, true, owner, Run, CodeOwner, "yacron-c", "owns"},
		{"another owns", Leader, true, other, Skip, CodeNotOwner, "yacron-c", "yacron-c owns"},

		{"leads", PreferLeader, true, lead, Run, CodeLeader, "yacron-a", "leads"},
		{"follows", PreferLeader, true, follow, Skip, CodeNotLeader, "yacron-a", "yacron-a leads"},
		{"no quorum", PreferLeader, true, noQuorum, Run, CodeLeader, "yacron-a", "leads"},
		{"conflict", PreferLeader, true, conflict, Run, CodeLeader, "yacron-a", "leads"},
		{"held", PreferLeader, true, held, Skip, CodeHold, "yacron-a", "converging"},
		{"twin", PreferLeader, true, twin, Skip, CodeTwin, "yacron-a", "h-lower"},
		{"stopping", PreferLeader, true, stopping, Skip, CodeStopping, "yacron-b", "stopping"},
		{"owns", PreferLeader, true, owner, Run, CodeOwner, "yacron-c", "owns"},
		{"another owns", PreferLeader, true, other, Skip, CodeNotOwner, "yacron-c", "yacron-c owns"},

		{"lease holder", Leader, true, holder, Run, CodeLeader, "yacron-a", "leads"},
		{"lease follower", Leader, true, follower, Skip, CodeNotLeader, "yacron-b", "yacron-b leads"},
		{"store gone", Leader, true, storeGone, Skip, CodeNoQuorum, "", "lease store"},
		{"nobody holds", Leader, true, nobody, Skip, CodeNoLeader, "", "no node"},
		{"a namesake holds", Leader, true, namesake, Skip, CodeNotLeader, "yacron-a", "does not hold"},
		{"lease holder", PreferLeader, true, holder, Run, CodeLeader, "yacron-a", "leads"},
		{"lease follower", PreferLeader, true, follower, Skip, CodeNotLeader, "yacron-b", "yacron-b leads"},
		{"a namesake holds", PreferLeader, true, namesake, Skip, CodeTwin, "yacron-a", "another process"},
		{"store gone", PreferLeader, true, storeGone, Run, CodeNoHolder, "yacron-a", "anyway"},
		{"nobody holds", PreferLeader, true, nobody, Run, CodeNoHolder, "yacron-a", "anyway"},
	} {
		t.Run(fmt.Sprintf("%s/%s", c.policy, c.what), func(t *testing.T) {
			d := Decide(c.policy, c.elect, c.v, job)
			assert.Equal(t, c.action, d.Action, "action")
			assert.Equal(t, c.code, d.Code, "code")
			assert.Equal(t, c.owner, d.Owner, "owner")
			assert.Contains(t, d.Reason, c.says, "reason")
		})
	}
}

func TestDecideReboot(t *testing.T) {
	const job = "tick-leader-only"
	lead, follow := converged("yacron-a", abc, nil), converged("yacron-b", abc, nil)
	held := converged("yacron-a", abc, func(s *State) { s.Peers[0] = Peer{Host: "b:1", Status: StatusUnknown} })
	early := func(rounds int) *View {
		return converged("yacron-a", abc, func(s *State) {
			s.Rounds = rounds
			s.Peers[0].MutualAgreeing = nil // sees no quorum yet
		})
	}
	for _, c := range []struct {
		what   string
		policy Policy
		elect  bool
		v      *View
		ran    bool
		want   Action
	}{
		{"election off", Leader, false, nil, false, Run},
		{"election off, ran", Leader, false, nil, true, Run},
		{"every node", EveryNode, true, nil, false, Run},
		{"leads", Leader, true, lead, false, Run},
		{"leads, ran", Leader, true, lead, true, Abandon},
		{"follows", Leader, true, follow, false, Defer},
		{"follows, ran", PreferLeader, true, follow, true, Abandon},
		{"no manager", Leader, true, nil, false, Defer},
		{"no manager", PreferLeader, true, nil, false, Run},
		{"hold", Leader, true, held, false, Defer},
		{"hold", PreferLeader, true, held, false, Defer},
		{"a peer has not told its quorum", Leader, true, early(1), false, Defer},
		{"a peer never tells its quorum", Leader, true, early(holdRounds), false, Run},
		{"lease", Leader, true, NewView(State{NodeName: "a", Lease: &Lease{Fresh: true, Leading: true, Holder: "a"}}), false, Run},
		{"stopping", Leader, true, converged("yacron-a", abc, func(s *State) { s.Stopping = true }), false, Defer},
	} {
		t.Run(fmt.Sprintf("%s/%s", c.policy, c.what), func(t *testing.T) {
			d := DecideReboot(c.policy, c.elect, c.v, job, c.ran)
			assert.Equal(t, c.want, d.Action, "action")
			assert.NotEmpty(t, d.Code, "code")
			assert.NotEmpty(t, d.Reason, "reason")
		})
	}
}

func TestDecideNamesFewOfManyConflicts(t *testing.T) {
	v := converged("yacron-a", abc, func(s *State) {
		var ghosts []Member
		for c := range strings.SplitSeq("abcdefghij", "") {
			ghosts = append(ghosts, Member{NodeName: "ghost-" + c, InstanceID: "1"}, Member{NodeName: "ghost-" + c, InstanceID: "2"})
		}
		s.Peers[0].Members = append(ghosts, s.Peers[0].Members...)
		s.Peers[1].Members = append(ghosts, s.Peers[1].Members...)
	})
	d := Decide(Leader, true, v, "x")
	assert.Equal(t, CodeConflict, d.Code, "code")
	assert.Contains(t, d.Reason, "ghost-e, and 5 more", "reason")
	assert.NotContains(t, d.Reason, "ghost-f", "reason")
}
