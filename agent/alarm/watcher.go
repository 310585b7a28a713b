package alarm

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/internal/wallclock"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/report"
)

const (
	checkInterval = 2 * time.Second
	beatEvery     = time.Minute // between two heartbeats

	// startGrace suppresses reports while a new process catches up on due firings and syncs with its peers.
	startGrace = 10 * time.Second

	// Delays between becoming the reporting node and sending the first message.
	majorityDelay = 2 * time.Second
	minorityDelay = 5 * time.Second
)

// Config holds the dependencies of a Watcher. All fields are required.
type Config struct {
	Process string // the instance ID of this process
	Node    func() string
	Store   *history.DB
	Clock   *wallclock.Clock
	Role    func() Role
	// ClusterHealth returns the current cluster problems.
	ClusterHealth func() ClusterHealth
	// Report sends a new or resolved problem with a job, or with the cluster if job is nil. It does not
	// block, and calls done once delivery has succeeded or been abandoned.
	Report func(job *scheduler.Job, what report.Alarm, reason string, done func())
	// Unfinished is scheduler.Chains.Unfinished.
	Unfinished func(job string) (round time.Time, cause string)
	// Reaches is scheduler.Dispatcher.Reaches.
	Reaches func(node string) bool
	// Awaiting returns the rounds that wait for a decision on a job.
	Awaiting func(job string) []scheduler.Awaited
	// Beat pings the heartbeat URL without blocking.
	Beat func()

	// Problems lists what status shows. It may call the Watcher.
	Problems func(context.Context) health.List
	// Silenced reports whether a silence covers a problem now. The problem need not be in the current list.
	Silenced func(*health.Problem) bool
	// ReportProblems sends the messages of onProblem without blocking.
	ReportProblems func([]Notice)
	// ProblemSenders returns the result of SendsProblemsSince on the other nodes that have onProblem, by name.
	ProblemSenders func() map[string]time.Time
	// SenderChanged is called after that result has changed on this node.
	SenderChanged func()
}

// Settings select what a Watcher monitors.
type Settings struct {
	Jobs    []*scheduler.Job
	Elect   bool // one node of a cluster runs each firing, except for EveryNode jobs
	Cluster bool // watch the cluster, too
	Beats   bool // there is a heartbeat
	// BeatsNeedDelivery withholds the heartbeat while an open problem has not reached any receiver.
	BeatsNeedDelivery bool

	Problems *ProblemSettings // nil: this node has no onProblem
}

// Watcher reports overdue jobs and cluster problems. It is safe for concurrent use.
type Watcher struct {
	cfg    Config
	began  time.Time
	wake   chan struct{}
	cancel context.CancelFunc
	done   sync.WaitGroup

	sendsSince atomic.Pointer[time.Time] // see SendsProblemsSince

	mu        sync.Mutex // guards the fields below, and changes to Alarms
	jobs      []*watched
	byName    map[string]*watched
	retired   map[retiredKey]*watched // each with one check
	approvals []*scheduler.Job        // with OnApproval
	role      Role
	since     time.Time // when the role last changed
	settings  Settings
	beat      time.Time // the newest one

	everyNode    map[string]*scheduler.Job // by name: those with limits that other hosts may check too
	downHosts    map[string]*downHost      // by name
	stoppedSince map[string]time.Time      // of lease nodes with an open problem, by name
	heir         string                    // the name of this node for which inheritRecords has acted

	problems    problemWatch
	inheritOnce sync.Once // calls inheritProgress
	conditions  map[conditionKey]condition
	overruled   map[alarmKey]overruled
	sending     map[alarmKey]sending
}

// watched is a job with limits.
type watched struct {
	state
	shared    bool      // one node of the cluster runs each firing
	elect     bool      // as in Settings
	version   [4]uint64 // of the runs that state was read from
	read      bool
	readSince time.Time // the clock had last been set then
	added     bool      // by a reload, and not evaluated since
	edited    bool      // a reload has changed its limits or its schedule, and it was not evaluated since
	ahead     time.Time // the newest time of a run that was in the future
	noticed   time.Time // when that was found
	checks    []*check  // those with a limit
	late      map[string]bool
	counts    map[string]uint64 // problems that this node has reported
}

