package core

// backlogRules remove firings that will never start from the backlog. All rules are applied, in this order.
// They operate on whole spans, so a long outage produces only one outcome per cause. Each rule has a test
// transcript of the same name in testdata/rules.
var backlogRules = []struct {
	name  string
	apply func(trimmer)
}{
	{"backlog-decided-elsewhere", dropDecidedElsewhere},
	{"backlog-fenced", dropFenced},
	{"backlog-disabled", dropDisabled},
	{"backlog-paused", dropPaused},
	{"backlog-clock-jump", dropJumpedOver},
	{"backlog-down", dropDueWhileDown},
	{"backlog-single-node", dropAllButNewestOnSingleNode},
	{"backlog-deadline", dropTooLate},
	{"backlog-run-once", dropAllButNewestForRunOnce},
	{"backlog-overflow", dropOverflow},
}

// trimmer is the context that is passed to each of the backlogRules.
type trimmer struct {
	*planner
	schedule Schedule // The firings in the backlog come from this schedule.
	policy   *Job     // See Chain.backlogPolicy.
}

// trimBacklog applies the backlogRules.
func (p *planner) trimBacklog(t Schedule) {
	p.state.Backlog.Firings.dropDisordered()
	b := trimmer{planner: p, schedule: t, policy: p.chain.backlogPolicy()}
	for _, rule := range backlogRules {
		if p.state.Backlog.isEmpty() {
			return
		}
		rule.apply(b)
	}
}

// drop removes the firings in a period from the backlog, and records them.
func (b trimmer) drop(period Span, v verdict) {
	for _, firings := range b.state.Backlog.Firings.cut(b.schedule, period.First, period.Last) {
		b.recordFirings(firings, firings.count(b.schedule), v)
		if v.result.provesNoStart() {
			b.state.recordNeverStarted(b.schedule, firings, v.result)
		}
	}
}

func (b trimmer) dropUpTo(last Time, v verdict) { b.drop(Span{0, last}, v) }

// pastDeadline returns the newest instant whose startingDeadline has passed.
func (b trimmer) pastDeadline() Time { return b.in.Now - b.policy.Deadline - 1 }

// dropDecidedElsewhere implements "the cluster leaves out the firings that a node has run without a majority".
// It also covers runs under a state that was lost. These firings are already in the history, so they need no
// outcome.
func dropDecidedElsewhere(b trimmer) {
	if b.chain.SingleNode {
		return
	}
	jobs := b.storedFirstJobs()
	for _, period := range b.periodsDecidedInOtherLanes(jobs...) {
		b.state.Backlog.Firings.cut(b.schedule, period.First, period.Last)
	}
	if len(jobs) > 1 {
		return // One first job may have run while the others have not. See ranInAnotherState.
	}
	for _, firing := range b.firingsWithRuns(jobs...) {
		b.state.Backlog.Firings.cut(b.schedule, firing, firing)
	}
}

// dropFenced implements "the firings up to a fence are recorded as fenced and never start".
func dropFenced(b trimmer) {
	b.dropUpTo(b.state.Fence.UpTo, mayHaveRun)
}

// dropDisabled implements "the waiting work of a job that is removed or disabled is dropped and recorded".
func dropDisabled(b trimmer) {
	if len(b.chain.enabledFirstJobs()) == 0 {
		b.dropUpTo(b.in.Now, missed(Changed))
	}
}

// dropPaused implements "the firings in a pause are skipped, and not caught up". If the chain has several
// first jobs, only some may be paused, so wasPausedWhenDue checks each job separately.
func dropPaused(b trimmer) {
	if len(b.chain.firstJobs()) != 1 {
		return
	}
	for _, pause := range b.pauses(b.policy.ID) {
		b.drop(Span{pause.First - b.chain.Splay, pause.Last - b.chain.Splay}, skipped(Paused))
	}
}

// dropJumpedOver implements "firings that the clock was set forward over are not caught up". Firings that were
// already waiting before the clock went wrong are kept.
func dropJumpedOver(b trimmer) {
	jump := b.in.Agent.ClockJump
	first := max(jump.First, b.state.Clocks.BacklogUpTo+1)
	if !b.chain.SingleNode { // The jump may have corrected this node's clock, while other nodes had the right time.
		first = max(first, b.decidedBefore+1)
	}
	last := min(jump.Last, b.pastDeadline())
	if b.chain.lane() == Alone { // The shared state has decided the firings up to its newest run, and their outcomes remain valid.
		for _, firings := range b.state.Backlog.Firings.cut(b.schedule, first, min(last, b.newestSharedFiring())) {
			b.state.recordNeverStarted(b.schedule, firings, Skipped)
		}
	}
	b.drop(Span{first, last}, missed(ClockJump))
}

// newestSharedFiring returns the newest firing that the shared state has scheduled, as far as the history shows, or 0.
func (b trimmer) newestSharedFiring() (newest Time) {
	for _, job := range b.storedFirstJobs() {
		for r := range b.in.Facts[job].all {
			if r.RequestedAt == 0 && r.AloneSince == 0 {
				newest = max(newest, r.Firing)
			}
		}
	}
	return newest
}

// dropDueWhileDown implements "onMissed: skip" for the time before this agent started. A firing
// that is within its deadline still starts. On a single node, only the newest such firing starts.
func dropDueWhileDown(b trimmer) {
	if b.policy.queues() {
		return
	}
	last := b.pastDeadline()
	if b.chain.SingleNode {
		last = max(last, b.state.Backlog.newest()-1)
	}
	b.dropUpTo(min(b.downUntil(), last), missed(Down))
}

// dropAllButNewestOnSingleNode implements "an agent that was frozen or suspended starts only the newest
// firing". Firings that became due during an in-place upgrade are all kept.
func dropAllButNewestOnSingleNode(b trimmer) {
	newest := b.state.Backlog.newest()
	if b.chain.SingleNode && !b.policy.keepsOldFirings() && newest > b.pastDeadline() {
		resumed := min(b.in.Agent.Resumed, b.in.Now)
		b.drop(Span{resumed + 1, newest - 1}, missed(Superseded))
	}
}

// dropTooLate implements startingDeadline, and for firings that queue, startingDeadlineSeconds.
func dropTooLate(b trimmer) {
	if wait := b.policy.longestWait(); wait != 0 {
		b.dropUpTo(b.in.Now-wait-1, b.tooLate(b.policy))
	}
}

// dropAllButNewestForRunOnce implements "onMissed: run-once". Firings within their deadline are not missed
// yet, so they stay unless they would queue for a slot. With run-all, late firings are dropped only by the
// limits on age and queue length.
func dropAllButNewestForRunOnce(b trimmer) {
	if b.policy.OnMissed != RunOnce {
		return
	}
	last := b.state.Backlog.newest() - 1
	if !b.policy.needsSlots() {
		last = min(last, b.pastDeadline())
	}
	b.dropUpTo(last, missed(Superseded))
}

// dropOverflow implements "at most 1,000 firings wait to catch up; only the newest are run".
func dropOverflow(b trimmer) {
	room := b.chain.MaxWaiting
	if b.chain.firstJobsQueueDifferently() {
		// In this case, firings also wait in open rounds. They must count toward the limit, or they would
		// displace the firings in the backlog one by one.
		for _, j := range b.chain.enabledFirstJobs() {
			room = min(room, max(1, b.chain.MaxWaiting-b.chain.queueLength(b.state.Rounds, j)))
		}
	}
	oldestKept := b.state.Backlog.Firings.oldestOfNewest(b.schedule, room)
	b.dropUpTo(oldestKept-1, missed(Overflow))
}
