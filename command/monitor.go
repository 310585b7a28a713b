package command

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
)

// monitorPause is the time between two attempts to reconnect.
const monitorPause = time.Second

// monitorCommand follows the log of an agent.
type monitorCommand struct {
	Meta
	filter api.MonitorFilter
	retry  time.Duration
}

func (c *monitorCommand) flags(fs *flag.FlagSet) {
	fs.StringVar(&c.filter.Level, "log-level", "info", "Lowest `LEVEL` to show: "+strings.Join(api.LogLevels(), ", ")+". It may be lower than the agent's own.")
	fs.IntVar(&c.filter.Last, "last", 0, "Start with the last `N` buffered lines (1024 at most).")
	fs.DurationVar(&c.retry, "retry", 30*time.Second, "`DURATION` to keep trying to reconnect, 30s by default. 0s exits immediately.")
	c.formatFlag(fs)
}

func (c *monitorCommand) about() (synopsis, usage, text string) {
	return "Follow an agent's log", "[options]", `
Prints the agent's log until interrupted, one entry per line. -log-level does
not affect the agent's own output. After a lost connection, the command resumes
and reports any gap. If the agent uses tokens, it needs the scope operate.

Exit codes: 1 could not connect or reconnect, 2 invalid usage.`
}

func (c *monitorCommand) run(ctx context.Context) error {
	switch {
	case !slices.Contains(api.LogLevels(), c.filter.Level):
		return usagef("unknown log level %q%s", c.filter.Level, didYouMean(c.filter.Level, api.LogLevels()))
	case c.filter.Last < 0 || c.filter.Last > 1024:
		return usagef("-last=%d: must be a number from 0 to 1024", c.filter.Last)
	case c.retry < 0:
		return usagef("-retry=%s: must be 0s or longer", c.retry)
	}
	return c.follow(ctx)
}

// follow shows lines, and reconnects until the agent has been unreachable for c.retry. It does
// not retry the first connection.
func (c *monitorCommand) follow(ctx context.Context) error {
	var away time.Time // since when; zero before the first answer
	for {
		err := c.client.Monitor(ctx, c.filter, func(line api.AgentLine) error {
			c.filter.After = line.ID
			return c.show(line)
		})
		var gone *api.UnreachableError
		switch now := time.Now(); {
		case !errors.As(err, &gone) || c.retry == 0:
			return err
		case gone.Began:
			away = now
			c.hintf("lost the connection to %s: retrying for %s", c.client.Address(), c.retry)
		case away.IsZero() || now.Sub(away) >= c.retry:
			return err
		}
		select {
		case <-time.After(min(monitorPause, c.retry)):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// show prints one line, in the form that the agent's log has.
func (c *monitorCommand) show(line api.AgentLine) error {
	if c.format == formatJSON {
		return c.encode(identifiedLine{line.ID, line}, "")
	}
	_, err := fmt.Fprintln(c.Stdout, lineText(line))
	return err
}

// identifiedLine is a line in JSON, with its id.
type identifiedLine struct {
	ID string `json:"id"`
	api.AgentLine
}

// lineText formats a log line for display.
func lineText(line api.AgentLine) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s %-7s ", line.At.UTC().Format("2006-01-02T15:04:05.000Z"), "["+strings.ToUpper(line.Level)+"]")
	if line.Component != "" {
		b.WriteString(line.Component + ": ")
	}
	b.WriteString(line.Message)
	if len(line.Fields) > 0 {
		b.WriteByte(':')
	}
	for _, key := range slices.Sorted(maps.Keys(line.Fields)) {
		value := line.Fields[key]
		if value == "" || strings.ContainsAny(value, " \t\n\"=") {
			value = strconv.Quote(value)
		}
		b.WriteString(" " + key + "=" + value)
	}
	return plain(b.String())
}
