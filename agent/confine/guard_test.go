package confine

import (
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/gossip"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// The replica IDs of the histories of web1, web2 and db.
const (
	web1ReplicaID = "0000000000000011"
	web2ReplicaID = "0000000000000012"
	dbReplicaID   = "00000000000000db"
)

// voter is the guard of the node a, with what it depends on. web1 and web2 share the job sitemap, and never get backup.
type voter struct {
	*Guard
	members  []Member
	jobs     []*jobspec.Job
	holdings map[string][]string
	history  *history.DB
	synced   bool
}

func newVoter(t *testing.T) *voter {
	web := []string{"web"}
	v := &voter{
		members: []Member{
			{Name: "a", Voter: true},
			{Name: "db"},
			{Name: "web1", Tags: web, Confined: true},
			{Name: "web2", Tags: web, Confined: true},
			{Name: "mail", Confined: true},
		},
		jobs: []*jobspec.Job{
			{Name: "sitemap", ClusterPolicy: election.Leader, Nodes: web},
			{Name: "rotate", ClusterPolicy: election.EveryNode},
			{Name: "backup", ClusterPolicy: election.Leader, Nodes: election.Selector{"db", "mail"}},
		},
		history: history.NewMemory(),
		synced:  true,
	}
	v.history.Replica.Merge(history.Batch{ReplicaID: dbReplicaID, Node: "db", Upto: 1})
	v.Guard = New(Config{
		Members:      func() []Member { return v.members },
		Jobs:         func() []*jobspec.Job { return v.jobs },
		Holdings:     func() map[string][]string { return v.holdings },
		View:         func() *election.View { return election.NewView(election.State{NodeName: "a"}) },
		Distribution: func() election.Distribution { return election.SingleLeader },
		Synced:       func() bool { return v.synced },
		History:      v.history,
		Logger:       hclog.NewNullLogger(),
	})
	t.Cleanup(v.Stop)
	v.Refresh()
	return v
}

// change edits what the guard depends on.
func (v *voter) change(edit func()) {
	v.mu.Lock()
	edit()
	v.mu.Unlock()
	v.Refresh()
}

func TestScope(t *testing.T) {
	v := newVoter(t)
	web1 := v.Scope("web1")
	pool := lists.Map(web1.Pool.Workers, func(d election.IndirectWorker) string { return d.Name })
	if !slices.Equal(web1.Keys, []string{"sitemap"}) || !slices.Equal(pool, []string{"db", "web1", "web2"}) {
		t.Errorf("web1 has %+v", web1)
	}
	if mail := v.Scope("mail"); len(mail.Keys) > 0 || mail.Pool != nil {
		t.Errorf("the name of mail has selected a job: %+v", mail)
	}
	assert.False(t, v.Trusts("web1"), "a confined worker should not be trusted")
	assert.False(t, v.Trusts(""), "an unknown node should not be trusted")
	assert.True(t, v.Trusts("db"), "an ordinary worker should be trusted")
}

func TestRightsEndAfterTheLastRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := newVoter(t)
		v.change(func() {
			v.jobs = v.jobs[1:]
			v.holdings = map[string][]string{"web1": {"sitemap"}}
		})
		<-time.After(time.Hour)
		if len(v.Scope("web1").Keys) != 1 || len(v.Scope("web2").Keys) != 0 {
			t.Fatal("only the worker with the run must keep the state")
		}

		v.change(func() { v.holdings = nil })
		if len(v.Scope("web1").Keys) != 1 {
			t.Fatal("web1 cannot repeat its last write")
		}
		<-time.After(rightsLinger + refreshEvery)
		if keys := v.Scope("web1").Keys; len(keys) != 0 {
			t.Fatalf("web1 still has %v", keys)
		}
	})
}

func TestNewStepShutsTheWorkerOutAtOnce(t *testing.T) {
	v := newVoter(t)
	v.change(func() {
		v.holdings = map[string][]string{"web1": {"sitemap"}}
		v.jobs[2].After = []string{"sitemap"}
		jobspec.Link(v.jobs)
	})
	if keys := v.Scope("web1").Keys; len(keys) > 0 {
		t.Errorf("web1 can start backup through %v", keys)
	}
}

