package inspect

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/lists"
)

func TestMergeRecords(t *testing.T) {
	noon := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	at := func(minute int) api.Instant { return api.At(noon.Add(time.Duration(minute) * time.Minute)) }
	run := func(minute, attempt int, outcome string) api.Run {
		return api.Run{Firing: at(minute), FinishedAt: at(minute + attempt), Attempt: attempt, Outcome: outcome, Node: "b"}
	}
	started := func(minute, attempt int) api.Run {
		return api.Run{StartedAt: at(minute), Attempt: attempt, Outcome: "failure", Node: "b"}
	}
	decided := func(first, last int, outcome, code, node string) api.Decision {
		return api.Decision{First: at(first), Firing: at(last), Count: last - first + 1, Outcome: outcome, Code: code, Node: node}
	}
	left := decided(1, 3, "skipped", "not-owner", "a")
	left.Owner = "b"
	const nextYear = 365 * 24 * 60

	for name, c := range map[string]struct {
		why     api.Why
		perHost bool
		want    []string
	}{
		"attempts share a firing": {
			why:  api.Why{Runs: []api.Run{run(1, 1, "failure"), run(2, 1, "failure"), run(1, 2, "success")}},
			want: []string{"12:01 x1 success on b, 2 runs", "12:02 x1 failure on b, 1 runs"},
		},
		"a retry is running": {
			why:  api.Why{Runs: []api.Run{run(1, 1, "failure")}, Running: []api.RunningRun{{Firing: at(1), Attempt: 2, Node: "c"}}},
			want: []string{"12:01 x1 running on c, 1 runs"},
		},
		"starts without a firing": {
			why:  api.Why{Runs: []api.Run{started(1, 1), started(2, 2), started(3, 1)}},
			want: []string{"12:01 x1 failure on b, 2 runs", "12:03 x1 failure on b, 1 runs"},
		},
		"a missed firing was repaired": {
			why:  api.Why{Runs: []api.Run{run(1, 1, "success")}, Missed: []api.Missed{{Firing: at(1), At: at(1)}}},
			want: []string{"12:01 x1 success on b, 1 runs"},
		},
		"a run replaces the decision of a follower": {
			why:  api.Why{Runs: []api.Run{run(3, 1, "failure")}, Decisions: []api.Decision{left}},
			want: []string{"12:03 x1 failure on b, 1 runs"},
		},
		"the newest record has not arrived": {
			why:  api.Why{Runs: []api.Run{run(1, 1, "failure")}, Decisions: []api.Decision{left}},
			want: []string{"12:01 x1 failure on b, 1 runs", "12:03 x1 no-record on b, 0 runs"},
		},
		"the owner has skipped the firings": {
			why:  api.Why{Decisions: []api.Decision{decided(1, 3, "skipped", "running", "b"), left}},
			want: []string{"12:03 x3 skipped on b, 0 runs"},
		},
		"the firings were missed": {
			why:  api.Why{Missed: []api.Missed{{First: at(1), Firing: at(3), Count: 3, Node: "b"}}, Decisions: []api.Decision{left}},
			want: []string{"12:03 x3 missed on b, 0 runs"},
		},
		"the record of a run has been evicted": {
			why:  api.Why{Runs: []api.Run{run(5, 1, "success")}, Decisions: []api.Decision{decided(1, 2, "run", "leader", "a")}},
			want: []string{"12:05 x1 success on b, 1 runs"},
		},
		"the firing was decided before it was due": {
			why:  api.Why{Decisions: []api.Decision{decided(1, 1, "retired", "removed", "a"), decided(1, 1, "skipped", "already-claimed", "a")}},
			want: []string{"12:01 x1 retired on a, 0 runs"},
		},
		"the job does not select this node": {
			why:  api.Why{Decisions: []api.Decision{decided(1, 2, "skipped", "excluded", "a")}},
			want: []string{},
		},
		"a different node ran a job that is paused here": {
			why:  api.Why{Runs: []api.Run{run(1, 1, "failure")}, Decisions: []api.Decision{decided(1, 1, "skipped", "paused", "a")}},
			want: []string{"12:01 x1 failure on b, 1 runs"},
		},
		"each host has its own result": {
			why:     api.Why{Runs: []api.Run{run(1, 1, "failure")}, Decisions: []api.Decision{decided(1, 1, "skipped", "paused", "a")}},
			perHost: true,
			want:    []string{"12:01 x1 failure on b, 1 runs", "12:01 x1 skipped on a, 0 runs"},
		},
		"a run under a fast clock is not the latest": {
			why:  api.Why{Runs: []api.Run{run(nextYear, 1, "success"), run(1, 1, "failure")}},
			want: []string{"12:00 x1 success on b, 1 runs", "12:01 x1 failure on b, 1 runs"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			c.why.Node = "a"
			got := lists.Map(mergeRecords(&c.why, c.perHost, noon.Add(time.Hour)), func(r api.FiringResult) string {
				return fmt.Sprintf("%s x%d %s on %s, %d runs", r.At.UTC().Format("15:04"), r.Count, r.Result, r.Node, len(r.Runs))
			})
			assert.Equal(t, c.want, append([]string{}, got...))
		})
	}
}
