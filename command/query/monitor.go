package query

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/timing"
)

// monitorPause is the time between two attempts to reconnect.
const monitorPause = time.Second

// MonitorCommand defines "yacron2 monitor".
func MonitorCommand(c *base.Command) base.Action {
	c.Describe("Follow an agent's log", "[options]", `
Prints the agent's log until interrupted, one entry per line. -log-level does
not affect the agent's own output. After a lost connection, the command resumes
and reports any gap. If the agent uses tokens, it needs the scope operate.

Exit codes: 1 could not connect or reconnect, 2 invalid usage.`)
	var filter api.MonitorFilter
	c.Flags.StringVar(&filter.Level, "log-level", "info", "Lowest `LEVEL` to show: "+strings.Join(api.LogLevels(), ", ")+". It may be lower than the agent's own log level.")
	c.Flags.IntVar(&filter.Last, "last", 0, "Start with the last `N` buffered lines (1024 at most).")
	retry := new(30 * time.Second)
	c.Flags.ConfigDuration(retry, "retry", "`DURATION` to keep trying to reconnect, 30s by default. 0s exits immediately.")
	c.FormatFlag()
	return func(ctx context.Context) error {
		switch {
		case !slices.Contains(api.LogLevels(), filter.Level):
			return base.Usagef("unknown log level %q%s", filter.Level, render.DidYouMean(filter.Level, api.LogLevels()))
		case filter.Last < 0 || filter.Last > 1024:
			return base.Usagef("-last=%d: must be a number from 0 to 1024", filter.Last)
		case *retry < 0:
			return base.Usagef("-retry=%s: must be 0s or longer", *retry)
		}
		return monitor(ctx, c, filter, *retry)
	}
}

// monitor prints lines, and reconnects until the agent has been unreachable for retry. It does
// not retry the first connection.
func monitor(ctx context.Context, c *base.Command, filter api.MonitorFilter, retry time.Duration) error {
	var deadline time.Time // for reconnecting; zero before the first response
	for {
		err := c.Client.Monitor(ctx, filter, func(line api.AgentLine) error {
			filter.After = line.ID
			return printAgentLine(c, line)
		})
		switch lost, ok := errors.AsType[*api.UnreachableError](err); {
		case !ok && api.StatusOf(err) < http.StatusBadGateway, retry == 0: // a proxy answers for an agent that restarts
			return err
		case ok && lost.Began:
			deadline = time.Now().Add(retry)
			c.Hintf("lost the connection to %s: retrying for %s", c.Client.Address(), retry)
		case !time.Now().Before(deadline):
			return err
		}
		if err := timing.Sleep(ctx, min(monitorPause, retry)); err != nil {
			return err
		}
	}
}

// printAgentLine prints one line, in the form that the agent's log has.
func printAgentLine(c *base.Command, line api.AgentLine) error {
	if c.Format == base.FormatJSON {
		return c.JSON(struct {
			ID string `json:"id"`
			api.AgentLine
		}{line.ID, line}, "")
	}
	text := fmt.Sprintf("%s %-7s ", line.At.UTC().Format("2006-01-02T15:04:05.000Z"), "["+strings.ToUpper(line.Level)+"]")
	text += render.If(line.Component != "", line.Component+": ") + line.Message + render.If(len(line.Fields) > 0, ":")
	for _, key := range slices.Sorted(maps.Keys(line.Fields)) {
		value := line.Fields[key]
		if value == "" || strings.ContainsAny(value, " \t\n\"=") {
			value = strconv.Quote(value)
		}
		text += " " + key + "=" + value
	}
	_, err := fmt.Fprintln(c.Stdout, render.Plain(text))
	return err
}
