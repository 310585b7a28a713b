package command

import (
	"context"
	"flag"
	"strconv"
	"strings"

	"github.com/yacron2/yacron2/agent"
	"github.com/yacron2/yacron2/agent/config"
)

// configShowCommand shows the effective configuration.
type configShowCommand struct {
	Meta
	source sourceFlags
	job    string
}

func (c *configShowCommand) flags(fs *flag.FlagSet) {
	c.source.add(fs, &c.Env)
	fs.StringVar(&c.job, "job", "", "Show only this `JOB`.")
	c.formatFlag(fs)
}

func (c *configShowCommand) about() (synopsis, usage, text string) {
	return "Show the effective configuration", "[options] [PATH...]", `
Shows each value after includes and defaults are applied, with the file and line
that set it. Possible secrets appear as ***. PATH is a file or a directory.

Exit codes: 0 success, 1 invalid configuration or unknown job, 2 invalid usage.`
}

func (c *configShowCommand) run(ctx context.Context) error {
	cfg, err := c.source.load(&c.Meta, agent.Explain)
	if err != nil {
		return err
	}
	all := cfg.Explanation
	if c.job != "" {
		return c.showJob(all.Jobs)
	}
	if c.format == formatJSON {
		all.Settings, all.Jobs = append([]config.Value{}, all.Settings...), append([]config.JobValues{}, all.Jobs...)
		return c.json(all)
	}
	c.values(all.Settings)
	for _, job := range all.Jobs {
		c.printf("\nJob %s\n\n", plain(job.Name))
		c.values(job.Values)
	}
	return nil
}

// showJob shows the one job that was asked for.
func (c *configShowCommand) showJob(jobs []config.JobValues) error {
	job, err := findJob(jobs, c.job, func(j config.JobValues) string { return j.Name })
	switch {
	case err != nil:
		return err
	case c.format == formatJSON:
		return c.json(job)
	}
	c.values(job.Values)
	return nil
}

// values lists values. They come last in their lines, since some are long.
func (c *configShowCommand) values(list []config.Value) {
	rows := make([][]string, len(list))
	for i, v := range list {
		rows[i] = []string{v.Key, v.Origin.String(), valueText(v.Text)}
	}
	table(c.Stdout, []string{"KEY", "FROM", "VALUE"}, rows)
}

// valueText quotes a value that is empty, begins or ends with a space, or has characters that
// a table cannot show.
func valueText(text string) string {
	if text == "" || strings.TrimSpace(text) != text || strings.ContainsFunc(text, func(r rune) bool { return !strconv.IsPrint(r) }) {
		return strconv.Quote(text)
	}
	return text
}
