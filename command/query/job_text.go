package query

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/command/view"
	"github.com/yacron2/yacron2/internal/lists"
)

const blockedText = "skipped until a manual run succeeds"

// stateText describes a job's current state or its next firing.
func stateText(j *api.Job, now time.Time) string {
	if j.Health.Condition(api.ConditionNodePause) != nil {
		return activityText(j, now) + ", paused only on " + view.PausedNodes(j)
	}
	return activityText(j, now)
}

func activityText(j *api.Job, now time.Time) string {
	pause, polling := pauseOf(j), j.Health.Condition(api.ConditionWaiting)
	switch retry := pendingRetry(j.Retry, j.LastRun, now); {
	case j.Waiting != "" && len(j.PIDs)+len(j.RunningOn) == 0:
		return "waiting for a slot of " + strings.Join(j.Uses, ", ")
	case j.Running:
		return runningText(j)
	case !j.Enabled:
		return "disabled"
	case j.Health.Condition(api.ConditionStopped) != nil:
		return "will not run"
	case j.HostAway:
		return "host is away"
	case polling != nil && pause == nil:
		return "waiting until " + render.Instant(polling.Until)
	case len(j.Awaiting) > 0:
		return "waiting for approval in " + render.Count(len(j.Awaiting), "round")
	case j.Owed != nil && len(j.After) > 0:
		return "waiting in " + render.Count(int(j.Owed.Count), "round") + render.If(pause != nil, ", paused")
	case j.Owed != nil:
		return "owes " + render.Count(int(j.Owed.Count), "firing") + render.If(pause != nil, ", paused")
	case pause != nil:
		return "paused" + render.If(pause.Everywhere, " on all nodes") + render.If(pause.Node != "", " on "+view.PausedNodes(j)) + render.Prefixed(" until ", render.Instant(pause.Until))
	case retry != nil && j.Polls:
		return "waiting for the next poll"
	case retry != nil && retry.At.After(now):
		return "retry " + view.DueText(retry.At.Sub(now).Seconds())
	case retry != nil:
		return "waiting to retry"
	case j.Blocked:
		return blockedText
	case len(j.After) > 0:
		return "waiting for the next round"
	case j.ScheduledIn != nil:
		return view.DueText(*j.ScheduledIn)
	case j.Schedule == "manual":
		return "only on request"
	case strings.HasPrefix(strings.ToLower(strings.TrimSpace(j.Schedule)), "@reboot"):
		return "once, at start"
	}
	return "never due"
}

// pendingRetry returns the retry that the agent reports, or else the retry that the newest run announces. The
// fallback is needed because the agent reports only the oldest retry, and omits other nodes' retries of an EveryNode
// job. Both shown and newest may be nil.
func pendingRetry(shown *api.PendingRetry, newest *api.Run, now time.Time) *api.PendingRetry {
	if shown == nil && newest != nil && newest.RetryAt.After(now) {
		return &api.PendingRetry{Attempt: newest.Attempt + 1, Firing: newest.Firing, At: newest.RetryAt}
	}
	return shown
}

// retryLabel is the label of retryText.
func retryLabel(polls bool) string { return cmp.Or(render.If(polls, "Next poll"), "Retry") }

// retryText describes a pending retry and what it is waiting for; "" for nil.
func retryText(r *api.PendingRetry) string {
	if r == nil {
		return ""
	}
	return fmt.Sprintf("attempt %d, due at %s", r.Attempt, render.Instant(r.At)) + view.WaitsText(r.Waits)
}

// runningText lists the nodes on which a job is running. It adds the process IDs unless there are several nodes.
func runningText(j *api.Job) string {
	var nodes []string
	for _, r := range j.RunningOn {
		if !r.Unreachable && !slices.Contains(nodes, r.Node) {
			nodes = append(nodes, r.Node)
		}
	}
	pids := render.If(len(nodes) < 2, strings.Join(lists.Map(j.PIDs, strconv.Itoa), ", "))
	return "running" + render.Prefixed(" on ", strings.Join(nodes, ", ")) + render.Prefixed(", pid ", pids)
}

