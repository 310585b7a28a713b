package command

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/api"
)

// eventsCommand streams a node's events.
type eventsCommand struct {
	Meta
	filter api.EventFilter
}

func (c *eventsCommand) flags(fs *flag.FlagSet) {
	fs.StringVar(&c.filter.Job, "job", "", "Show only events of this `JOB`.")
	fs.Func("kind", "`KINDS` of events to show, separated by commas; all by default. "+
		"They are "+strings.Join(api.EventKinds(), ", ")+".", c.addKinds)
	fs.StringVar(&c.filter.After, "after", "", "Resume after the event with this `ID` (see -format=json), if later events are still buffered.")
	c.formatFlag(fs)
}

func (c *eventsCommand) addKinds(value string) error {
	for kind := range strings.SplitSeq(value, ",") {
		if !slices.Contains(api.EventKinds(), kind) {
			return fmt.Errorf("unknown event kind %q%s", kind, didYouMean(kind, api.EventKinds()))
		}
		c.filter.Kinds = append(c.filter.Kinds, kind)
	}
	return nil
}

func (c *eventsCommand) about() (synopsis, usage, text string) {
	return "Follow a node's events", "[options]", `
Prints the agent's events until interrupted: runs, missed firings, reloads, and
changes of leader, quorum, conflicts and peers. Each event is one line, also
with -format=json.

Exit codes: 1 the connection failed or was lost, 2 invalid usage.`
}

func (c *eventsCommand) run(ctx context.Context) error {
	return c.client.Events(ctx, c.filter, func(e api.Event) error {
		if c.format == formatJSON {
			return c.encode(identified{e.ID, e}, "")
		}
		subject, text := eventText(&e)
		_, err := fmt.Fprintf(c.Stdout, "%s  %-13s  %-20s  %s\n", instantText(e.At), plain(e.Kind), plain(subject), plain(text))
		return err
	})
}

// identified is an event in JSON, with its id.
type identified struct {
	ID string `json:"id"`
	api.Event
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
		text = e.Member.Status + prefixed(": ", e.Member.LastError)
		if e.Member.Stopping {
			text += ", stopping"
		}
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
			text = pauseText(e.Pause)
		}
		subject = cmp.Or(e.Pause.Match, subject)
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
	text := triggerText(e.Trigger, e.Attempt)
	if e.PID != 0 {
		text += fmt.Sprintf(", pid %d", e.PID)
	}
	if e.Run != nil {
		text += ", " + exitText(e.Run.Outcome, e.Run.ExitCode)
		text += prefixed(" after ", secondsText(e.Run.Duration))
		text += prefixed(": ", e.Run.FailReason)
	}
	text += prefixed(", by ", e.By)
	return text + prefixed(", retry at ", instantText(e.RetryAt))
}

// roleText describes a node's role in its cluster.
func roleText(r *api.Role) string {
	switch {
	case r.Error != "":
		return "the cluster is not running: " + r.Error
	case !r.Enabled:
		return "no cluster"
	}
	var list []string
	switch {
	case r.IsLeader:
		list = append(list, "leads")
	case r.Leader != "":
		list = append(list, string(r.Leader)+" leads")
	default:
		list = append(list, "no leader")
	}
	if !r.Quorate {
		list = append(list, "no quorum")
	}
	if r.Conflict {
		list = append(list, "CONFLICT")
	}
	if r.Stopping {
		list = append(list, "stopping")
	}
	return strings.Join(list, ", ")
}
