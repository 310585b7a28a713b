package alarm

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// newHostWorld returns a world whose job runs on every node.
func newHostWorld(t *testing.T, nodes int, sla jobspec.SLA) *world {
	w := newWorld(t, 1, nodes)
	w.job.ClusterPolicy = election.EveryNode
	w.job.SLA = sla
	for _, m := range w.nodes {
		m.start()
	}
	return w
}

func (m *member) record(outcome history.Outcome) {
	id := fmt.Sprint(m.name(), m.now.Unix())
	_ = m.db.AddRun(history.Run{ID: id, Job: m.job.Name, Node: m.name(), Outcome: outcome, StartedAt: m.now, FinishedAt: m.now})
}

// expectOnHosts lets time pass, in which each running node has runs with an outcome, and compares the messages.
func (w *world) expectOnHosts(d time.Duration, outcome history.Outcome, want ...string) {
	w.t.Helper()
	w.sent = nil
	for range d / time.Second {
		w.step()
		for _, m := range w.nodes {
			if m.up && w.now.Truncate(period).Equal(w.now) {
				m.record(outcome)
			}
		}
	}
	got := lists.Map(w.sent, func(m sentMessage) string { return fmt.Sprintf("%s: node=%s over=%t", m.node, m.Node, m.Resolved) })
	if !slices.Equal(got, want) {
		w.t.Fatalf("sent %q, want %q", got, want)
	}
}

func TestAnotherNodeReportsForAHostThatIsDown(t *testing.T) {
	for check, sla := range map[string]jobspec.SLA{health.SuccessLimit: {MaxTimeSinceSuccess: period + time.Minute}, health.LateLimit: {LateAfter: time.Minute}} {
		begin := func(t *testing.T) *world {
			w := newHostWorld(t, 3, sla)
			w.expectOnHosts(period+2*time.Minute, history.Success)
			w.nodes[2].kill()
			return w
		}
		t.Run(check+", it returns", func(t *testing.T) {
			w := begin(t)
			w.expectOnHosts(period, history.Success, "a: node=c over=false")
			w.nodes[2].start()
			w.expectOnHosts(time.Minute, history.Success)
			w.expectOnHosts(period, history.Success, "c: node=c over=true")
		})
		t.Run(check+", it is removed", func(t *testing.T) {
			w := begin(t)
			w.expectOnHosts(period, history.Success, "a: node=c over=false")
			for _, m := range w.nodes {
				m.unlisted = "c"
			}
			w.expectOnHosts(period, history.Success, "a: node=c over=true")
		})
		t.Run(check+", the job is paused", func(t *testing.T) {
			w := begin(t)
			w.nodes[0].db.Pauses.SetEverywhere(history.Pause{Job: w.job.Name, Since: w.now}, false)
			w.expectOnHosts(period, history.Success)
		})
		t.Run(check+", its runs are displaced", func(t *testing.T) {
			w := newHostWorld(t, 3, sla)
			w.expectOnHosts(period+2*time.Minute, history.Success)
			for range 2 * history.DefaultLimits().RunsPerJob {
				w.nodes[1].record(history.Success)
				w.step()
			}
			w.nodes[2].kill()
			w.expectOnHosts(5*time.Minute, history.Success)
			w.expectOnHosts(period, history.Success, "a: node=c over=false")
		})
	}
}

func TestAlarmPersistsAcrossNewHostNames(t *testing.T) {
	for check, sla := range map[string]jobspec.SLA{health.SuccessLimit: {MaxTimeSinceSuccess: 2 * period}, health.FailuresLimit: {MaxConsecutiveFailures: 1}} {
		t.Run(check, func(t *testing.T) {
			w := newHostWorld(t, 1, sla)
			rename := func(name string) {
				m := w.nodes[0]
				m.nodeName = name
				m.start()
				m.watcher.cfg.Role = func() Role { return RoleOf(false, nil, neverAway) }
				m.watcher.Apply(Settings{Jobs: []*jobspec.Job{w.job}})
			}
			rename("one")
			w.expectOnHosts(period+time.Minute, history.Failure)
			rename("two")
			w.expectOnHosts(period, history.Failure, "two: node= over=false")
			if last, _ := w.nodes[0].db.LastRun(w.job.Name); w.sent[0].Run != last.ID {
				t.Errorf("the report leads to run %q, not to %q", w.sent[0].Run, last.ID)
			}
			rename("one")
			w.expectOnHosts(period, history.Failure)
			rename("three")
			w.expectOnHosts(period, history.Success, "three: node= over=true")
		})
	}
}

func TestLimitPersistsAcrossARollout(t *testing.T) {
	w := newHostWorld(t, 1, jobspec.SLA{MaxTimeSinceSuccess: 2 * period})
	m := w.nodes[0]
	m.lease = &election.Lease{Fresh: true, Leading: true, Own: true}
	replace := func(name string) {
		essentials := m.db.Replica.Essentials([]string{w.job.Name}, history.MaxText)
		m.db = history.NewMemoryWith(history.DefaultLimits(), func() time.Time { return w.now })
		m.db.Replica.MergeEssentials(essentials)
		m.nodeName = name
		m.start()
	}
	w.expectOnHosts(period+time.Minute, history.Failure)
	replace("two")
	w.expectOnHosts(period, history.Failure, "two: node=two over=false")
	replace("three")
	w.expectOnHosts(time.Second, history.Success)
	m.record(history.Success)
	w.expectOnHosts(time.Minute, history.Success, "three: node=two over=true")
}