// runningRow returns the node and start time of an active run.
func runningRow(r api.RunningRun, zone view.JobZone) [2]string {
	text := fmt.Sprintf("on %s since %s, trigger %s", r.Node, zone.Instant(r.StartedAt), triggerText(r.Trigger, r.Attempt))
	return [2]string{"Runs now", text + render.If(r.Unreachable, unreachableText)}
}

const unreachableText = "; the node can't be reached, so the run may have ended"

// ownerText returns the owner of a job, none if it lacks one, and "" if it needs none.
func ownerText(j *api.Job, none string) string {
	if j.ClusterOwner == nil {
		return ""
	}
	return cmp.Or(string(*j.ClusterOwner), none)
}

// nextStart returns the time of a job's next scheduled start, which the agent sends as a duration. It returns the zero time
// if there is none, or if a pause will skip it.
func nextStart(j *api.Job, now time.Time) api.Instant {
	seconds := cmp.Or(j.ScheduledIn, j.NextIn)
	if seconds == nil {
		return api.Instant{}
	}
	next := now.Add(time.Duration(*seconds * float64(time.Second))).Round(time.Second)
	if pause := pauseOf(j); pause != nil && (pause.Until.IsZero() || pause.Until.After(next)) {
		return api.Instant{}
	}
	return api.At(next)
}

// zoneText names the zone of a job's schedule.
func zoneText(j *api.Job) string { return cmp.Or(string(j.Timezone), "local") }

// runText says in short how a run ended, and on which node.
func runText(r *api.Run, now time.Time) string {
	if r == nil {
		return ""
	}
	return view.ExitText(r.Outcome, r.ExitCode) + " " + render.Ago(r.FinishedAt.Time, now) + render.Prefixed(" on ", r.Node)
}

// reasonText is CauseText with the notes of the run, except a first one that only repeats the cause.
func reasonText(r *api.Run) string {
	notes := r.Notes
	if len(notes) > 0 && (notes[0] == r.Cause || strings.HasPrefix(r.Cause, "timed out after ")) {
		notes = notes[1:]
	}
	deadline := render.Prefixed("polling until ", render.Instant(r.PollUntil))
	return render.Join("; ", view.CauseText(r), deadline, strings.Join(notes, "; "))
}

// explainedReasonText is reasonText with the line of output that explains a failure.
func explainedReasonText(r *api.Run) string { return view.WithErrorLine(reasonText(r), r.ErrorLine) }

// triggerText returns the name of a trigger, followed by the attempt number if that number is greater than 1.
func triggerText(trigger string, attempt int) string {
	return trigger + render.If(attempt > 1, " "+strconv.Itoa(attempt))
}

// runTriggerText is triggerText for a run that has ended.
func runTriggerText(r *api.Run) string {
	return triggerText(pollTrigger(r.Trigger, view.IsPoll(r)), r.Attempt)
}

// statsText sums up the runs that the agent keeps.
func statsText(s *api.Stats) string {
	if s.Total == 0 {
		return "no finished runs yet"
	}
	text := fmt.Sprintf("%s kept, %d success, %d failure, %d cancelled", render.Count(s.Total, "run"), s.Success, s.Failure, s.Cancelled)
	text += render.If(s.Lost > 0, fmt.Sprintf(", %d lost", s.Lost))
	text += render.If(s.Missed > 0, fmt.Sprintf(", %d missed while no agent was running", s.Missed))
	if s.SuccessRate != nil {
		text += fmt.Sprintf(", success rate %.0f%%", 100**s.SuccessRate)
	}
	return text + render.If(s.AvgDuration != nil, ", "+render.Seconds(s.AvgDuration)+" on average")
}

// policyText names the clusterPolicy of a job. The API has EveryNode for crontab entries.
func policyText(j *api.Job) string {
	return cmp.Or(render.If(j.Crontab, "crontab"), j.ClusterPolicy)
}

// delayText describes the splay of a job on a node, which may be "".
func delayText(seconds float64, node string) string {
	return render.If(seconds > 0, "starts "+render.Seconds(&seconds)+" after each firing on "+cmp.Or(node, "this node"))
}
