package election

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// rebooted returns a voter under the job set of the tests.
func rebooted() *OneShots {
	v := new(OneShots)
	v.SetJobSet("v1:same")
	return v
}

// voterView is that of a node in a cluster of the given size.
func voterView(size int) *View {
	return NewView(State{NodeName: "a", InstanceID: "ia", ElectLeader: true, ConfiguredSize: size})
}

// ask asks for the vote on one job, under the voter's job set.
func ask(o *OneShots, instance, job string) Answer {
	return o.Vote(voterView(3), 2, instance, Ballot{JobSetID: o.ids[0], Size: 3, Jobs: []string{job}})[0]
}

func TestOneShotGrantIsARecord(t *testing.T) {
	v := rebooted()
	first := ask(v, "i-1", "warm")
	require.True(t, first.Granted, "the first request should be granted: %+v", first)
	assert.Equal(t, []string{"warm"}, v.RanJobs(), "jobs that ran")
	assert.Equal(t, "i-1", v.RanHolders()["warm"], "holder of the grant")
	for instance, want := range map[string]bool{"i-0": true, "i-1": false, "i-2": true} {
		assert.Equal(t, want, v.RanElsewhere("warm", instance), "whether the job ran on an instance other than %s", instance)
	}
	assert.False(t, v.RanElsewhere("cold", "i-2"), "a job without a grant should not count as run")
	if a := ask(v, "i-2", "warm"); a.Refusal != RefusedTaken || a.Holder != "i-1" {
		t.Errorf("another instance: %+v", a)
	}
	if a := ask(v, "i-1", "warm"); !a.Granted {
		t.Errorf("the same instance: %+v", a)
	}
}

func TestOneShotRecordsOfPeers(t *testing.T) {
	for _, c := range []struct {
		what  string
		learn func(*OneShots)
		want  Refusal // for i-1
	}{
		{"nothing told", func(*OneShots) {}, ""},
		{"told without a holder", func(v *OneShots) { v.LearnRan("v1:same", []string{"warm"}, nil) }, RefusedAlreadyRan},
		{"told for the claimant", func(v *OneShots) { v.LearnRan("v1:same", []string{"warm"}, map[string]string{"warm": "i-1"}) }, ""},
		{"told for another", func(v *OneShots) { v.LearnRan("v1:same", []string{"warm"}, map[string]string{"warm": "i-2"}) }, RefusedTaken},
		{"told for two", func(v *OneShots) {
			v.LearnRan("v1:same", []string{"warm"}, map[string]string{"warm": "i-1"})
			v.LearnRan("v1:same", []string{"warm"}, map[string]string{"warm": "i-2"})
		}, RefusedAlreadyRan},
		{"told under another job set", func(v *OneShots) { v.LearnRan("v1:other", []string{"warm"}, nil) }, ""},
		{"another job told", func(v *OneShots) { v.LearnRan("v1:same", []string{"cold", ""}, nil) }, ""},
	} {
		v := rebooted()
		c.learn(v)
		if a := ask(v, "i-1", "warm"); a.Refusal != c.want {
			t.Errorf("%s: %+v, want %q", c.what, a, c.want)
		}
	}
}

func TestOneShotOwnVoteOutlastsWhatPeersTell(t *testing.T) {
	v := rebooted()
	ask(v, "i-1", "warm")
	v.LearnRan("v1:same", []string{"warm"}, nil)
	v.LearnRan("v1:same", []string{"warm"}, map[string]string{"warm": "i-2"})
	if a := ask(v, "i-1", "warm"); !a.Granted {
		t.Errorf("the holder of the vote: %+v", a)
	}
	if a := ask(v, "i-2", "warm"); a.Refusal != RefusedTaken {
		t.Errorf("another: %+v", a)
	}
}

func TestOneShotRecordsBelongToAJobSet(t *testing.T) {
	v := rebooted()
	ask(v, "i-1", "warm")
	v.SetJobSet("v1:next")
	if v.RanElsewhere("warm", "i-0") {
		t.Error("a new job set begins with old records")
	}
	if a := ask(v, "i-2", "warm"); !a.Granted {
		t.Errorf("under the new job set: %+v", a)
	}
	v.SetJobSet("v1:same") // taken back
	if a := ask(v, "i-2", "warm"); a.Refusal != RefusedTaken || a.Holder != "i-1" {
		t.Errorf("under the old job set again: %+v", a)
	}
}

