package scheduler

import (
	"context"
	"fmt"
	"hash/crc32"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// rebootPause is the delay before an undecided claim for an @reboot job is repeated.
const rebootPause = time.Second / 2

// reboots decides which node runs the @reboot jobs. The core then handles their runs and retries like those of
// any other job.
type reboots struct {
	*self
	*tasks
	events   *eventQueue
	plan     *jobTable
	roles    *roles
	outcomes *recorder
	requests *requests
	runs     *supervisor

	booted             bool
	pending            map[string]*pendingReboot
	fired              map[uint64]string // fired maps the ID of each unanswered request to its job.
	ranWithoutElection []string          // These jobs of the cluster ran here without an election.
	skipped            map[string]bool   // See SkipReboots.
}

// pendingReboot is an @reboot job that is waiting for the cluster to choose a node. It stores only the job's
// name, so it stays pending if the job is briefly removed, and it runs with the latest definition.
type pendingReboot struct {
	name       string
	asking     bool // A call of Claim or MarkRebootRan is in progress.
	lastReason string
}

const unconfirmedBootText = "the agent stopped before the cluster's store had confirmed its start; another node may have run it"

var atBoot = Decided{Trigger: TriggerReboot}

// SkipReboots names the crontabs, by Crontab.Root, whose @reboot jobs have already run since the machine
// booted. Call it before Start.
func (d *Dispatcher) SkipReboots(ran map[string]bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.reboots.skipped = ran
}

// names returns the pending @reboot jobs as the keys of a map.
func (r *reboots) names() map[string]bool {
	names := make(map[string]bool, len(r.pending))
	for name := range r.pending {
		names[name] = false
	}
	return names
}

// bootSumOf returns a checksum of the file name and command of an @reboot crontab entry. Unlike the job's name,
// the checksum does not change when other lines are edited. It is 0 for other jobs.
func bootSumOf(j *jobspec.Job) uint32 {
	file, _, entry := strings.Cut(j.Name, ":")
	if !entry || j.ScheduleText != "@reboot" {
		return 0
	}
	return crc32.ChecksumIEEE(fmt.Appendf(nil, "%s{%s [] 0 false}", file, j.Command.Line)) // The journal stores the sum, so this text must not change.
}

// adopted matches the active runs that an earlier agent started to @reboot jobs, by crontab entry if possible
// and otherwise by name.
func (r *reboots) adopted() map[*trackedJob]*activeRun {
	left, found := slices.Collect(maps.Values(r.runs.byRun)), make(map[*trackedJob]*activeRun)
	jobs := slices.DeleteFunc(slices.Clone(r.plan.jobs), func(e *trackedJob) bool { return !e.job.Enabled || !e.job.Schedule.Reboot() })
	sameName := func(e *trackedJob, active *activeRun) bool { return e == active.tracked }
	sameSum := func(e *trackedJob, active *activeRun) bool {
		return active.bootSum != 0 && active.bootSum == bootSumOf(e.job)
	}
	sameBoth := func(e *trackedJob, active *activeRun) bool { return sameName(e, active) && sameSum(e, active) }
	for _, matches := range []func(*trackedJob, *activeRun) bool{sameBoth, sameSum, sameName} {
		left = slices.DeleteFunc(left, func(active *activeRun) bool {
			for _, e := range jobs {
				if found[e] == nil && matches(e, active) {
					found[e] = active
					return true
				}
			}
			return false
		})
	}
	return found
}

// boot starts the @reboot jobs, or makes them pending until the cluster has an owner for them.
func (r *reboots) boot() {
	in, adopted := r.runs.incoming, r.adopted()
	for _, e := range r.plan.jobs {
		job, isShared := e.job, r.plan.shares(e.job)
		switch pause := r.roles.pauseOf(e.name); {
		case !job.Enabled || !job.Schedule.Reboot() || job.Excluded && !isShared:
		case in != nil && in.Booted && !slices.Contains(in.Reboots, e.name):
		case job.Crontab != nil && r.skipped[job.Crontab.Root]:
			r.outcomes.addDecision(e, atBoot.With(DecidedRetired, CodeBootRan, "the @reboot jobs of "+job.Crontab.Root+" have run since this machine booted"))
		case isShared:
			r.pending[job.Name] = &pendingReboot{name: job.Name}
			r.log.Info("@reboot job deferred until the cluster has an owner for it", "job", job.Name)
		case adopted[e] != nil && (job.ConcurrencyPolicy != jobspec.Replace || adopted[e].tracked != e):
			// An @reboot job is often a service, so a second process would run alongside the first forever.
			r.outcomes.addDecision(e, atBoot.With(DecidedRetired, CodeRunning, "the instance that an earlier agent started is still running"))
		case pause != nil:
			r.outcomes.addDecision(e, atBoot.With(DecidedSkipped, CodePaused, PauseText(*pause)))
		default:
			r.fire(e)
		}
	}
}

// fire submits the request that starts an @reboot job.
func (r *reboots) fire(e *trackedJob) {
	key := e.chain.key()
	switch {
	case !r.plan.elect && e.job.ClusterPolicy != election.EveryNode:
		r.ranWithoutElection = append(r.ranWithoutElection, e.name)
	case e.role != core.Owner && e.chain.mayRunAlone():
		key = r.plan.openFallback(e.chain)
	}
	delete(r.pending, e.name)
	// The request is dated far in the future, so that it never expires.
	q := r.requests.submit(core.Request{Action: core.Boot, Chain: key, Job: e.id, At: math.MaxInt64 / 2}, false)
	r.fired[q.ID] = e.name
}

// answer forgets an @reboot request once the core has accepted or refused it.
func (r *reboots) answer(a core.Answer) { delete(r.fired, a.ID) }

// markRan tells the cluster that an @reboot job runs here, so that no other node runs it. A failure does not
// prevent the run. It releases mu temporarily.
func (r *reboots) markRan(ctx context.Context, name string) {
	c := r.roles.store.coordinator
	if c == nil {
		return
	}
	r.mu.unlocked(func() {
		ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
		defer cancel()
		if err := c.MarkRebootRan(ctx, name); err != nil {
			r.log.Warn("the run of an @reboot job could not be recorded in the cluster: another node may run it too", "job", name, "error", err)
		}
	})
}

// review processes the pending @reboot jobs. The ran argument says which of them have already run, according
// to the coordinator.
func (r *reboots) review(ran map[string]bool) {
	view := r.roles.view
	if r.phase != phaseRunning {
		return
	}
	if !r.booted {
		r.booted = true
		r.boot()
		r.wakeLoop() // The ran argument has no answers for the newly pending jobs yet.
		return
	}
	if r.plan.elect && view != nil && r.plan.jobSet != "" && view.JobSetID() != r.plan.jobSet {
		// The coordinator does not have the new job set yet, and would record the old job set.
		return
	}
	if names := r.ranWithoutElection; len(names) > 0 && r.plan.elect && r.roles.store.coordinator != nil {
		r.ranWithoutElection = nil
		r.spawn(func() {
			for _, name := range names {
				r.markRan(r.ctx, name)
			}
		})
	}
	if len(r.pending) == 0 {
		return
	}
	var claims []*pendingReboot
	for _, e := range r.plan.jobs { // This visits the jobs in configuration order.
		if p := r.pending[e.name]; p != nil && !p.asking && r.decide(e, p, ran[e.name]) {
			p.asking, claims = true, append(claims, p)
		}
	}
	if len(claims) > 0 {
		r.inBackground(func() { r.claim(claims) })
	}
}

// decide handles one pending @reboot job, and reports whether it has to be claimed.
func (r *reboots) decide(e *trackedJob, p *pendingReboot, ran bool) bool {
	job := e.job
	v := job.DecideReboot(r.plan.elect, r.roles.view, ran)
	claimsForOwner := r.roles.leads && r.leaderClaims(job, v.Owner)
	switch pause := r.roles.pauseOf(e.name); {
	case !job.Enabled:
		r.retire(e, atBoot.With(DecidedRetired, CodeRemoved, "the job was disabled before it could run"))
	case !job.Schedule.Reboot():
		r.retire(e, atBoot.With(DecidedRetired, CodeRemoved, "the job is no longer an @reboot job"))
	case !r.plan.elect:
		r.fire(e)
	case job.ClusterPolicy == election.EveryNode:
		r.retire(e, atBoot.With(DecidedRetired, CodeRemoved, "the job's clusterPolicy changed to EveryNode"))
	case v.Action == election.Abandon:
		r.retire(e, atBoot.Because(DecidedRetired, v))
	case v.Action != election.Run && !claimsForOwner:
		r.waits(e, p, atBoot.Because(DecidedPending, v))
	case pause != nil:
		r.waits(e, p, atBoot.With(DecidedPending, CodePaused, PauseText(*pause)))
	case e.held, r.roles.unconfirmed:
	case r.leaderClaims(job, v.Owner):
		return claimsForOwner
	case job.ClusterPolicy == election.Leader:
		return e.role == core.Owner // Only the owner could use the grant.
	default:
		p.asking = true
		r.inBackground(func() { r.markAndFire(p) })
	}
	return false
}

// leaderClaims reports whether the leader has to claim an @reboot job for its owner, because only the holder of a lease
// can make claims. The leader then adds the job to its state, from which the owner starts it.
func (r *reboots) leaderClaims(job *jobspec.Job, owner string) bool {
	view := r.roles.view
	onLease := view != nil && view.Lease() != nil
	return onLease && job.ClusterPolicy == election.Leader && owner != "" && owner != view.Leader()
}

// inBackground is like spawn, but makes Drain wait for f.
func (r *reboots) inBackground(f func()) {
	r.busy++
	r.spawn(func() {
		f()
		r.busy--
		r.mu.announce()
	})
}

// waits notes why an @reboot job stays pending, once per reason.
func (r *reboots) waits(e *trackedJob, p *pendingReboot, v Decided) {
	if p.lastReason != v.Reason {
		p.lastReason = v.Reason
		r.outcomes.addDecision(e, v)
	}
}

// retire drops an @reboot job that will not run here.
func (r *reboots) retire(e *trackedJob, v Decided) {
	delete(r.pending, e.name)
	r.log.Info("@reboot job retired", "job", e.name, "reason", v.Reason)
	r.outcomes.addDecision(e, v)
	r.events.add(Event{Kind: RebootRetired, At: r.now(), Job: e.lastJob, Trigger: TriggerReboot, Decision: e.decided.newest()})
}

// claim asks the cluster for permission to run @reboot jobs with the Leader policy. Granting a claim also
// records the job as having run, so it runs at most once. It releases mu temporarily.
func (r *reboots) claim(asked []*pendingReboot) {
	again := false
	r.events.add(Event{Kind: ClaimsAsked, At: r.now(), Asked: len(asked)})
	firings, verdicts := make([]election.Firing, len(asked)), make([]election.Verdict, len(asked))
	for i, p := range asked {
		firings[i].Job = p.name
	}
	if c := r.roles.store.coordinator; c != nil {
		ctx, cancel := context.WithTimeout(r.ctx, 30*time.Second)
		defer cancel()
		r.mu.unlocked(func() { copy(verdicts, c.Claim(ctx, firings)) })
	}
	for i, v := range verdicts {
		p := asked[i]
		switch e := r.plan.configured(p.name); {
		case r.pending[p.name] != p:
			// The job was started manually, retired or stopped meanwhile, so a grant is ignored.
		case e == nil: // The job was removed. If it returns, this process gets the same grant again.
			again = true
		case v.Outcome == election.Pending:
			again = true
			r.waits(e, p, atBoot.With(DecidedPending, CodeUnsettled, v.Reason))
		case v.Outcome == election.Denied:
			r.retire(e, atBoot.Because(DecidedRetired, election.Decision{Code: CodeDenied, Reason: v.Reason, Owner: v.Holder}))
		default:
			r.fire(e)
		}
	}
	r.askAgain(again, asked...)
}

// markAndFire records an @reboot job with the PreferLeader policy as having run, and then starts it. It
// releases mu temporarily.
func (r *reboots) markAndFire(p *pendingReboot) {
	set := r.plan.jobSet
	r.markRan(r.ctx, p.name)
	e, pending := r.plan.configured(p.name), r.pending[p.name] == p
	// After a reload, the run must be recorded again under the new job set.
	reloaded := r.plan.jobSet != set || e == nil
	if pending && !reloaded {
		r.fire(e)
	}
	r.askAgain(pending && reloaded, p)
}

// askAgain allows pending @reboot jobs to be claimed again. If pause is set, it first releases mu and waits
// for rebootPause.
func (r *reboots) askAgain(pause bool, asked ...*pendingReboot) {
	if pause && r.phase == phaseRunning {
		r.mu.unlocked(func() { <-time.After(rebootPause) })
	}
	for _, p := range asked {
		p.asking = false
	}
	r.wakeLoop()
}

// take counts a manual start of a pending @reboot job as the job's run for this boot, and tells the cluster.
// It releases mu temporarily.
func (r *reboots) take(ctx context.Context, name string, values map[string]string) {
	if r.plan.startable(name) != nil || r.pending[name] == nil {
		return
	}
	e := r.plan.tracked(name)
	if _, err := parameterValues(e.job, values, false); err != nil {
		return // the start will be refused
	}
	delete(r.pending, name)
	r.outcomes.addDecision(e, atBoot.Because(DecidedRetired, election.Decision{Code: CodeManual, Reason: "a manual start counted as its boot run", Owner: r.node()}))
	r.markRan(ctx, name)
}

// stop drops the pending @reboot jobs, except those with a claim in progress. If such a claim succeeds, the
// job is written to its state for the next owner to run.
func (r *reboots) stop() {
	for name, p := range r.pending {
		if !p.asking {
			delete(r.pending, name)
		}
	}
}

// giveUp records @reboot jobs as lost if their requests are still unconfirmed when the agent exits. The record
// is needed because the cluster already considers these jobs to have run.
func (r *reboots) giveUp() {
	for _, name := range r.fired {
		lost := &history.Run{Attempt: 1, Trigger: string(TriggerReboot), Outcome: history.Lost, Code: history.Unobserved, FailReason: unconfirmedBootText}
		r.outcomes.endWithoutProcess(r.plan.recorded(r.plan.names().ID(name)), lost)
	}
	clear(r.fired)
}
