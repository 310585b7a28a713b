package inspect

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/agent/apirecord"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/jobset"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

func apiJob(j scheduler.JobStatus, now time.Time, elect bool, view *election.View, runs Runs) api.Job {
	runs = runs.Of(j)
	runs.History = withPredecessors(runs.History, &j)
	on := runs.RunningOn(j.Job.Name)
	j.Running = j.Running || slices.ContainsFunc(on, func(r api.RunningRun) bool { return !r.Unreachable })
	command := j.Job.Command.Masked()
	out := api.Job{
		Name:          j.Job.Name,
		Enabled:       j.Job.Enabled,
		Schedule:      j.Job.ScheduleText,
		Description:   j.Job.Description,
		Labels:        j.Job.Labels,
		Command:       cmp.Or(command.Line, strings.Join(command.Argv, " ")),
		Argv:          command.Argv,
		If:            j.Job.Condition.Masked().Line,
		Finally:       j.Job.Cleanup.Masked().Line,
		AlertAfter:    j.Job.AlertAfter.Seconds(),
		CaptureStdout: j.Job.CaptureStdout,
		CaptureStderr: j.Job.CaptureStderr,
		KeepStdout:    j.Job.KeepStdout,
		UTC:           j.Job.UTC,
		Delay:         j.Delay.Seconds(),
		Overdue:       j.Late,
		Timezone:      api.NullString(j.Job.Timezone),
		Nodes:         j.Job.Nodes,
		Waiting:       j.Waiting,
		WaitsFor:      j.WaitsFor,
		Blocked:       j.Blocked,
		DAG:           j.Job.DAG,
		After:         j.Job.After,
		Running:       j.Running,
		PIDs:          append([]int{}, j.PIDs...),
		ScheduledIn:   ScheduledIn(&j, now),
		NextIn:        NextIn(&j, now),
		History:       []api.HistoryEntry{},
		Paused:        APIPause(j.Pause),
		RunningOn:     on,
		Owed:          APIOwed(j.Owed),
		Retry:         APIRetry(j.Retry),
		Polls:         j.Job.Poll != nil,
		Awaiting:      APIAwaiting(j.Awaiting),

		ConcurrencyPolicy: string(j.Job.ConcurrencyPolicy),
		WithheldVariables: j.Job.WithheldVariables,
	}
	out.Host, out.Remote = runs.HostOf(j), j.Host != ""
	out.Crontab = out.Host != "" && j.Job.Crontab != nil
	out.FormerNames = FormerNames(j)
	out.OtherPauses = otherPauses(&j, runs)
	out.Uses = lists.Map(j.Job.Uses, func(l history.Limit) string { return l.Name })
	out.Parameters = lists.Map(j.Job.Parameters, APIParameter)
	if recent := runs.Recent(j.Job.Name, shownHistory); len(recent) > 0 {
		out.LastRun = new(apirecord.Run(*recent[len(recent)-1]))
		if runs.brief {
			recent = nil
		}
		out.History = lists.Map(recent, func(r *history.Run) api.HistoryEntry {
			return api.HistoryEntry{Outcome: string(r.Outcome), Duration: apirecord.Duration(r)}
		})
	}
	if elect {
		out.ClusterPolicy = j.Job.PolicyName()
		out.ClusterOwner = clusterOwner(j.Job, view)
	}
	return out
}

// FormerNames returns the names of a job before it was renamed, without those that a different job has had too. A crontab
// entry has none, because its name is only a position in a file.
func FormerNames(job scheduler.JobStatus) []string {
	if job.Job.Crontab != nil {
		return nil
	}
	isShared := func(name string) bool { _, shared := job.SharedNames[name]; return shared }
	return slices.DeleteFunc(slices.Clone(job.FormerNames), isShared)
}

// otherPauses returns the cluster-wide pauses that apply to a job in addition to JobStatus.Pause.
func otherPauses(j *scheduler.JobStatus, runs Runs) (others []api.Pause) {
	if j.Pause == nil {
		return nil
	}
	for _, p := range runs.PausesEverywhere(j.Job.Name, j.Job.Labels) {
		if p != *j.Pause {
			others = append(others, *APIPause(&p))
		}
	}
	return others
}

// ScheduledIn returns the seconds to the next firing. There is none while the job runs, is
// disabled, or never fires again.
func ScheduledIn(j *scheduler.JobStatus, now time.Time) *float64 {
	if j.Running {
		return nil
	}
	return secondsToNextStart(j, now)
}

// NextIn is the counterpart of ScheduledIn for a job that is running.
func NextIn(j *scheduler.JobStatus, now time.Time) *float64 {
	if !j.Running {
		return nil
	}
	return secondsToNextStart(j, now)
}

func secondsToNextStart(j *scheduler.JobStatus, now time.Time) *float64 {
	if !j.Job.Enabled || j.NextAt.IsZero() {
		return nil
	}
	return new(max(j.NextAt.Add(j.Delay).Sub(now), 0).Seconds())
}

// clusterOwner returns the node that owns a job under spread or among certain nodes, nil otherwise.
func clusterOwner(j *jobspec.Job, view *election.View) *api.NullString {
	if view == nil || j.ClusterPolicy == election.EveryNode {
		return nil
	}
	spreads := view.Distribution() == election.Spread || j.Spreads(view.Lease() != nil)
	if !spreads && len(j.Nodes) == 0 {
		return nil
	}
	return new(api.NullString(j.Decide(true, view).Owner))
}

// APIParameter converts a parameter, without a secret default.
func APIParameter(p jobspec.Parameter) api.Parameter {
	if p.Secret() {
		p.Default = "***"
	}
	return api.Parameter{
		Name: p.Name, Default: p.Default, Description: p.Description, Pattern: p.Expression(), Values: p.Values, From: p.From, Required: p.NeedsValue(),
	}
}

// APIOwed converts the backlog of a job, which may be nil.
func APIOwed(o *scheduler.OwedStatus) *api.Owed {
	if o == nil {
		return nil
	}
	return &api.Owed{Count: o.Count, First: api.At(o.First), Last: api.At(o.Last), Waits: o.Waits}
}

// APIRetry converts a pending retry, which may be nil.
func APIRetry(r *scheduler.RetryStatus) *api.PendingRetry {
	if r == nil {
		return nil
	}
	return &api.PendingRetry{Attempt: r.Attempt, Firing: api.At(r.Firing), At: api.At(r.At), Waits: r.Deferred}
}

// APIPause converts a pause, which may be nil.
func APIPause(p *history.Pause) *api.Pause {
	if p == nil {
		return nil
	}
	out := &api.Pause{Since: api.At(p.Since), Until: api.At(p.Until), Note: api.NullString(p.Note), By: api.NullString(p.By), Everywhere: p.Everywhere}
	if p.Pattern {
		target := jobset.TargetOf(p.Job)
		out.Match, out.Labels = target.Pattern, api.LabelsOf(target.Labels)
	}
	return out
}

// APIAwaiting returns the instants of the rounds that wait for an approval.
func APIAwaiting(rounds []scheduler.Awaited) []api.Instant {
	return lists.Map(rounds, func(a scheduler.Awaited) api.Instant { return api.At(a.At) })
}
