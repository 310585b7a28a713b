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

func eventsCommand(c *command) action {
	c.describe("Follow a node's events", "[options]", `
Prints the agent's events until interrupted: runs, missed firings, reloads, and
changes of leader, quorum, conflicts and peers. Each event is one line, also
with -format=json.

Exit codes: 1 the connection failed or was lost, 2 invalid usage.`)
	var filter api.EventFilter
	c.flags.StringVar(&filter.Job, "job", "", "Show only events of this `JOB`.")
	c.flags.commas("kind", "`KINDS` of events to show, separated by commas; all by default. "+
		"They are "+strings.Join(api.EventKinds(), ", ")+".", func(kind string) error {
		if !slices.Contains(api.EventKinds(), kind) {
			return fmt.Errorf("unknown event kind %q%s", kind, didYouMean(kind, api.EventKinds()))
		}
		filter.Kinds = append(filter.Kinds, kind)
		return nil
	})
	c.flags.StringVar(&filter.After, "after", "", "Resume after the event with this `ID` (see -format=json), if later events are still buffered.")
	c.formatFlag()
	return func(ctx context.Context) error {
		polls := newPollNamer(c)
		return c.client.Events(ctx, filter, func(e api.Event) error {
			if c.format != formatJSON && e.Job != "" {
				e.Trigger = polls.trigger(ctx, e.Job, e.Node, e.Trigger)
			}
			return printEvent(c, e)
		})
	}
}

func printEvent(c *command, e api.Event) error {
	if c.format == formatJSON {
		return c.json(struct {
			ID string `json:"id"`
			api.Event
		}{e.ID, e}, "")
	}
	subject, text := eventText(&e)
	_, err := fmt.Fprintf(c.Stdout, "%s  %-13s  %-20s  %s\n", instantText(e.At), plain(e.Kind), plain(subject), plain(text))
	return err
}

// eventText returns the job or node of an event, and what happened.
func eventText(e *api.Event) (subject, text string) {
	subject = cmp.Or(e.Job, e.Node)
	switch {
	case e.Missed != nil:
		text = fmt.Sprintf("%s (%s): %s", instantText(e.Missed.Firing), e.Missed.Code, e.Missed.Reason)
	case e.Role != nil:
		text = roleText(e.Role)
	case e.Member != nil:
		subject = cmp.Or(string(e.Member.NodeName), e.Member.Host)
		text = e.Member.Status + prefixed(": ", e.Member.LastError) + textIf(e.Member.Stopping, ", stopping")
		if clock := e.Member.Clock; clock != nil && clock.Excessive {
			text += ", clock " + clockText(clock)
		}
	case e.Reload != nil:
		text = fmt.Sprintf("%s (%s): %s, %s, %s", e.Reload.State, e.Reload.Trigger,
			count(e.Reload.Jobs, "job"), count(e.Reload.Errors, "error"), count(e.Reload.Warnings, "warning"))
		text += prefixed(", by ", e.Reload.By)
	case e.Pause != nil:
		text = prefixed("by ", e.Pause.By)
		if e.Kind == api.EventPaused {
			text = health.PauseText(e.Pause)
		}
		subject = targetOf(cmp.Or(e.Pause.Match, subject), e.Pause.Labels).Text()
	case e.Lost != nil:
		text = "some events are missing here"
		if *e.Lost > 0 {
			text = count(*e.Lost, "event") + " missing here"
		}
	default:
		text = runEventText(e)
	}
	return subject, text
}

// runEventText describes a run.
func runEventText(e *api.Event) string {
	text := triggerText(e.Trigger, e.Attempt) + textIf(e.PID != 0, ", pid "+strconv.Itoa(e.PID))
	if r := e.Run; r != nil {
		text += ", " + exitText(r.Outcome, r.ExitCode) + prefixed(" after ", secondsText(r.Duration)) + prefixed(": ", causeText(r))
	}
	return text + prefixed(", by ", e.By) + prefixed(", "+pollTrigger(triggerRetry, isPoll(e.Run) || e.Trigger == triggerPoll)+" at ", instantText(e.RetryAt))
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
	return text + textIf(!r.Quorate, ", no quorum") + textIf(r.Conflict, ", CONFLICT") + textIf(r.Stopping, ", stopping") +
		prefixed(", drained: ", strings.Join(r.Drained, ", "))
}
