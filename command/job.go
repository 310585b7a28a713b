package command

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
)

// confirm prints that an action on the job in the arguments is done, unless it returned an error.
func (m *Meta) confirm(done string, err error) error {
	if err == nil {
		m.printf("%s %s at %s.\n", done, plain(m.args[0]), m.client.Address())
	}
	return err
}

func jobNames(jobs []api.Job) []string {
	names := make([]string, len(jobs))
	for i, j := range jobs {
		names[i] = j.Name
	}
	return names
}

// stateText describes a job's current state or its next firing.
func stateText(j *api.Job) string {
	switch {
	case j.Waiting != "" && len(j.PIDs)+len(j.RunningOn) == 0:
		return "waiting for a slot of " + strings.Join(j.Uses, ", ")
	case j.Running:
		return runningText(j)
	case j.Owed != nil && j.Enabled && len(j.After) > 0:
		return fmt.Sprintf("waiting in %s", count(int(j.Owed.Count), "round"))
	case j.Owed != nil && j.Enabled:
		return fmt.Sprintf("owes %s", count(int(j.Owed.Count), "firing"))
	case !j.Enabled:
		return "disabled"
	case j.Paused != nil:
		text := "paused"
		if j.Paused.Everywhere {
			text += " on all nodes"
		}
		return text + prefixed(" until ", instantText(j.Paused.Until))
	case len(j.After) > 0:
		return "waiting for the next round"
	case j.ScheduledIn != nil:
		return dueText(*j.ScheduledIn)
	case strings.HasPrefix(strings.ToLower(strings.TrimSpace(j.Schedule)), "@reboot"):
		return "once, at start"
	}
	return "never due"
}

// owedText describes a job's owed firings and what they are waiting for.
func owedText(o *api.Owed) string {
	text := count(int(o.Count), "firing") + ", " + spanText(o.First, o.Last)
	if o.Waits != "" {
		text += "; waiting: " + strings.TrimPrefix(o.Waits, "waiting ")
	}
	return text
}

// spanText formats a range of firings, or a single one.
func spanText(first, last api.Instant) string {
	if first.IsZero() || first.Equal(last.Time) {
		return instantText(last)
	}
	return instantText(first) + " to " + instantText(last)
}

// runningText says on which nodes a job runs, and by which processes if that is one node.
func runningText(j *api.Job) string {
	var nodes, pids []string
	for _, r := range j.RunningOn {
		if !r.Unreachable && !slices.Contains(nodes, r.Node) {
			nodes = append(nodes, r.Node)
		}
	}
	for _, pid := range j.PIDs {
		pids = append(pids, strconv.Itoa(pid))
	}
	text := "running"
	if len(nodes) > 0 {
		text += " on " + strings.Join(nodes, ", ")
	}
	if len(pids) > 0 && len(nodes) < 2 {
		text += ", pid " + strings.Join(pids, ", ")
	}
	return text
}

// dueText says in how many seconds a job is due.
func dueText(seconds float64) string {
	if seconds < 1 {
		return "due now"
	}
	return "due " + api.In(seconds)
}

// scheduleText says when a job is due, and in which zone.
func scheduleText(j *api.Job) string {
	if len(j.After) > 0 {
		return j.Schedule
	}
	return j.Schedule + " in zone " + zoneText(j)
}

// zoneText names the zone of a job's schedule.
func zoneText(j *api.Job) string { return cmp.Or(string(j.Timezone), "local") }

// runText says in short how a run ended, and on which node.
func runText(r *api.Run, now time.Time) string {
	if r == nil {
		return ""
	}
	text := exitText(r.Outcome, r.ExitCode) + " " + ago(r.FinishedAt.Time, now)
	return text + prefixed(" on ", r.Node)
}

// exitText names an outcome, with the exit code or signal unless the code is 0.
func exitText(outcome string, code *int) string {
	if code == nil || *code == 0 {
		return outcome
	}
	return outcome + " (" + api.ExitText(*code) + ")"
}

// secondsText formats an API duration for display; "" for none.
func secondsText(seconds *float64) string {
	if seconds == nil {
		return ""
	}
	d := time.Duration(*seconds * float64(time.Second))
	switch {
	case d < time.Second:
		d = d.Round(time.Millisecond)
	case d < time.Minute:
		d = d.Round(100 * time.Millisecond)
	default:
		d = d.Round(time.Second)
	}
	return d.String()
}

// sizeText formats a byte count for display; "" for none.
func sizeText(bytes int64) string {
	if bytes == 0 {
		return ""
	}
	return strconv.FormatFloat(float64(bytes)/1e6, 'f', 1, 64) + " MB"
}

// instantText writes an instant in UTC to the second, "" for none.
func instantText(i api.Instant) string {
	if i.IsZero() {
		return ""
	}
	return i.UTC().Format("2006-01-02 15:04:05Z")
}
