package confine

import (
	"math"
	"reflect"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/core/register"
	"github.com/yacron2/yacron2/store"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// noClient is the client of an acceptor that proposes nothing.
type noClient struct{ register.Client }

func (noClient) Observe(string, []byte) {}

func TestStoreRequests(t *testing.T) {
	const now = core.Time(1_800_000_000_000)
	stateWith := func(job string) []byte {
		return core.State{Rounds: core.Rounds{{Firing: now, Work: []core.Work{{Job: core.JobID(job), Attempt: 1}}}}}.Encode("sitemap")
	}
	ballot := register.Ballot{Epoch: now, Round: 1, Process: 1}
	read := register.Ballot{Process: 1, Write: 1}
	applied := store.SettingKey(store.ApplySetting)
	disk := register.Disk{Cells: []register.Cell{{Copy: register.Copy{Key: "sitemap", Ballot: ballot, Value: stateWith("former-step")}}}}
	acceptor := register.New(register.Config{Name: "a", Nodes: []string{"a"}}, disk, noClient{})
	v := newVoter(t)

	for name, c := range map[string]struct {
		register.Request
		allowed bool
	}{
		"prepare of its job":           {register.Request{Key: "sitemap", Ballot: ballot}, true},
		"write of its job":             {register.Request{Key: "sitemap", Ballot: ballot, Value: stateWith("sitemap")}, true},
		"write that keeps an old step": {register.Request{Key: "sitemap", Ballot: ballot, Value: stateWith("former-step")}, true},
		"read of the applied version":  {register.Request{Key: applied, Ballot: read}, true},
		"write that adds another job":  {register.Request{Key: "sitemap", Ballot: ballot, Value: stateWith("backup")}, false},
		"write of no state":            {register.Request{Key: "sitemap", Ballot: ballot, Value: []byte("garbage")}, false},
		"write of a large state":       {register.Request{Key: "sitemap", Ballot: ballot, Value: core.State{Receipts: make([]core.Receipt, core.MaxPlausibleSize)}.Encode("sitemap")}, false},
		"epoch from the future":        {register.Request{Key: "sitemap", Ballot: register.Ballot{Epoch: now + 60_000, Round: 1}}, false},
		"highest round":                {register.Request{Key: "sitemap", Ballot: register.Ballot{Round: math.MaxUint64}}, false},
		"read of another job":          {register.Request{Key: "backup", Ballot: read}, false},
		"prepare of another job":       {register.Request{Key: "backup", Ballot: ballot}, false},
		"prepare of an EveryNode job":  {register.Request{Key: "rotate", Ballot: ballot}, false},
		"prepare of the limits":        {register.Request{Key: core.SlotsKey, Ballot: ballot}, false},
		"prepare of the drains":        {register.Request{Key: store.SettingKey(store.DrainedSetting), Ballot: ballot}, false},
		"prepare disguised as a read":  {register.Request{Key: applied, Ballot: register.Ballot{Epoch: now}}, false},
		"write disguised as a read":    {register.Request{Key: applied, Ballot: read, Value: []byte{}}, false},
		"read of the member list":      {register.Request{Key: store.SettingKey(store.RosterSetting), Ballot: read}, false},
		"read of the store's members":  {register.Request{Key: register.MembersKey, Ballot: read}, false},
	} {
		t.Run(name, func(t *testing.T) {
			got := v.StoreMessage("web1", register.Message{Requests: []register.Request{c.Request}}, acceptor, now)
			if allowed := len(got.Requests) == 1; allowed != c.allowed {
				t.Errorf("allowed: %v", allowed)
			}
		})
	}

	t.Run("other parts", func(t *testing.T) {
		got := v.StoreMessage("web1", register.Message{
			From: "db", To: "db", Members: register.Members{Version: 9, Nodes: []string{"web1"}}, Replies: []register.Reply{{OK: true}},
			Beat: &register.Beat{Process: 1, Upto: 9, Configured: []string{"web1"}, Copies: []register.Copy{{Key: "backup"}}},
		}, acceptor, now)
		if want := (register.Message{Beat: &register.Beat{Process: 1}}); !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v with %+v", got, got.Beat)
		}
	})
}

func TestPreparesCountByTheStoredState(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		web1 := newVoter(t).sender("web1")
		prepare, stored := register.Request{Key: "sitemap"}, make([]byte, stateBurst)
		testutil.Must(t, web1.chargeRequest(prepare, stored))
		if web1.chargeRequest(prepare, stored) == nil {
			t.Error("small requests can keep the disk busy")
		}
	})
}

func TestWorkerCannotKeepADeadNodeAlive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		web1 := newVoter(t).sender("web1")
		var write register.Request
		var err error
		for attempt := range foreignGrantBurst + 1 {
			work := core.Work{Job: "sitemap", Attempt: attempt + 1, Phase: core.Granted, Holder: 0xdb}
			write = register.Request{Key: "sitemap", Value: core.State{Rounds: core.Rounds{{Firing: 1000, Work: []core.Work{work}}}}.Encode("sitemap")}
			err = web1.chargeRequest(write, nil)
		}
		if err == nil || !strings.Contains(err.Error(), "unknown runs on other nodes") {
			t.Errorf("a grant that the voter lacks: %v", err)
		}
		testutil.Must(t, web1.chargeRequest(write, write.Value))
	})
}

func TestWorkerCannotReopenTheRunOfADeadNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := newVoter(t)
		web1 := v.sender("web1")
		stateWith := func(phase core.Phase, result core.Result) []byte {
			work := core.Work{Job: "sitemap", Attempt: 1, Phase: phase, Result: result, Holder: 0xdb}
			return core.State{Rounds: core.Rounds{{Firing: 1000, Work: []core.Work{work}}}}.Encode("sitemap")
		}
		granted := stateWith(core.Granted, 0)
		ended := stateWith(core.Ended, core.Lost)

		var err error
		for range foreignGrantBurst + 1 {
			testutil.Must(t, web1.chargeRequest(register.Request{Key: "sitemap", Value: ended}, granted))
			err = web1.chargeRequest(register.Request{Key: "sitemap", Value: granted}, ended)
		}
		if err == nil {
			t.Error("a run can be in progress again and again")
		}
		if troubles := v.Troubles(); len(troubles) != 1 || !strings.Contains(troubles[0], "unknown runs on other nodes") {
			t.Errorf("status shows %q", troubles)
		}
	})
}