func TestOneShotMemoryIsBounded(t *testing.T) {
	v := rebooted()
	for i := range 2 * maxRanRecords {
		v.LearnRan("v1:same", []string{fmt.Sprint("job-", i)}, nil)
	}
	if n := len(v.RanJobs()); n != maxRanRecords {
		t.Errorf("%d records, want %d", n, maxRanRecords)
	}
	if a := ask(v, "i-1", "warm"); !a.Granted || !v.RanElsewhere("warm", "i-0") {
		t.Errorf("own votes must find room: %+v", a)
	}
	for i := range 2 * maxRanRecords {
		v.current()[fmt.Sprint("job-", i)] = oneShot{}
	}
	if a := ask(v, "i-1", "one more"); a.Refusal != RefusedTooMany {
		t.Errorf("votes have no limit: %+v", a)
	}
	for i := range 100 {
		v.SetJobSet(fmt.Sprint("v1:", i))
	}
	if n := len(v.sets); n != maxJobSets || len(v.ids) != n {
		t.Errorf("%d job sets kept, want %d", n, maxJobSets)
	}
	v.SetJobSet("v1:99")
	if !slices.Equal(slices.Sorted(maps.Keys(v.sets)), slices.Sorted(slices.Values(v.ids))) {
		t.Error("ids and sets differ")
	}
}

func TestOneShotRefusals(t *testing.T) {
	for _, c := range []struct {
		view            *View
		exchanged, size int
		jobSet          string
		want            Refusal
	}{
		{voterView(1), 0, 1, "v1:same", ""},
		{voterView(2), 0, 2, "v1:same", RefusedNotSynced},
		{voterView(3), 1, 3, "v1:same", ""},
		{voterView(5), 1, 5, "v1:same", RefusedNotSynced},
		{voterView(5), 2, 5, "v1:same", ""},
		{voterView(5), 4, 3, "v1:same", RefusedConflict},
		{voterView(3), 2, 3, "v1:other", RefusedJobSet},
		{NewView(State{ConfiguredSize: 3}), 2, 3, "v1:same", RefusedConflict}, // no election
	} {
		v := rebooted()
		a := v.Vote(c.view, c.exchanged, "i-1", Ballot{JobSetID: c.jobSet, Size: c.size, Probe: true, Jobs: []string{"warm"}})[0]
		assert.Equal(t, c.want, a.Refusal, "refusal for %+v", c)
		assert.Equal(t, c.want == "", a.Granted, "whether the vote is granted for %+v", c)
		assert.Empty(t, v.RanJobs(), "jobs recorded by the probe for %+v", c)
	}
}

func TestTally(t *testing.T) {
	yes, taken := Answer{Granted: true}, Answer{Refusal: RefusedTaken, Holder: "b"}
	for _, c := range []struct {
		size    int
		answers []Answer // of peers
		due     bool
		want    Verdict
	}{
		{1, nil, true, Verdict{Code: CodeUnanswered}},
		{3, []Answer{yes}, true, Verdict{Code: CodeUnanswered}},
		{3, []Answer{yes, yes}, true, Verdict{Outcome: Granted}},
		{4, []Answer{yes, {Refusal: RefusedJobSet}}, false, Verdict{Code: "job-set"}},
		{3, []Answer{{}, {Granted: true, Refusal: "moon-phase"}}, false, Verdict{Code: CodeUnanswered}},
		{3, []Answer{taken, {Refusal: RefusedJobSet}}, false, Verdict{Code: "taken"}},
		{3, []Answer{taken, {Refusal: RefusedAlreadyRan}}, false, Verdict{Outcome: Denied, Code: "already-ran", Holder: "B"}},
	} {
		tally := Tally{Size: c.size}
		for _, a := range c.answers {
			tally.Add(a, false)
		}
		got := tally.Verdict(strings.ToUpper)
		c.want.Reason = got.Reason
		votes := fmt.Sprintf("%+v of %d", c.answers, c.size)
		assert.Equal(t, c.want, got, "%s: verdict", votes)
		assert.Equal(t, got.Outcome == Granted, got.Reason == "", "%s: all verdicts except grants should have a reason", votes)
		assert.Equal(t, c.due, tally.OwnVoteDue(), "%s: whether the node's own vote is due", votes)
		tally.Add(yes, true)
		if tally.OwnVoteDue() {
			t.Error("the own vote is due twice")
		}
	}
}
