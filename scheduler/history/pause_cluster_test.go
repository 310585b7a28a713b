package history

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

func minute(n int) time.Time { return epoch.Add(time.Duration(n) * time.Minute) }

// decide pauses a job, or all for "*", from one minute to another; it resumes if they are equal.
func decide(t testing.TB, h *DB, job string, since, until int) {
	t.Helper()
	if _, err := h.Pauses.SetEverywhere(Pause{Job: job, Pattern: job == "*", Since: minute(since), Until: minute(until)}, since == until); err != nil {
		t.Fatal(err)
	}
}

func TestNewerPauseOutranksDecisionsThatItsNodeMissed(t *testing.T) {
	now := func() time.Time { return minute(4) }
	away, others := NewMemoryWith(DefaultLimits(), now), NewMemoryWith(DefaultLimits(), now)
	decide(t, others, "everywhere", 1, 60)
	decide(t, others, "everywhere", 2, 2)
	decide(t, others, "here", 2, 2)
	decide(t, away, "everywhere", 3, 60)
	must(t, away.Pauses.Set(Pause{Job: "here", Since: minute(3)}))
	away.Pauses.Merge(others.Pauses.Cluster())
	others.Pauses.Merge(away.Pauses.Cluster())
	for _, c := range []struct {
		db  *DB
		job string
	}{{away, "everywhere"}, {others, "everywhere"}, {away, "here"}} {
		p, ok := c.db.Pause(c.job)
		require.True(t, ok, "job %q should be paused", c.job)
		assert.WithinDuration(t, minute(3), p.Since, 0, "start of the pause of job %q", c.job)
	}

	decide(t, others, "everywhere", 0, 0) // by a clock that is behind
	away.Pauses.Merge(others.Pauses.Cluster())
	if p, ok := away.Pause("everywhere"); ok {
		t.Errorf("a resume that knew the pause left %+v", p)
	}
}

func TestPausedPeriods(t *testing.T) {
	h := NewMemory()
	decide(t, h, "j", 0, 3)     // expires
	decide(t, h, "j", 5, 60)    // is replaced
	decide(t, h, "j", 6, 8)     // by a shorter one
	decide(t, h, "*", 10, 60)   // is resumed
	decide(t, h, "j", 12, 12)   // earlier for one job
	decide(t, h, "*", 14, 14)   // than for the others
	decide(t, h, "j", 16, 1000) // is in force
	data, err := json.Marshal(h.Pauses.Cluster())
	must(t, err)
	var sent []ClusterPause
	must(t, json.Unmarshal(data, &sent))
	late := NewMemory()
	late.Pauses.Merge(sent)
	for job, want := range map[string]string{"j": "xxx..xxx..xx....xx", "other": "..........xxxx...."} {
		got := ""
		for n := range len(want) {
			at := minute(n).Add(time.Second)
			got += map[bool]string{true: "x", false: "."}[slices.ContainsFunc(late.Pauses.Periods(job), func(s Span) bool {
				return !at.Before(s.First) && !at.After(s.Last)
			})]
		}
		if got != want {
			t.Errorf("%s is paused in the minutes\n%s, want\n%s", job, got, want)
		}
	}
}

func TestPausesConvergeInAnyOrder(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		nodes := []*DB{NewMemory(), NewMemory(), NewMemory()}
		node := rapid.SampledFrom(nodes)
		for i := range rapid.IntRange(1, 3*earlierKept).Draw(r, "steps") {
			since := i + rapid.IntRange(0, 3).Draw(r, "skew")
			decide(t, node.Draw(r, "decides"), "j", since, since+rapid.IntRange(0, 2).Draw(r, "length"))
			node.Draw(r, "to").Pauses.Merge(node.Draw(r, "from").Pauses.Cluster())
		}
		for i := range 2 * len(nodes) {
			nodes[(i+1)%3].Pauses.Merge(nodes[i%3].Pauses.Cluster())
		}
		for _, n := range nodes {
			if got, want := n.Pauses.Cluster(), nodes[0].Pauses.Cluster(); fmt.Sprint(got) != fmt.Sprint(want) || len(got[0].Earlier) > earlierKept {
				r.Fatalf("one node has %v, another %v", got, want)
			}
		}
	})
}
