package alarm

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/wallclock"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/report"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

// epoch is when simulated time begins.
var epoch = time.Date(2031, 3, 1, 12, 0, 0, 0, time.UTC)

const (
	period    = 10 * time.Minute // of the job
	lateAfter = time.Minute
	round     = 30 * time.Second // of gossip
)

// newJob returns a job that is due every ten minutes.
func newJob(tb testing.TB, sla jobspec.SLA) *jobspec.Job {
	tb.Helper()
	s, err := schedule.Parse("*/10 * * * *", schedule.DayMatchAnd)
	if err != nil {
		tb.Fatal(err)
	}
	return &jobspec.Job{Name: "backup", Enabled: true, Schedule: s, ScheduleText: "*/10 * * * *", Timezone: "UTC", Location: time.UTC, SLA: sla}
}

// world is a cluster in simulated time. The nodes are real Watchers with real stores and views;
// simulated are the network, the runs of one job, and the receivers of messages.
type world struct {
	t      *testing.T
	random *rand.Rand
	now    time.Time
	job    *jobspec.Job
	nodes  []*member
	sent   []sentMessage
	// excused counts by ID how often the sender of a message died, or was cut off, near its delivery.
	excused  map[string]int
	missing  map[time.Time]bool // firings that did not start
	beats    []time.Time
	changed  time.Time // the state of a node
	awaiting []scheduler.Awaited
	cluster  bool // the nodes watch the cluster instead of the job
}

// sentMessage is what a receiver got.
type sentMessage struct {
	report.Alarm
	node, reason string
	at           time.Time
}

func (m *sentMessage) id() string { return fmt.Sprint(m.Problem, " ", m.Resolved) }

// member is a node.
type member struct {
	*world
	index    int
	process  string
	db       *history.DB
	watcher  *Watcher
	up       bool
	side     int // nodes on different sides of a partition do not reach each other
	pending  []delivery
	rows     map[int]election.Peer // by node
	view     *election.View
	report   election.Report         // of view
	current  Role                    // of view
	problems []health.ClusterProblem // besides those of the view
	outage   error                   // of the store
	was      nodeState
	settings
}

// nodeState is all of a node that affects views.
type nodeState struct {
	process string
	up      bool
	side    int
	settings
}

// settings are what can differ between nodes. The zero value is that of a healthy gossip cluster.
type settings struct {
	nodeName, jobSet string
	unlisted         string // the hosts that are not among its peers
	cut              string // the hosts that it has no connection to
	distribution     election.Distribution
	noElection       bool
	lease            *election.Lease
	slow             bool // one of its receivers takes no messages
}

// delivery is a message on its way.
type delivery struct {
	message sentMessage
	done    func()
}

func newWorld(t *testing.T, seed uint64, nodes int) *world {
	w := &world{t: t, random: rand.New(rand.NewPCG(seed, 1)), now: epoch, job: newJob(t, jobspec.SLA{LateAfter: lateAfter}), excused: map[string]int{}, missing: map[time.Time]bool{}}
	for i := range nodes {
		m := &member{world: w, index: i, db: history.NewMemoryWith(history.DefaultLimits(), func() time.Time { return w.now })}
		w.nodes = append(w.nodes, m)
		m.start()
	}
	return w
}

func (m *member) host() string { return string(rune('a' + m.index)) }
func (m *member) name() string { return cmp.Or(m.nodeName, m.host()) }

func (m *member) lists(o *member) bool { return m != o && !strings.Contains(m.unlisted, o.host()) }

// start starts a process with the records of the previous one. If no other node is up, it cannot learn
// what was reported meanwhile.
func (m *member) start() {
	if !slices.ContainsFunc(m.nodes, func(o *member) bool { return o.up }) {
		for _, s := range m.sent {
			m.excused[s.id()]++
		}
	}
	m.up, m.process, m.rows = true, fmt.Sprint(m.host(), m.now.Unix()), map[int]election.Peer{}
	clock := wallclock.New(func() (wall, monotonic time.Time) { return m.now, m.now })
	m.watcher = New(Config{Process: m.process, Clock: clock, Node: m.name, History: m.db, Role: m.role, Report: m.notify, Beat: m.heartbeat, ClusterHealth: m.clusterHealth,
		Reaches: func(node string) bool {
			return slices.ContainsFunc(m.nodes, func(o *member) bool { return o.name() == node && (o == m || m.reaches(o)) })
		},
		Awaiting: func(string) []scheduler.Awaited { return m.awaiting }})
	m.watcher.began = m.now
	m.look()
	if m.cluster {
		m.watcher.Apply(Settings{Cluster: true})
		return
	}
	m.watcher.Apply(Settings{Jobs: []*jobspec.Job{m.job}, Elect: true, Beats: true})
}

// kill ends the process. What it was sending may have arrived.
func (m *member) kill() {
	m.up = false
	for _, d := range m.pending {
		m.excused[d.message.id()]++
		if m.random.IntN(2) == 0 {
			d.message.at = m.now
			m.sent = append(m.sent, d.message)
		}
	}
	m.pending = nil
	m.excuse()
}