// New returns a Watcher that watches nothing yet.
func New(cfg Config) *Watcher {
	return &Watcher{cfg: cfg, wake: make(chan struct{}, 1), retired: make(map[retiredKey]*watched),
		overruled: make(map[alarmKey]overruled), sending: make(map[alarmKey]sending)}
}

// Start runs periodic checks until Stop is called.
func (w *Watcher) Start() {
	ctx, cancel := context.WithCancel(context.Background())
	w.cancel, w.began = cancel, time.Now()
	w.done.Go(func() { w.run(ctx) })
}

// Stop ends the checks and waits for their goroutine.
func (w *Watcher) Stop(context.Context) error {
	if w.cancel != nil {
		w.cancel()
		w.done.Wait()
	}
	w.offerToSend(false)
	return nil
}

// Apply replaces the settings.
func (w *Watcher) Apply(s Settings) {
	w.offerToSend(s.Problems != nil)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.settings = s
	if s.Problems == nil {
		w.problems = problemWatch{}
	}
	w.restartTransfers()
	before := w.byName
	w.jobs, w.byName, w.approvals = nil, make(map[string]*watched), nil
	w.everyNode = make(map[string]*scheduler.Job)
	w.downHosts = nil
	delays := scheduler.Delays(s.Jobs, w.cfg.Node())
	for _, job := range s.Jobs {
		if job.OnApproval != nil {
			w.approvals = append(w.approvals, job)
		}
		if job.SLA == (scheduler.SLA{}) {
			continue
		}
		j := &watched{state: state{clock: w.cfg.Clock, job: job, sum: job.TimesSum()}, elect: s.Elect, shared: s.Elect && job.ClusterPolicy != election.EveryNode && job.Crontab == nil}
		j.delay = delays[job.Name]
		if !j.shared && !job.Local && job.Crontab == nil {
			w.everyNode[job.Name] = job
		}
		if job.Excluded && !j.shared {
			continue
		}
		j.checks = checksOf(job)
		if old := before[job.Name]; old != nil {
			j.late, j.counts, j.added, j.loaded, j.ahead, j.noticed = old.late, old.counts, old.added, old.loaded, old.ahead, old.noticed
			j.away, j.held, j.resumed, j.started = old.away, old.held, old.resumed, old.started
			j.edited = old.edited || old.job.SLA != job.SLA || old.sum != j.sum
		} else {
			j.added = before != nil
			j.late, j.counts = make(map[string]bool), make(map[string]uint64)
		}
		w.jobs, w.byName[job.Name] = append(w.jobs, j), j
	}
	w.retire(before)
	notify.Send(w.wake)
}

// run checks periodically while there is anything to watch.
func (w *Watcher) run(ctx context.Context) {
	nextList := w.began.Add(startGrace)
	for {
		var tick <-chan time.Time
		s, jobs := w.watching()
		urgent := s.Problems != nil && w.mustHurry(time.Now())
		if urgent {
			tick = time.After(loopCheckInterval)
		} else if jobs || s.Cluster || s.Beats {
			tick = time.After(checkInterval)
		} else if s.Problems != nil {
			tick = time.After(time.Until(nextList))
		}
		select {
		case <-ctx.Done():
			return
		case <-w.wake:
		case <-tick:
			now := time.Now()
			w.evaluate(now)
			if urgent || s.Problems != nil && !now.Before(nextList) {
				nextList = now.Add(listInterval)
				w.evaluateProblems(w.cfg.Problems(ctx), now)
			}
		}
	}
}

// watching returns the settings, and whether any job has or had a limit, or reports approvals.
func (w *Watcher) watching() (s Settings, jobs bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.settings, len(w.jobs)+len(w.everyNode)+len(w.retired)+len(w.approvals) > 0
}

