package query

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/command/view"
	"github.com/yacron2/yacron2/internal/lists"
)

func printJobs(e base.Env, jobs []api.Job, now time.Time, isAlone bool) {
	if len(jobs) == 0 {
		e.Printf("This agent has no jobs.\n")
		return
	}
	zones := make(view.ZoneCache)
	rows := lists.Map(worstHostsFirst(jobs), func(j api.Job) []string {
		zone := zones.Of(&j)
		if isAlone {
			j = withoutNodes(j)
		}
		took := render.Seconds(cmp.Or(j.LastRun, new(api.Run)).Duration)
		next := zone.Instant(nextStart(&j, now))
		return []string{j.Name, j.Host, zone.Convert(listedState(&j, now)), j.Schedule, lastResultText(&j, now), took, next, policyText(&j), ownerText(&j, "-")}
	})
	e.Printf("%s\n\n", jobCountsText(jobs))
	e.Table([]string{"JOB", "HOST", "STATE", "SCHEDULE", "LAST RUN", "TOOK", "NEXT RUN", "POLICY", "OWNER"}, rows, "HOST", "POLICY", "OWNER")
}

// jobCountsText counts the jobs, and those in each notable state.
func jobCountsText(jobs []api.Job) string {
	text := render.Count(len(jobs), "job")
	add := func(state string, isInState func(*api.Job) bool) {
		n := 0
		for i := range jobs {
			if isInState(&jobs[i]) {
				n++
			}
		}
		text += render.If(n > 0, fmt.Sprintf(", %d %s", n, state))
	}
	for _, kind := range problemKinds {
		add(kind, func(j *api.Job) bool { return j.Health.Condition(kind) != nil })
	}
	add("running", func(j *api.Job) bool { return j.Running })
	add("disabled", func(j *api.Job) bool { return !j.Enabled })
	return text
}

// worstHostsFirst groups the jobs that several hosts have under one name, and sorts each group by its problems.
func worstHostsFirst(jobs []api.Job) []api.Job {
	rank := func(j *api.Job) int {
		i := slices.IndexFunc(problemKinds, func(kind string) bool { return j.Health.Condition(kind) != nil })
		if i < 0 {
			return len(problemKinds)
		}
		return i
	}
	groups := lists.Group(jobs, func(j api.Job) string { return j.Name })
	for _, same := range groups {
		slices.SortStableFunc(same, func(a, b api.Job) int { return cmp.Compare(rank(&a), rank(&b)) })
	}
	return slices.Concat(groups...)
}

// withoutNodes returns a job whose runs do not name their node.
func withoutNodes(j api.Job) api.Job {
	if j.LastRun != nil {
		j.LastRun = new(*j.LastRun)
		j.LastRun.Node = ""
	}
	j.FailingOn = nil
	j.RunningOn = lists.Map(j.RunningOn, func(r api.RunningRun) api.RunningRun {
		r.Node = ""
		return r
	})
	return j
}

// listedState names the problems of a job and what it is doing. It omits when the job is due, which has its own column.
func listedState(j *api.Job, now time.Time) string {
	state := stateText(j, now)
	if j.ScheduledIn != nil && state == view.DueText(*j.ScheduledIn) {
		state = ""
	}
	isJudged := j.Health != nil
	return cmp.Or(render.Join(", ", problemsText(j.Health), state), render.If(isJudged, "ok"), "scheduled")
}

// lastResultText describes the last run. If each node runs the job, failures come first.
func lastResultText(j *api.Job, now time.Time) string {
	if j.LastRun == nil {
		return ""
	}
	others := slices.DeleteFunc(slices.Clone(j.FailingOn), func(node string) bool { return node == j.LastRun.Node })
	nodes := render.Names(others, render.FewHosts)
	if j.LastRun.Outcome == api.OutcomeFailure {
		return runText(j.LastRun, now) + render.Prefixed(", also on ", nodes)
	}
	return render.Join("; ", render.Prefixed("failure on ", nodes), runText(j.LastRun, now))
}
