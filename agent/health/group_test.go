package health

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler/history"
)

// failuresWith returns the verdict on a job that has failed on the hosts h0, h1 and so on, each with one error line.
func failuresWith(lines ...string) Verdict {
	v := Verdict{subject: subject{Job: &api.Job{Name: "x"}, Policy: &Policy{PerHost: true}, Placement: new(Placement), Results: new(Results)}}
	lineOf := make(map[string]string)
	for i, line := range lines {
		host := fmt.Sprint("h", i)
		lineOf[host] = line
		v.conditions = append(v.conditions, v.subject.failure(Failure{ID: host, Node: host, Outcome: api.OutcomeFailure, Cause: "exited with code 1"}))
	}
	v.GroupByError(func(_, _, runID string) (first, last []string) { return nil, []string{lineOf[runID]} })
	return v
}

func TestHostsWithADifferentErrorHaveTheirOwnCondition(t *testing.T) {
	conditions := failuresWith("h0: 3 MB left", "bad password", "h2: 17 kB left").merged()
	assert.Equal(t, []string{"on h0: exited with code 1; also on h2", "on h1: exited with code 1"},
		lists.Map(conditions, func(c api.Condition) string { return c.Detail }), "details")
	assert.Equal(t, "bad password", conditions[1].ErrorLine, "error line")
}

func TestLastConditionHasTheRemainingErrors(t *testing.T) {
	conditions := failuresWith("one", "two", "three", "four", "five", "six", "seven").merged()
	require.Len(t, conditions, shownErrors, "conditions")
	assert.Equal(t, "on h4: exited with code 1; also on h5, h6", conditions[4].Detail, "detail")
	assert.Empty(t, conditions[4].Group, "group")
}

func TestSilenceCoversOnlyTheConditionOfItsHost(t *testing.T) {
	silences := Silences{Active: []api.Silence{{Node: "h1"}}}
	conditions := silences.HealthOf(failuresWith("disk full", "bad password")).Conditions
	assert.Equal(t, []bool{false, true}, lists.Map(conditions, func(c api.Condition) bool { return c.Silenced }))
}

func TestOnlyMissingWorkersShareAGroup(t *testing.T) {
	var list List
	for _, name := range []string{"web", "db", "v1", "v2"} {
		list.Add(MissingHost(&Host{Name: name}, nil, Membership{Missing: []string{"v1", "v2"}}))
	}
	groups := lists.Group(list.Problems, func(p Problem) string { return p.Group })
	assert.Equal(t, [][]string{{"web", "db"}, {"v1"}, {"v2"}}, lists.Map(groups, hostsOf), "hosts by group")
	assert.Empty(t, list.Problems[2].FoldKey(), "fold key of a voter")
}

func TestStackTracesWithDifferentFirstLinesAreDifferentErrors(t *testing.T) {
	v := failuresWith("", "")
	exceptions := map[string]string{"h0": "java.net.ConnectException", "h1": "java.lang.OutOfMemoryError"}
	v.GroupByError(func(_, _, runID string) (first, last []string) {
		return []string{exceptions[runID], "…"}, []string{"at java.lang.Thread.run"}
	})
	problems := lists.Map(v.conditions, func(f condition) Problem { return v.subject.problemOf(&f) })
	assert.Contains(t, Fold("key", problems, nil, 0).Cause, "[1 host] on h1: exited with code 1: java.lang.OutOfMemoryError")
}

func TestPlaceOfAFailureDoesNotChangeItsGroup(t *testing.T) {
	v := failuresWith("", "")
	stopped := history.Run{ExitCode: new(1), Failure: history.RuleFailure{Rule: history.FailsNonzeroReturn, Stopped: true, Line: 2}}
	v.conditions[1].cause = stopped.Cause()
	v.GroupByError(func(_, _, _ string) (first, last []string) { return nil, []string{"connection refused"} })
	assert.Equal(t, v.conditions[0].Group, v.conditions[1].Group, "group")
}
