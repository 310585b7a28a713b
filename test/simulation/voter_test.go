package simulation

import (
	"slices"
	"strconv"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
)

// answerLimit is how long a peer may be silent before it counts as unreachable.
const answerLimit = 3 * electEvery

// voter is an agent's side of the real election.
type voter struct {
	rows   [machines]election.Peer
	heard  [machines]Time // when the report in each row was made
	rounds int
}

func (a *agent) self() election.Self {
	return election.Self{NodeName: a.name, InstanceID: a.name + "@" + strconv.Itoa(int(a.booted)), JobSetID: "v1:" + strconv.Itoa(a.edition), DriftAfter: 3}
}

// electedRoles computes the agent's view, sends its report to its peers, and returns the roles that follow.
func (a *agent) electedRoles() map[core.JobID]core.Role {
	if a.leads = false; !a.lists(a.node) {
		return nil
	}
	v, self := &a.voter, a.self()
	peers := slices.DeleteFunc(slices.Clone(a.nodes), func(o *node) bool { return o == a.node || !a.lists(o) })
	state := election.State{NodeName: a.name, InstanceID: self.InstanceID, JobSetID: self.JobSetID, ElectLeader: true,
		Distribution: a.elected, ConfiguredSize: len(a.members), Rounds: v.rounds}
	for _, o := range peers {
		row := &v.rows[o.index]
		if row.Host = o.name; a.time-v.heard[o.index] > answerLimit {
			*row = election.Observe(*row, self, election.Observation{Failure: new(election.Failure)})
		}
		state.Peers = append(state.Peers, *row)
	}
	if v.rounds++; a.drained != nil {
		state.Drained = []string{a.drained.name}
	}
	if a.workers > 0 {
		a.addRoles(&state)
	}
	if a.confined > 0 {
		a.addConfinement(&state)
	}
	state.SetLacks(a.lacks)
	view := election.NewView(state)
	report, made := view.Report(nil), a.time
	for _, o := range peers {
		if to := o.agent; to != nil {
			a.send(a.index, o.index, to, true, func() { to.reported(a.node, report, made) })
		}
	}

	a.leads = election.Decide(election.Leader, true, view, "").Action == election.Run
	roles := make(map[core.JobID]core.Role)
	for name, j := range a.jobs {
		among := view
		if j.pinned {
			among = view.For(string(name), a.pinnedNodes())
		}
		tagged := a.isTagged(name)
		if tagged {
			among = view.For(string(name), election.Selector{workerTag})
		}
		if d := election.Decide(election.Leader, true, among, string(name)); d.Action == election.Run {
			a.check(j.pinned || tagged || !state.Worker, "a worker owns a job that does not name it", name)
			roles[name] = core.Owner
		} else if d.Code == election.CodeNoNode && a.leads {
			roles[name] = core.Recorder
		}
	}
	a.addPoolRoles(view, roles)
	return roles
}

// reported takes in the report of a peer. As on a connection, it never replaces a newer one.
func (a *agent) reported(from *node, report election.Report, made Time) {
	if made <= a.voter.heard[from.index] {
		return
	}
	row := election.Observe(a.voter.rows[from.index], a.self(), election.Observation{Scheduled: true, Report: report})
	row.Skew = election.Compare(row.Skew, time.Duration(from.offset-a.offset)*election.ClockSkew/skew, 0) // the limit is lower here
	a.voter.rows[from.index], a.voter.heard[from.index] = row, made
}