// excuse allows for messages to be sent again of which the others may not know yet.
func (m *member) excuse() {
	for _, s := range m.sent {
		if m.now.Sub(s.at) < 15*time.Second { // three of four exchanges a second succeed
			m.excused[s.id()]++
		}
	}
}

// look computes the node's view from its settings and what it knows of its peers.
func (m *member) look() {
	state := election.State{NodeName: m.name(), InstanceID: m.process, JobSetID: "v1:" + m.jobSet, ElectLeader: !m.noElection,
		Distribution: m.distribution, Rounds: int(m.now.Sub(m.watcher.began) / round), Lease: m.lease}
	for _, o := range m.nodes {
		if m.lists(o) && m.lease == nil {
			row := m.rows[o.index]
			row.Host, row.Status = o.host(), cmp.Or(row.Status, election.StatusUnknown)
			state.Peers = append(state.Peers, row)
		}
	}
	m.view = election.NewView(state)
	m.report, m.current = m.view.Report(nil), RoleOf(true, m.view, neverAway)
}

// scheduled reports whether the node has a round of gossip now.
func (m *member) scheduled() bool { return (m.now.Unix()+7*int64(m.index))%int64(round.Seconds()) == 0 }

// exchange updates what the node knows of a peer.
func (m *member) exchange(o *member) {
	seen := election.Observation{Scheduled: m.scheduled(), Report: o.report}
	if !m.reaches(o) {
		if m.random.IntN(2) == 0 { // within seconds it is noticed
			return
		}
		seen.Failure = &election.Failure{}
	}
	m.rows[o.index] = election.Observe(m.rows[o.index], election.Self{NodeName: m.name(), InstanceID: m.process, JobSetID: m.view.JobSetID(), DriftAfter: 3}, seen)
}

func (m *member) role() Role { return m.current }

func (m *member) clusterHealth() health.ClusterHealth {
	f := health.ClusterHealthOf(m.name(), m.view, m.outage, neverAway)
	f.Problems = append(f.Problems, m.problems...)
	return f
}

func (m *member) heartbeat() { m.beats = append(m.beats, m.now) }

func (m *member) notify(_ *jobspec.Job, late report.Alarm, reason string, done func()) {
	m.pending = append(m.pending, delivery{sentMessage{late, m.name(), reason, time.Time{}}, done})
}

// reaches reports whether two nodes are connected.
func (m *member) reaches(o *member) bool {
	return m != o && m.up && o.up && m.side == o.side && !strings.Contains(m.cut, o.host()) && !strings.Contains(o.cut, m.host())
}

// step lets a second pass.
func (w *world) step() {
	w.now = w.now.Add(time.Second)
	for _, m := range w.nodes {
		if now := (nodeState{m.process, m.up, m.side, m.settings}); now != m.was {
			m.was, w.changed = now, w.now
		}
	}
	for _, m := range w.nodes {
		if m.scheduled() || w.now.Sub(w.changed) < 15*time.Second { // otherwise the view stays the same
			for _, o := range w.nodes {
				m.exchange(o)
			}
			m.look()
		}
		marks := m.db.Replica.Marks()
		for _, o := range w.nodes {
			if !m.reaches(o) || !m.lists(o) || !o.lists(m) {
				continue
			}
			for replicaID, upto := range o.db.Replica.Marks() {
				if marks[replicaID] < upto && m.random.IntN(4) > 0 {
					m.db.Replica.Merge(o.db.Replica.Batch(replicaID, m.db.Replica.Marks()[replicaID], 1<<20))
				}
			}
		}
	}
	for _, m := range w.nodes {
		if !m.up {
			continue
		}
		if m.random.IntN(2) == 0 && !m.slow { // messages take some seconds
			for _, d := range m.pending {
				d.message.at = w.now
				w.sent = append(w.sent, d.message)
				d.done()
			}
			m.pending = nil
		}
		if w.now.Unix()%2 == int64(m.index%2) {
			m.watcher.evaluate(w.now)
		}
	}
}

// run records a run of the firing that is due now, if there is a node that has a majority.
func (w *world) run() (started bool) {
	for _, i := range w.random.Perm(len(w.nodes)) {
		if m := w.nodes[i]; m.up && m.role().Majority {
			id := fmt.Sprint("run ", w.now.Unix())
			_ = m.db.AddRun(history.Run{ID: id, Job: w.job.Name, Firing: w.now, Node: m.name(), Outcome: history.Success, StartedAt: w.now, FinishedAt: w.now})
			return true
		}
	}
	return false
}

// pass lets time pass. A firing runs unless broken says that it does not.
func (w *world) pass(d time.Duration, broken func() bool, fault func()) {
	for range int(d / time.Second) {
		w.step()
		if w.now.Truncate(period).Equal(w.now) {
			w.missing[w.now] = broken() || !w.run()
		}
		fault()
	}
}

func never() bool { return false }
func calm()       {}

func neverAway(string, election.Status) bool { return false }