// evaluate runs all checks once.
func (w *Watcher) evaluate(now time.Time) {
	role := w.cfg.Role()
	var cluster ClusterHealth
	if s, _ := w.watching(); s.Cluster {
		cluster = w.cfg.ClusterHealth()
	}
	wall := w.cfg.Clock.Now().UTC() // what is recorded is compared with what comes from other nodes
	var send []func()
	w.mu.Lock()
	reports := w.mayReport(role, now)
	if w.settings.Beats && reports && role.Leads && now.Sub(w.beat) >= beatEvery {
		w.beat = now
		beat := w.cfg.Beat
		if w.settings.BeatsNeedDelivery {
			beat = func() { w.beatIfDelivered(now) }
		}
		send = append(send, beat)
	}
	if w.settings.Cluster {
		send = append(send, w.evaluateCluster(now, cluster, reports)...)
	}
	send = append(send, w.evaluateApprovals(now, reports)...)
	send = append(send, w.evaluateRetired(now, wall, reports)...)
	w.inheritRecords(now)
	if len(w.everyNode) > 0 && !role.Alone && role.Majority && !role.Drifted {
		send = append(send, w.evaluateDownHosts(wall, reports)...)
		send = append(send, w.evaluateFormerHosts(wall, reports)...)
	} else {
		w.downHosts = nil
	}
	for _, j := range w.jobs {
		node, may := w.scope(j, now, reports)
		w.update(j, node, wall)
		for _, c := range j.checks {
			send = append(send, w.check(j, c, node, may, wall)...)
		}
		j.edited = j.edited && !may && w.role.Reports // the reload may delay its messages
	}
	w.mu.Unlock()
	for _, report := range send {
		w.cfg.Store.AwaitStored() // or a crash would leave a problem without its recovery
		report()
	}
}

// mayReport reports whether this node may report cluster-wide problems. mu is held.
func (w *Watcher) mayReport(s Role, now time.Time) bool {
	if s.Reports != w.role.Reports || s.Majority != w.role.Majority || s.Drifted != w.role.Drifted || w.since.IsZero() {
		w.since = now
	}
	w.role = s
	delay := majorityDelay
	if !s.Majority {
		delay = minorityDelay
	}
	return s.Reports && now.Sub(w.since) >= delay+s.wait() && now.Sub(w.began) >= startGrace
}

// scope returns the node that a job's checks are about, "" for all, and whether this one may report them. mu is held.
func (w *Watcher) scope(j *watched, now time.Time, reports bool) (node string, may bool) {
	if j.shared {
		return "", reports && !w.role.Drifted
	}
	return w.cfg.Node(), now.Sub(w.began) >= startGrace
}

// update refreshes a job's state from its runs on node, or on all nodes if node is "". mu is held.
func (w *Watcher) update(j *watched, node string, now time.Time) {
	running := w.cfg.Store.Running(j.job.Name) // first, so that a run that ends now is in one of the lists
	if j.added {
		j.added, j.loaded = false, now
	}
	if version := w.cfg.Store.RunsVersion(j.job.Name); !j.read || version != j.version || !j.readSince.Equal(j.clock.LastSet()) {
		j.version, j.readSince = version, j.clock.LastSet()
		j.success, j.active, j.failed = time.Time{}, time.Time{}, false
		j.failure = ""
		runs := w.cfg.Store.Runs(j.job.Name) // those of other nodes would displace them
		if node == "" {
			runs = w.cfg.Store.ClusterRuns(j.job.Name, history.DefaultLimits().RunsPerJob)
		}
		if j.job.SLA.MaxConsecutiveFailures > 0 {
			j.results = resultsOf(runs)
		}
		for _, r := range runs {
			if node != "" && r.Node != node && r.Inferred { // the others are from former names of this node
				continue
			}
			j.firing = r.Firing
			j.failed = r.Outcome != history.Success
			if !j.failed {
				j.success = j.clock.Latest(now, j.success, j.clampedTime(r.FinishedAt, now))
				j.failure = ""
			} else if r.Outcome != history.Cancelled {
				j.failure = r.ID
			}
			j.active = j.clock.Latest(now, j.active, j.clampedTime(timing.Later(r.Firing, timing.Later(r.StartedAt, r.FinishedAt)), now))
		}
		j.read = true
	}
	if j.job.SLA.MaxChainRuntime > 0 {
		j.round, j.cause = w.cfg.Unfinished(j.job.Name)
	}
	running = slices.DeleteFunc(running, func(r history.Run) bool { return node != "" && r.Node != node })
	j.running = nil
	if len(running) > 0 {
		j.running = &running[0] // the oldest
	}
	if j.running == nil || slices.ContainsFunc(running, func(r history.Run) bool { return w.cfg.Reaches(r.Node) }) {
		j.away = time.Time{}
	} else if j.away.IsZero() || j.away.After(now) {
		j.away = now
	}
	switch pause, ok := w.cfg.Store.Pause(j.job.Name); {
	case ok && pause.Active(now):
		j.held, j.resumed = pause.Since, time.Time{}
	case switchedOff(j.job):
		j.held, j.resumed = now, time.Time{}
	case !j.held.IsZero():
		j.held, j.resumed = time.Time{}, now
	default: // it may have ended while no agent was running
		j.resumed = timing.Later(j.resumed, pause.Until)
	}
}

