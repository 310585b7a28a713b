package command

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
)

// EventsCommand defines "yacron2 events".
func EventsCommand(c *Command) Action {
	c.Describe("Follow a node's events", "[options]", `
Prints the agent's events until interrupted: runs, missed firings, reloads, and
changes of leader, quorum, conflicts and peers. Each event is one line, also
with -format=json.

Exit codes: 1 the connection failed or was lost, 2 invalid usage.`)
	var filter api.EventFilter
	c.Flags.StringVar(&filter.Job, "job", "", "Show only events of this `JOB`.")
	c.Flags.Commas("kind", "`KINDS` of events to show, separated by commas; all by default. "+
		"They are "+strings.Join(api.EventKinds(), ", ")+".", func(kind string) error {
		if !slices.Contains(api.EventKinds(), kind) {
			return fmt.Errorf("unknown event kind %q%s", kind, DidYouMean(kind, api.EventKinds()))
		}
		filter.Kinds = append(filter.Kinds, kind)
		return nil
	})
	c.Flags.StringVar(&filter.After, "after", "", "Resume after the event with this `ID` (see -format=json), if later events are still buffered.")
	c.FormatFlag()
	return func(ctx context.Context) error {
		polls := newPollNamer(c)
		return c.Client.Events(ctx, filter, func(e api.Event) error {
			if c.Format != FormatJSON && e.Job != "" {
				e.Trigger = polls.trigger(ctx, e.Job, e.Node, e.Trigger)
			}
			return printEvent(c, e)
		})
	}
}

func printEvent(c *Command, e api.Event) error {
	if c.Format == FormatJSON {
		return c.JSON(struct {
			ID string `json:"id"`
			api.Event
		}{e.ID, e}, "")
	}
	subject, text := eventText(&e)
	_, err := fmt.Fprintf(c.Stdout, "%s  %-13s  %-20s  %s\n", Instant(e.At), Plain(e.Kind), Plain(subject), Plain(text))
	return err
}

// eventText returns the job or node of an event, and what happened.
func eventText(e *api.Event) (subject, text string) {
	subject = cmp.Or(e.Job, e.Node)
	switch {
	case e.Missed != nil:
		text = fmt.Sprintf("%s (%s): %s", Instant(e.Missed.Firing), e.Missed.Code, e.Missed.Reason)
	case e.Role != nil:
		text = roleText(e.Role)
	case e.Member != nil:
		subject = cmp.Or(string(e.Member.NodeName), e.Member.Host)
		text = e.Member.Status + Prefixed(": ", e.Member.LastError) + If(e.Member.Stopping, ", stopping")
		if clock := e.Member.Clock; clock != nil && clock.Excessive {
			text += ", clock " + ClockText(clock)
		}
	case e.Reload != nil:
		text = fmt.Sprintf("%s (%s): %s, %s, %s", e.Reload.State, e.Reload.Trigger,
			Count(e.Reload.Jobs, "job"), Count(e.Reload.Errors, "error"), Count(e.Reload.Warnings, "warning"))
		text += Prefixed(", by ", e.Reload.By)
	case e.Pause != nil:
		text = Prefixed("by ", e.Pause.By)
		if e.Kind == api.EventPaused {
			text = health.PauseText(e.Pause)
		}
		subject = TargetOf(cmp.Or(e.Pause.Match, subject), e.Pause.Labels).Text()
	case e.Lost != nil:
		text = "some events are missing here"
		if *e.Lost > 0 {
			text = Count(*e.Lost, "event") + " missing here"
		}
	default:
		text = runEventText(e)
	}
	return subject, text
}

// runEventText describes a run.
func runEventText(e *api.Event) string {
	text := triggerText(e.Trigger, e.Attempt) + If(e.PID != 0, ", pid "+strconv.Itoa(e.PID))
	if r := e.Run; r != nil {
		text += ", " + ExitText(r.Outcome, r.ExitCode) + Prefixed(" after ", Seconds(r.Duration)) + Prefixed(": ", CauseText(r))
	}
	return text + Prefixed(", by ", e.By) + Prefixed(", "+pollTrigger(triggerRetry, IsPoll(e.Run) || e.Trigger == triggerPoll)+" at ", Instant(e.RetryAt))
}

// roleText describes a node's role in its cluster.
func roleText(r *api.Role) string {
	text := "no leader"
	switch {
	case r.Error != "":
		return "the cluster is not running: " + r.Error
	case !r.Enabled:
		return "no cluster"
	case r.IsLeader:
		text = "leads"
	case r.Leader != "":
		text = string(r.Leader) + " leads"
	}
	return text + If(!r.Quorate, ", no quorum") + If(r.Conflict, ", CONFLICT") + If(r.Stopping, ", stopping") +
		Prefixed(", drained: ", strings.Join(r.Drained, ", "))
}
