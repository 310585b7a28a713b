package query

import (
	"cmp"
	"context"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/internal/timetext"
)

// patternFlag adds an option that takes the same names or patterns as the arguments. An empty value selects all jobs.
func patternFlag(c *base.Command, name string) {
	c.Flags.Repeatable(name, "A `PATTERN` of job names, the same as an argument. Can be repeated.", func(pattern string) error {
		c.Selecting.Patterns = append(c.Selecting.Patterns, cmp.Or(pattern, "*"))
		return nil
	})
}

// warnIfNoJobMatches explains an empty result of a command that reads past records. An unknown name is not an error there,
// because its job may have been removed.
func warnIfNoJobMatches(ctx context.Context, c *base.Command) {
	if c.Selection.IsAll() {
		return
	}
	if all, err := c.Client.AllNodes().QueryJobs(ctx, api.JobQuery{Brief: true}); err == nil { // only for the warning
		warning, _ := c.CompareSelection(all, nil)
		base.PrintWarning(c.Env, warning)
	}
}

// periodFilter adds the options from and to. Each names an instant, also as a duration before now. The period excludes the
// instant to, so a date there stands for the end of that day.
func periodFilter(f base.FlagSet, from, to *time.Time, now func() time.Time, fromUsage, toUsage string) {
	end := ""
	setEnd := func() (err error) {
		*to, err = timetext.ParseEnd(end, *from, now().UTC())
		if base.IsDate(end) {
			*to = to.AddDate(0, 0, 1)
		}
		return err
	}
	f.Func("from", fromUsage, func(value string) (err error) {
		if *from, err = timetext.ParseTime(value, now().UTC()); err == nil && end != "" {
			return setEnd()
		}
		return err
	})
	f.Func("to", toUsage+" A date includes that day.", func(value string) error {
		end = value
		return setEnd()
	})
}