// clampedTime replaces a future timestamp with the time when its record arrived. The result is zero for a record that
// was there from the start. Otherwise a run on a node whose clock was ahead would hide that the job is late.
func (j *watched) clampedTime(at, now time.Time) time.Time {
	if !wallclock.InFuture(j.clock.Adjust(at), now) {
		return at
	}
	if at.After(j.ahead) {
		j.ahead = at
		if j.read {
			j.noticed = now
		}
	}
	return j.noticed
}

// checkRefresh is how often the record of a check is renewed, because the history drops old ones.
const checkRefresh = 30 * 24 * time.Hour

// check evaluates one limit of a job. It returns the functions that report a new or resolved problem. mu is held.
func (w *Watcher) check(j *watched, c *check, node string, reports bool, now time.Time) []func() {
	limit, before := c.limit(j.job), w.cfg.Store.Alarms.Get(j.job.Name, c.name, node)
	after, current := c.evaluate(&j.state, limit, before, now)
	j.late[c.name] = current != nil
	w.observe(before, current != nil)
	// The majority leaves the recovery to a drifted node that reported the problem.
	recovers := w.role.Drifted && before.By == w.cfg.Process && current == nil
	if !reports && !recovers {
		return nil
	}
	after, notify := w.transition(after, current, now)
	// A node in a minority may lack the latest runs.
	alone := j.shared && !w.role.Majority
	if !notify {
		if stale := !before.At.IsZero() && now.Sub(before.At) >= checkRefresh; (after != before || stale) && !alone {
			w.cfg.Store.Alarms.Set(after)
		}
		return nil
	}
	if !after.Resolved && !before.Open() {
		j.counts[c.name]++
	}
	late := report.Alarm{Check: c.name, Limit: limit, LastSuccess: j.success}
	if j.elect {
		late.Node = node
	}
	reason := c.end
	switch {
	case current != nil:
		reason, late.Observed = current.reason, current.observed
		late.Run = current.run
	case !j.held.IsZero():
		reason = "the job is paused or disabled, so it is not monitored"
	case j.edited:
		reason = "its limits or its schedule were changed, and it is within them now"
	}
	if alone {
		reason += "; this node sees no majority, so runs on unreachable nodes are unknown"
	}
	return w.send(j.job, after, late, reason)
}

// Check is the status of one limit of a job.
type Check struct {
	Name     string // maxTimeSinceSuccess, lateAfter, maxRuntime, maxChainRuntime or maxConsecutiveFailures
	Late     bool   // the limit is passed, as far as this node knows
	Problems uint64 // that this process has reported
}

// Late returns the limits that a job has exceeded, as far as this node knows.
func (w *Watcher) Late(job string) (names []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if j := w.byName[job]; j != nil {
		for _, c := range j.checks {
			if j.late[c.name] {
				names = append(names, c.name)
			}
		}
	}
	return names
}

// Checks returns the limits of all jobs that have any, by the name of the job.
func (w *Watcher) Checks() map[string][]Check {
	w.mu.Lock()
	defer w.mu.Unlock()
	all := make(map[string][]Check, len(w.jobs))
	for _, j := range w.jobs {
		for _, c := range j.checks {
			all[j.job.Name] = append(all[j.job.Name], Check{c.name, j.late[c.name], j.counts[c.name]})
		}
	}
	return all
}
