package query

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/command/view"
)

// EventsCommand defines "yacron2 events".
func EventsCommand(c *base.Command) base.Action {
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
			return fmt.Errorf("unknown event kind %q%s", kind, render.DidYouMean(kind, api.EventKinds()))
		}
		filter.Kinds = append(filter.Kinds, kind)
		return nil
	})
	c.Flags.StringVar(&filter.After, "after", "", "Resume after the event with this `ID` (see -format=json), if later events are still buffered.")
	c.FormatFlag()
	return func(ctx context.Context) error {
		polls := newPollNamer(c)
		return c.Client.Events(ctx, filter, func(e api.Event) error {
			if c.Format != base.FormatJSON && e.Job != "" {
				e.Trigger = polls.trigger(ctx, e.Job, e.Node, e.Trigger)
			}
			return printEvent(c, e)
		})
	}
}

func printEvent(c *base.Command, e api.Event) error {
	if c.Format == base.FormatJSON {
		return c.JSON(struct {
			ID string `json:"id"`
			api.Event
		}{e.ID, e}, "")
	}
	subject, text := eventText(&e)
	_, err := fmt.Fprintf(c.Stdout, "%s  %-13s  %-20s  %s\n", render.Instant(e.At), render.Plain(e.Kind), render.Plain(subject), render.Plain(text))
	return err
}

// eventText returns the job or node of an event, and what happened.
func eventText(e *api.Event) (subject, text string) {
	subject = cmp.Or(e.Job, e.Node)
	switch {
	case e.Missed != nil:
		text = fmt.Sprintf("%s (%s): %s", render.Instant(e.Missed.Firing), e.Missed.Code, e.Missed.Reason)
	case e.Role != nil:
		text = roleText(e.Role)
	case e.Member != nil:
		subject = cmp.Or(string(e.Member.NodeName), e.Member.Host)
		text = e.Member.Status + render.Prefixed(": ", e.Member.LastError) + render.If(e.Member.Stopping, ", stopping")
		if clock := e.Member.Clock; clock != nil && clock.Excessive {
			text += ", clock " + view.ClockText(clock)
		}
	case e.Reload != nil:
		text = fmt.Sprintf("%s (%s): %s, %s, %s", e.Reload.State, e.Reload.Trigger,
			render.Count(e.Reload.Jobs, "job"), render.Count(e.Reload.Errors, "error"), render.Count(e.Reload.Warnings, "warning"))
		text += render.Prefixed(", by ", e.Reload.By)
	case e.Pause != nil:
		text = render.Prefixed("by ", e.Pause.By)
		if e.Kind == api.EventPaused {
			text = health.PauseText(e.Pause)
		}
		subject = view.TargetOf(cmp.Or(e.Pause.Match, subject), e.Pause.Labels).Text()
	case e.Lost != nil:
		text = "some events are missing here"
		if *e.Lost > 0 {
			text = render.Count(*e.Lost, "event") + " missing here"
		}
	default:
		text = runEventText(e)
	}
	return subject, text
}

// runEventText describes a run.
func runEventText(e *api.Event) string {
	text := triggerText(e.Trigger, e.Attempt) + render.If(e.PID != 0, ", pid "+strconv.Itoa(e.PID))
	if r := e.Run; r != nil {
		text += ", " + view.ExitText(r.Outcome, r.ExitCode) + render.Prefixed(" after ", render.Seconds(r.Duration)) + render.Prefixed(": ", view.CauseText(r))
	}
	return text + render.Prefixed(", by ", e.By) + render.Prefixed(", "+pollTrigger(triggerRetry, view.IsPoll(e.Run) || e.Trigger == triggerPoll)+" at ", render.Instant(e.RetryAt))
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
	return text + render.If(!r.Quorate, ", no quorum") + render.If(r.Conflict, ", CONFLICT") + render.If(r.Stopping, ", stopping") +
		render.Prefixed(", drained: ", strings.Join(r.Drained, ", "))
}
