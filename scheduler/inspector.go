package scheduler

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler/display"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/ledger"
)

// inspector answers questions about jobs and rounds. It collects the values for package display, and changes nothing.
type inspector struct {
	*self
	history *history.DB
	loop    *core.Loop
	plan    *jobTable
	roles   *roles
}

// show returns what this node knows of a chain now.
func (v *inspector) show(c *jobChain) *display.Chain { return v.showRounds(v.plan.openRounds(c)) }

// showRounds is show for a state that the caller has read. older has records of one round that the history may have dropped.
func (v *inspector) showRounds(open *openRounds, older ...history.Record) *display.Chain {
	c := open.chain
	recent, _ := v.plan.recentOf(c)
	shown := &display.Chain{
		Node: v.describeNode(open), Kept: v.keptDefinitions(open), Recent: recent,
		Records: func(at time.Time) *ledger.Chain { return v.plan.recordsAt(c, at, older) }, HasOlder: len(older) > 0,
		Timetable: c.table, State: open.State, Shared: c.lane == sharedLane, InFallback: c.inFallback(),
	}
	for _, e := range c.members {
		job := v.describeJob(e)
		job.AwaitedRecords = v.awaitedRecords(open, e)
		shown.Jobs = append(shown.Jobs, job)
	}
	return shown
}

// awaitedRecords returns display.Job.AwaitedRecords.
func (v *inspector) awaitedRecords(open *openRounds, e *trackedJob) []string {
	if len(e.job.Parameters) == 0 {
		return nil
	}
	firing := open.Rounds.OldestWaiting(e.id)
	return lists.Map(v.loop.AwaitedRecords(open.runOf(e.id, firing).Chain, firing, e.id), v.plan.names().Name)
}

func (v *inspector) describeNode(open *openRounds) display.Node {
	node := display.Node{
		Name: v.node(), Holder: v.me, Now: v.now(), RecordDelay: deliverAfter,
		CutOff: v.plan.elect && !v.roles.reachable, Stalled: v.roles.store.stalled,
		Tickets: v.loop.Tickets(), Peers: make(map[core.Holder]display.Peer),
	}
	addPeer := func(h core.Holder) {
		if _, known := node.Peers[h]; !known {
			node.Peers[h] = display.Peer{Name: v.roles.nodeOf(h), Heard: v.roles.heard[h] != "", Alive: v.roles.Presence(h) == core.Alive}
		}
	}
	for _, round := range open.Rounds {
		for _, w := range round.Work {
			if w.Phase == core.Granted {
				addPeer(w.Holder)
			}
		}
	}
	for _, t := range node.Tickets {
		addPeer(t.Holder)
	}
	return node
}

func (v *inspector) describeJob(e *trackedJob) *display.Job {
	job := &display.Job{
		Definition: placeInRound(e.job), Replaces: e.job.ConcurrencyPolicy == jobspec.Replace, Queues: queuesFirings(e.job), Uses: e.job.Uses, Polls: e.job.Poll != nil,
		Owner: *e.owner, MayGrant: e.role == core.Owner, AwaitsHistory: e.held, Pause: v.roles.pauseText(e.name),
		RetriesElsewhere: e.job.RetriesElsewhere(), Excludes: e.job.WaitsForSilentRun(),
	}
	switch {
	case e.job.IsStep():
	case e.chain.lane == sharedLane:
		job.Pauses = spansOf(v.history.Pauses.Periods(e.name))
	default:
		job.Pauses = v.roles.Pauses(e.name)
	}
	for _, active := range e.activeRuns {
		job.Starting = append(job.Starting, active.record.Firing)
	}
	wanted := v.loop.Wants(e.chain.key())
	if i := slices.IndexFunc(wanted, func(t core.Ticket) bool { return t.Job == e.id && !e.hasActiveRun(t.Run) }); i >= 0 {
		job.WantsSlotFor = new(wanted[i].Run)
	}
	if e.job.UsesLimits() && !e.job.UsesSharedLimits() {
		job.NodeLimit = v.fullNodeLimit(e, job.WantsSlotFor)
	}
	return job
}

func placeInRound(j *jobspec.Job) display.Definition {
	return display.Definition{Name: j.Name, After: j.After, AllDone: j.TriggerRule == jobspec.AllDone, Approval: j.Approval, SwitchedOff: j.SwitchedOff()}
}

// keptDefinitions returns display.Chain.Kept.
func (v *inspector) keptDefinitions(open *openRounds) map[core.Mark]*display.Definition {
	kept := make(map[core.Mark]*display.Definition)
	for _, key := range open.chain.keys() {
		for run, job := range v.plan.kept[key] {
			if run == open.runOf(run.Job, run.Firing) {
				kept[core.Mark{Job: run.Job, At: run.Firing}] = new(placeInRound(job))
			}
		}
	}
	return kept
}

// slotWait describes the slot that the job is waiting for on any node, or returns "".
func (v *inspector) slotWait(e *trackedJob) string {
	if e.chain == nil {
		return ""
	}
	return v.show(e.chain).SlotWait(e.name)
}

// awaiting returns the rounds in which a job can be approved now, oldest first.
func (v *inspector) awaiting(open *openRounds, e *trackedJob) (list []Awaited) {
	if !e.job.Approval {
		return nil
	}
	for _, round := range open.Rounds {
		w := round.Of(e.id)
		if w == nil || w.Phase != core.Waiting {
			continue
		}
		key := open.runOf(e.id, round.Firing).Chain
		if job := v.loop.Reached(key, round.Firing, e.id); job != nil && job.Approval {
			list = append(list, Awaited{At: timeOf(round.Firing), RequestedAt: timeOf(w.RequestedAt), Local: core.LaneOf(key) != sharedLane})
		}
	}
	return list
}

// manualStartWaits reports whether a manual start of the firing is pending on this node, or is waiting for a
// slot on another live node.
func (v *inspector) manualStartWaits(open *openRounds, e *trackedJob, at time.Time) bool {
	waitsHere := func(i *activeRun) bool { return i.request != nil && i.record.Firing.Equal(at) }
	if slices.ContainsFunc(e.activeRuns, waitsHere) {
		return true
	}
	applied := open.runOf(e.id, millis(at)).Request
	return slices.ContainsFunc(v.loop.Tickets(), func(t core.Ticket) bool {
		sameFiring := t.Job == e.id && t.Firing == millis(at) && core.LaneOf(t.Chain) == sharedLane
		newRequest := t.Request != 0 && t.Request != applied
		ofOtherNode := t.Holder != v.me && v.roles.heard[t.Holder] != ""
		return sameFiring && newRequest && ofOtherNode && !t.Held
	})
}

// stillRunning returns the explanation for a start that the concurrency policy prevents, including where the
// job is running.
func (v *inspector) stillRunning(e *trackedJob) election.Decision {
	node := cmp.Or(v.roles.runsUnseenOn(e, sharedLane), v.roles.runsUnseenOn(e, fallbackLane))
	if e.chain != nil {
		for _, r := range v.loop.State(e.chain.key()).Rounds {
			if w := r.Of(e.id); w != nil && w.Phase == core.Granted && w.Holder != v.me {
				node = cmp.Or(v.roles.nodeOf(w.Holder), "another node")
			}
		}
	}
	if node != "" {
		return election.Decision{Code: CodeRunningElsewhere, Owner: node,
			Reason: fmt.Sprintf("the job is still running on %s, and its runs may not overlap", node)}
	}
	return election.Decision{Code: CodeRunning, Reason: RunningText}
}
