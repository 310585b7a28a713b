package gossip

import (
	"slices"
	"testing"
	"time"

	"github.com/yacron2/yacron2/election"
)

// After a time without an election a voter refuses what may have run in that time, and still
// knows which @reboot jobs ran.
func TestVoterRestart(t *testing.T) {
	v, err := NewVoter(nil)
	if err != nil {
		t.Fatal(err)
	}
	v.setJobSet("set")
	v.learnRan("set", []string{"boot"}, nil)
	now := time.Now()
	v.Restart(nil, now.Add(-time.Minute))
	context := election.VoterContext{Size: 3, JobSetID: "set", Bound: true, LeaderJob: func(string) bool { return true }}
	for _, test := range []struct {
		at   time.Time
		want election.Refusal
	}{
		{now.Add(-30 * time.Second), election.RefusedFenced},
		{now.Add(-10 * time.Millisecond), election.RefusedFenced}, // the two clocks are read one after the other
		{now.Add(time.Second), ""},
	} {
		answers, _, err := v.vote(context, election.ClaimRequest{
			InstanceID: "other", Size: 3, JobSetID: "set", Firings: []election.Firing{{Job: "job", At: test.at}}})
		if err != nil || answers[0].Refusal != test.want {
			t.Errorf("%v from now: refusal %q, error %v; want %q", test.at.Sub(now), answers[0].Refusal, err, test.want)
		}
	}
	if ran := v.advertised().jobs; !slices.Equal(ran, []string{"boot"}) {
		t.Errorf("@reboot jobs that ran: %v", ran)
	}
}
