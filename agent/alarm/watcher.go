package alarm

import (
	"context"
	"hash/maphash"
	"sync"
	"sync/atomic"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/internal/wallclock"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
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
	ClusterHealth func() health.ClusterHealth
	// Report sends a new or resolved problem with a job, or with the cluster if job is nil. It does not
	// block, and calls done once delivery has succeeded or been abandoned.
	Report func(job *jobspec.Job, what report.Alarm, reason string, done func())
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
	// SenderChanged is called after the result of SendsProblemsSince has changed on this node.
	SenderChanged func()
}

// Settings select what a Watcher monitors.
type Settings struct {
	Jobs    []*jobspec.Job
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
	seed   maphash.Seed
	began  time.Time
	wake   chan struct{}
	cancel context.CancelFunc
	done   sync.WaitGroup

	sendsSince atomic.Pointer[time.Time] // see SendsProblemsSince

	mu        sync.Mutex // guards the fields below, and changes to Alarms
	jobs      []*watchedJob
	byName    map[string]*watchedJob
	retired   map[retiredKey]*watchedJob
	approvals []*jobspec.Job // with OnApproval
	role      Role
	since     time.Time // when the role last changed
	settings  Settings
	beat      time.Time // when the last heartbeat was sent

	everyNode    map[string]*jobspec.Job // by name: the jobs with limits that other hosts may check too
	downHosts    map[string]*downHost    // by name
	stoppedSince map[string]time.Time    // when each lease node with an open problem was first seen stopped
	inheritedAs  string                  // the name of this node for which inheritRecords has acted

	problems    problemWatch
	inheritOnce sync.Once // calls inheritProgress
	conditions  map[conditionKey]condition
	overrides   map[alarmKey]override
	sending     map[alarmKey]sending
}

// New returns a Watcher that watches nothing yet.
func New(cfg Config) *Watcher {
	return &Watcher{cfg: cfg, seed: maphash.MakeSeed(), wake: make(chan struct{}, 1), retired: make(map[retiredKey]*watchedJob),
		overrides: make(map[alarmKey]override), sending: make(map[alarmKey]sending)}
}

// Start runs periodic checks until Stop is called.
func (w *Watcher) Start() {
	ctx, cancel := context.WithCancel(context.Background())
	w.cancel = cancel
	w.began = time.Now()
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
	w.problems.steady = steadyState{}
	w.restartTransfers()
	before := w.byName
	w.jobs = nil
	w.byName = make(map[string]*watchedJob)
	w.approvals = nil
	w.everyNode = make(map[string]*jobspec.Job)
	w.downHosts = nil
	delays := jobspec.Delays(s.Jobs, w.cfg.Node())
	for _, job := range s.Jobs {
		if job.OnApproval != nil {
			w.approvals = append(w.approvals, job)
		}
		if job.SLA == (jobspec.SLA{}) {
			continue
		}
		shared := s.Elect && job.ClusterPolicy != election.EveryNode && job.Crontab == nil
		j := &watchedJob{job: job, timesSum: job.TimesSum(), elect: s.Elect, shared: shared}
		j.splay = delays[job.Name]
		if !j.shared && !job.Local && job.Crontab == nil {
			w.everyNode[job.Name] = job
		}
		if job.Excluded && !j.shared {
			continue
		}
		if old := before[job.Name]; old != nil {
			j.state = old.state
			j.late, j.counts = old.late, old.counts
			j.added = old.added
			j.loaded = old.loaded
			j.edited = old.edited || old.job.SLA != job.SLA || old.timesSum != j.timesSum
		} else {
			j.added = before != nil
			j.late = make(map[string]bool)
			j.counts = make(map[string]uint64)
		}
		w.jobs = append(w.jobs, j)
		w.byName[job.Name] = j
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
		urgent := s.Problems != nil && w.needsEarlyList(time.Now())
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
	var cluster health.ClusterHealth
	if s, _ := w.watching(); s.Cluster {
		cluster = w.cfg.ClusterHealth()
	}
	// If the clock is set between these two calls, the next evaluation notices that and reads the runs again.
	clockSet := w.cfg.Clock.LastSet()
	wall := w.cfg.Clock.Now().UTC() // recorded times are compared with the times of other nodes
	var send []func()
	w.mu.Lock()
	reports := w.mayReport(role, now)
	sendsHeartbeat := w.settings.Beats && reports && role.Leads
	if sendsHeartbeat && now.Sub(w.beat) >= beatEvery {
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
	canCheckOtherHosts := !role.Alone && role.Majority && !role.Drifted
	if len(w.everyNode) > 0 && canCheckOtherHosts {
		send = append(send, w.evaluateDownHosts(wall, reports)...)
		send = append(send, w.evaluateFormerHosts(wall, reports)...)
	} else {
		w.downHosts = nil
	}
	for _, j := range w.jobs {
		node, mayReport := w.scope(j, now, reports)
		for _, check := range w.evaluateLimits(j, node, wall, clockSet) {
			send = append(send, w.applyCheck(j, &check, node, mayReport, wall)...)
		}
		j.edited = j.edited && !mayReport && w.role.Reports // the reload may delay its messages
	}
	w.mu.Unlock()
	for _, report := range send {
		w.cfg.Store.AwaitStored() // otherwise a crash could leave a problem without its recovery
		report()
	}
}

// mayReport reports whether this node may report cluster-wide problems. mu is held.
func (w *Watcher) mayReport(s Role, now time.Time) bool {
	roleChanged := s.Reports != w.role.Reports || s.Majority != w.role.Majority || s.Drifted != w.role.Drifted
	if roleChanged || w.since.IsZero() {
		w.since = now
	}
	w.role = s
	delay := majorityDelay
	if !s.Majority {
		delay = minorityDelay
	}
	return s.Reports && now.Sub(w.since) >= delay+s.wait() && now.Sub(w.began) >= startGrace
}

// scope returns the node that a job's checks apply to, or "" if they apply to the whole cluster. It also returns
// whether this node may report the results. mu is held.
func (w *Watcher) scope(j *watchedJob, now time.Time, reports bool) (node string, mayReport bool) {
	if j.shared {
		return "", reports && !w.role.Drifted
	}
	return w.cfg.Node(), now.Sub(w.began) >= startGrace
}
