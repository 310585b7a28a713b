package notifier

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/report"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// paging is a job that reports to a simulated PagerDuty, and the nodes that run it.
type paging struct {
	t     *testing.T
	job   *jobspec.Job
	nodes []*Sender
	now   time.Time

	mu     sync.Mutex
	events []string
	status int
}

func newPaging(t *testing.T, policy election.Policy) *paging {
	p := &paging{t: t, now: time.Now().Add(-time.Hour), status: http.StatusAccepted}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var event map[string]any
		if err := json.NewDecoder(r.Body).Decode(&event); err != nil {
			t.Error(err)
		}
		p.mu.Lock()
		defer p.mu.Unlock()
		if w.WriteHeader(p.status); p.status == http.StatusAccepted {
			p.events = append(p.events, strings.Replace(fmt.Sprint(event["event_action"], " ", event["dedup_key"]), "yacron2 ", "", 1))
		}
	}))
	t.Cleanup(server.Close)
	hooks := &report.Hooks{PagerDuty: &report.PagerDuty{IntegrationKey: report.Secret{Value: "key"}, URL: server.URL}}
	p.job = &jobspec.Job{Name: "j", ClusterPolicy: policy, OnPermanentFailure: hooks, OnSuccess: hooks, OnMiss: hooks}
	return p
}

// node starts a node with a history: a new one, or that of an earlier node.
func (p *paging) node(name string, db *history.DB) *Sender {
	cfg := &config.Config{Cluster: &config.Cluster{ElectLeader: true}}
	s := &Sender{Reporter: report.New(report.Config{}), History: db, Durable: true,
		Config: func() *config.Config { return cfg }, Node: func() string { return name }}
	p.t.Cleanup(func() { _ = s.Reporter.Stop(context.Background()) })
	p.nodes = append(p.nodes, s)
	return s
}

func (p *paging) answer(status int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.status = status
}

// share replicates the records.
func (p *paging) share() {
	for _, from := range p.nodes {
		for _, to := range p.nodes {
			if replicaID, _ := from.History.ReplicaID(); to.History != from.History {
				to.History.Replica.Merge(from.History.Replica.Batch(replicaID, to.History.Replica.Marks()[replicaID], 1<<20))
			}
		}
	}
}

// record stores a run without reporting it.
func (p *paging) record(on *Sender, outcome history.Outcome) scheduler.Event {
	p.now = p.now.Add(time.Second)
	run := history.Run{ID: fmt.Sprint(p.now.Unix()), Job: "j", Node: on.Node(), Outcome: outcome, StartedAt: p.now, FinishedAt: p.now}
	if err := on.History.AddRun(run); err != nil {
		p.t.Fatal(err)
	}
	p.share()
	return scheduler.Event{Kind: scheduler.RunFinished, Job: p.job, RunID: run.ID, Run: &run}
}

// report reports an event, and compares what PagerDuty accepts.
func (p *paging) report(on *Sender, e scheduler.Event, want ...string) {
	p.t.Helper()
	on.Observe(e)
	testutil.Await(p.t, "the queue is empty", func() bool { return on.Reporter.Pending() == 0 })
	p.share()
	p.mu.Lock()
	defer p.mu.Unlock()
	if !slices.Equal(p.events, want) {
		p.t.Fatalf("PagerDuty got %q, want %q", p.events, want)
	}
	p.events = nil
}

func (p *paging) fails(on *Sender, want ...string) {
	p.t.Helper()
	p.report(on, p.record(on, history.Failure), want...)
}

func (p *paging) succeeds(on *Sender, want ...string) {
	p.t.Helper()
	p.report(on, p.record(on, history.Success), want...)
}

func TestAlertPerNode(t *testing.T) {
	p := newPaging(t, election.EveryNode)
	a, b := p.node("a", history.NewMemory()), p.node("b", history.NewMemory())
	p.fails(b, "trigger j: node b")
	p.succeeds(a, "resolve j: node a") // its history may have been lost
	p.succeeds(a)
	a, b = p.node("a", a.History), p.node("b", b.History)
	p.succeeds(a)
	p.succeeds(b, "resolve j: node b")
	p.succeeds(b)

	p.report(a, scheduler.Event{Kind: scheduler.FiringMissed, Job: p.job, Missed: &history.Missed{Node: "a", At: p.now.Add(1)}}, "trigger j: node a")
	p.succeeds(a, "resolve j: node a")

	lost := p.record(b, history.Lost)
	p.report(a, lost, "trigger j: node b")
	p.succeeds(p.node("renamed", b.History), "resolve j: node renamed", "resolve j: node b")
}

func TestAlertOfLeaderJob(t *testing.T) {
	p := newPaging(t, election.Leader)
	a, b := p.node("a", history.NewMemory()), p.node("b", history.NewMemory())
	p.fails(a, "trigger j")
	p.succeeds(b, "resolve j")
	p.succeeds(b)

	p.record(a, history.Failure) // by version 0.2.0
	p.succeeds(b, "resolve j")
	p.succeeds(b)

	late := p.record(a, history.Failure)
	p.succeeds(b, "resolve j")
	p.report(a, late, "trigger j", "resolve j")

	late = p.record(a, history.Success)
	p.fails(b, "trigger j")
	p.report(a, late)
	p.succeeds(b, "resolve j")

	late = p.record(a, history.Success)
	p.record(b, history.Failure) // by version 0.2.0
	p.report(a, late)
}

// A resolve that was not delivered is repeated at the next success. One that is resent after a restart does
// not close the alert of a later failure.
func TestResolveIsRepeated(t *testing.T) {
	p := newPaging(t, election.Leader)
	a := p.node("a", history.NewMemory())
	p.fails(a, "trigger j")
	p.answer(http.StatusBadRequest)
	old := p.record(a, history.Success)
	p.report(a, old)
	p.answer(http.StatusAccepted)
	p.succeeds(a, "resolve j")
	p.fails(a, "trigger j")
	p.report(p.node("a", a.History), old)
}

// A clock that is set back neither resolves the alert of a new failure nor keeps it open.
func TestAlertAfterClockChange(t *testing.T) {
	p := newPaging(t, election.Leader)
	a, now := p.node("a", history.NewMemory()), p.now
	p.now = now.Add(2 * time.Hour)
	p.succeeds(a, "resolve j")
	p.now = now
	p.fails(a, "trigger j")
	p.succeeds(a, "resolve j")
}
