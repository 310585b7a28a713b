package scheduler

import (
	"slices"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/outcome"
)

// This file collects the values for package outcome.

// longChain is the chain length at which searching for the job that blocked a step becomes too slow.
const longChain = 100

func (s *recorder) input(e *trackedJob, o core.Outcome) *outcome.Input {
	in := &outcome.Input{
		Outcome: o, Job: s.describeJob(e), Agent: s.describeAgent(), NewID: newRunID(s.now()),
		Known:      outcome.LookUp(s.history, o, s.node(), s.plan.nodeFilter(e.lastJob)),
		HolderNode: s.roles.nodeOf(o.Holder), HolderAnswers: s.roles.heard[o.Holder] != "",
	}
	in.GivenUpByUser = o.Cause == core.NoTrace && s.roles.wasGivenUp(o.Run, o.Holder)
	if in.WasGivenUp() && o.Firing == 0 {
		in.Known.Attempt = outcome.StartWithoutFiring(s.history, o)
	}
	if known := in.Known.Attempt; known != nil {
		in.NodeAnswers = s.roles.hears(known.Node)
	}
	s.addDetailsOfCause(e, in)
	return in
}

func (s *recorder) describeAgent() outcome.Agent {
	return outcome.Agent{
		Node: s.node(), Holder: s.me, Now: s.now(), Started: s.started,
		Stopping: s.phase > phaseRunning, InCluster: s.plan.elect || s.roles.view != nil,
	}
}

func (s *recorder) describeJob(e *trackedJob) outcome.Job {
	job := e.lastJob
	described := outcome.Job{
		Name: e.name, NodeFilter: s.plan.nodeFilter(job), HostJob: job.Local, EntryID: job.EntryID,
		Enabled: job.Enabled, DisabledReason: job.DisabledReason, Retired: e.retired, Nodes: job.Nodes, Excluded: job.Excluded,
		After: job.After, Replaces: job.ConcurrencyPolicy == jobspec.Replace, RunsOnce: job.OnMissed == jobspec.MissedRunOnce,
		Queues: queuesFirings(job), QueuedUntil: e.queued,
		StartingDeadline: job.StartingDeadline, MissedWithin: job.MissedWithin, RetryDelay: job.Retry.InitialDelay,
		Polls: job.Poll != nil, MayRunUnseen: s.roles.mayRunUnseen(e.chain), Decisions: e.decided.rows,
	}
	if e.chain != nil {
		described.Chain = e.chain.id
		described.HasLostAfter = contactLimitOf(job, e.chain.lane).LostAfter != 0
		described.NeedsNoMajority = e.chain.mayRunAlone()
		described.SharesBacklog = len(e.chain.firsts) > 1
	}
	return described
}

// addDetailsOfCause fills in only the details that the outcome's cause needs, because some are expensive to
// compute.
func (s *recorder) addDetailsOfCause(e *trackedJob, in *outcome.Input) {
	switch job := e.lastJob; in.Cause {
	case core.Paused:
		in.Pause = s.roles.pauseText(e.name)
	case core.Running:
		in.StillRunning = s.inspector.stillRunning(e)
	case core.ClockJump:
		if job.Schedule != nil {
			in.NewestFiring = job.Schedule.Prev(s.now(), job.Location)
		}
	case core.Upstream:
		if e.chain == nil || len(e.chain.members) >= longChain {
			in.Obstacle = outcome.BlockedText
		} else if len(job.After) != 1 {
			in.Obstacle = s.inspector.show(e.chain).Step(e.name, timeOf(in.Firing)).Reason
		}
	case core.NoTrace:
		if e.chain != nil && in.Known.Attempt != nil {
			s.addCostOfLoss(e, in)
		}
	default:
	}
}

func (s *recorder) addCostOfLoss(e *trackedJob, in *outcome.Input) {
	shown := s.inspector.show(e.chain)
	lost := in.Known.Attempt
	in.WasRepeated = shown.Step(e.name, lost.Firing).RepeatedAt.After(lost.RepeatedAt)
	for _, next := range e.chain.members {
		if slices.Contains(next.job.After, e.name) && shown.Step(next.name, lost.Firing).State == StepBlocked {
			in.BlockedStep = next.name
			return
		}
	}
}