func TestJoiningAgainRefillsNoBudget(t *testing.T) {
	v := newVoter(t)
	testutil.Must(t, v.sender("web1").charge(recordBurst))
	v.change(func() { v.members[2].Name = "web3" })
	if v.sender("web3").charge(recordBurst) == nil {
		t.Error("the new name has a full budget")
	}
}

func TestReportSaysNothingOfOthers(t *testing.T) {
	got, err := newVoter(t).Report("web1", election.Report{
		NodeName: "web1", InstanceID: "1", Size: 9,
		Members: []election.Member{
			{NodeName: "db", InstanceID: "1", Tags: []string{"db"}, Holder: 0x11},
			{NodeName: "a", InstanceID: "2", Agreed: true, Stopping: true, Impaired: true, Tags: []string{"x"}, Holder: 7},
			{NodeName: "web2", InstanceID: "3", Holder: 0xdb},
		},
		MutualAgreeing: []string{"a", "db"}, QuorateVouched: []string{"web1"}, RanRebootJobs: []string{"backup", "sitemap"},
	})
	testutil.Must(t, err)
	want := election.Report{
		NodeName: "web1", InstanceID: "1", MutualAgreeing: []string{"a"}, RanRebootJobs: []string{"sitemap"},
		Members: []election.Member{
			{NodeName: "web1", InstanceID: "1", Agreed: true, Tags: []string{"web"}, Holder: 0x11},
			{NodeName: "a", InstanceID: "2", Agreed: true},
		},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
}

func TestReplicaIDBelongsToOneNode(t *testing.T) {
	v := newVoter(t)
	own, _ := v.history.ReplicaID()
	for _, replicaID := range []string{own, dbReplicaID} {
		assert.ErrorIs(t, v.sender("web1").claimReplicaID(replicaID), gossip.ErrImpostor, "claim of the foreign replica ID %s", replicaID)
	}
	if err := v.sender("web1").claimReplicaID(strings.ToUpper(dbReplicaID)); !errors.Is(err, ErrRefused) {
		t.Errorf("another spelling of the same journal: %v", err)
	}
	v.synced = false
	if err := v.sender("web1").claimReplicaID(web1ReplicaID); !errors.Is(err, errUninformed) {
		t.Errorf("before the voter knows the replica IDs of the others: %v", err)
	}
}

// Gossip prepares the briefings once for each pointer.
func TestWorkersWithTheSameJobsShareTheirPool(t *testing.T) {
	v := newVoter(t)
	pool := v.Scope("web1").Pool
	assert.Same(t, pool, v.Scope("web2").Pool, "pool of the other worker")
	v.Refresh()
	assert.Same(t, pool, v.Scope("web1").Pool, "pool after a review without changes")
}

// Otherwise the other workers would consider the run lost.
func TestPoolHasAWorkerThatStillRunsTheJob(t *testing.T) {
	v := newVoter(t)
	v.change(func() { v.holdings = map[string][]string{"mail": {"sitemap"}} })
	names := lists.Map(v.Scope("web1").Pool.Workers, func(d election.IndirectWorker) string { return d.Name })
	assert.Equal(t, []string{"db", "web1", "web2", "mail"}, names, "pool of web1")
}

func TestContestHasTheCandidatesAndTheHolders(t *testing.T) {
	v := newVoter(t)
	before := v.Scope("web1").Contest
	assert.Equal(t, &gossip.Contest{Rankings: []election.Ranking{
		{Job: "sitemap", Workers: []string{"web1", "web2"}, Count: 3},
	}}, before, "contest")
	v.Refresh()
	assert.Same(t, before, v.Scope("web1").Contest, "contest after a review without changes")

	v.change(func() {
		v.holdings = map[string][]string{"gone": {"sitemap"}, "gone-db": {"backup"}, "db": {"backup"}}
		v.history.Replica.Merge(history.Batch{ReplicaID: web2ReplicaID, Node: "web2", Upto: 1, Entries: []history.Entry{
			{Number: 1, Run: &history.Run{ID: "alone", Job: "sitemap", Node: "web2", StartedAt: time.Now()}},
		}})
	})
	assert.Equal(t, []string{"web2"}, v.Scope("web1").Contest.Holders, "holders")
	assert.Equal(t, []string{"gone"}, v.Scope("web1").RemovedHolders, "removed holders")
}
