package deploy

import (
	"context"
	"strconv"
	"strings"

	"github.com/yacron2/yacron2/agent"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/lists"
)

// ConfigShowCommand defines "yacron2 config show".
func ConfigShowCommand(c *base.Command) base.Action {
	c.Describe("Show the effective configuration", "[options] [PATH...]", `
Shows each value after includes and defaults are applied, with the file and line
that set it. Possible secrets appear as ***. PATH is a file or a directory.

Exit codes: 0 success, 1 invalid configuration or unknown job, 2 invalid usage.`)
	source := c.SourceFlags()
	source.BundleFlag(c, bundleUsage)
	name := c.Flags.String("job", "", "Show only this `JOB`.")
	c.FormatFlag()
	return func(context.Context) error {
		cfg, err := source.Load(c, agent.Explain)
		if err != nil {
			return err
		}
		all := cfg.Explanation
		if *name != "" {
			job, err := findJob(all.Jobs, *name, func(j config.JobValues) string { return j.Name })
			return c.Show(job, err, func() { printValues(c.Env, job.Values) })
		}
		all.Settings, all.Jobs = append([]config.Value{}, all.Settings...), append([]config.JobValues{}, all.Jobs...)
		return c.Show(all, nil, func() {
			if len(all.Settings) > 0 { // The directories of -bundle may contain only jobs.
				printValues(c.Env, all.Settings)
			}
			for _, job := range all.Jobs {
				c.Printf("\nJob %s\n\n", render.Plain(job.Name))
				printValues(c.Env, job.Values)
			}
		})
	}
}

// ConfigSchemaCommand defines "yacron2 config schema".
func ConfigSchemaCommand(c *base.Command) base.Action {
	c.Describe("Print a JSON Schema of the YAML files", "", `
Prints a JSON Schema with which editors complete and check YAML files. Save it,
and name it in the first line of each file:

  yacron2 config schema >yacron2.schema.json
  # yaml-language-server: $schema=yacron2.schema.json

It covers keys, types and ranges. yacron2 validate checks everything.`)
	return func(context.Context) error { return c.JSON(config.JSONSchema(), "  ") }
}

// printValues prints a table of configuration values. The value is the last column, because some values are long.
func printValues(e base.Env, list []config.Value) {
	e.Table([]string{"KEY", "FROM", "VALUE"}, lists.Map(list, func(v config.Value) []string {
		return []string{v.Key, v.Origin.String(), valueText(v.Text)}
	}))
}

// valueText quotes a value that is empty, begins or ends with a space, or has characters that
// a table cannot show.
func valueText(text string) string {
	if text == "" || strings.TrimSpace(text) != text || strings.ContainsFunc(text, func(r rune) bool { return !strconv.IsPrint(r) }) {
		return strconv.Quote(text)
	}
	return text
}
