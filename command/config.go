package command

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/yacron2/yacron2/agent"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
)

// source holds the options that name the configuration.
type source struct{ agent.Options }

func (c *command) sourceFlags() *source {
	s := &source{}
	c.flags.list(&s.ConfigDirs, "config-dir", "`DIR` with configuration files, read in the order of their names, not recursively. May be repeated. "+
		"If there is neither -config-dir nor -config-file: "+strings.Join(c.ConfigDirs, ", or else ")+".")
	c.flags.list(&s.ConfigFiles, "config-file", "Configuration `FILE`. May be repeated.")
	return s
}

// given reports whether a file or directory is named.
func (s *source) given() bool { return len(s.ConfigDirs)+len(s.ConfigFiles) > 0 }

// resolve adds the command's arguments, which are files and directories, or else uses the default.
func (s *source) resolve(c *command) error {
	for _, path := range c.args {
		if info, err := os.Stat(path); err == nil && info.IsDir() {
			s.ConfigDirs = append(s.ConfigDirs, path)
		} else {
			s.ConfigFiles = append(s.ConfigFiles, path)
		}
	}
	return s.useDefault(c)
}

// useDefault chooses a default directory, unless a file or directory is named.
func (s *source) useDefault(c *command) error {
	if s.given() {
		return nil
	}
	// A directory may exist for certificates and tokens only.
	i := slices.IndexFunc(c.ConfigDirs, config.HasFiles)
	if i < 0 {
		i = slices.IndexFunc(c.ConfigDirs, func(dir string) bool { _, err := os.Stat(dir); return err == nil })
	}
	if i < 0 {
		return failf("no configuration found: neither %s exists", strings.Join(c.ConfigDirs, " nor ")).
			withHint("specify it with -config-dir or -config-file")
	}
	s.ConfigDirs = []string{c.ConfigDirs[i]}
	return nil
}

// load reads the configuration with agent.Load or agent.Explain, and ignores warnings.
func (s *source) load(c *command, read func(agent.Options) (*config.Config, config.Diagnostics)) (*config.Config, error) {
	if err := s.resolve(c); err != nil {
		return nil, err
	}
	cfg, diags := read(s.Options)
	if diags.HasErrors() {
		return nil, diags
	}
	return cfg, nil
}

// findJob returns the configured job with a name.
func findJob[T any](jobs []T, name string, nameOf func(T) string) (job T, err error) {
	names := each(jobs, nameOf)
	if i := slices.Index(names, name); i >= 0 {
		return jobs[i], nil
	}
	return job, failf("the configuration has no job %q%s", name, didYouMean(name, names))
}

func configShowCommand(c *command) action {
	c.describe("Show the effective configuration", "[options] [PATH...]", `
Shows each value after includes and defaults are applied, with the file and line
that set it. Possible secrets appear as ***. PATH is a file or a directory.

Exit codes: 0 success, 1 invalid configuration or unknown job, 2 invalid usage.`)
	source := c.sourceFlags()
	name := c.flags.String("job", "", "Show only this `JOB`.")
	c.formatFlag()
	return func(context.Context) error {
		cfg, err := source.load(c, agent.Explain)
		if err != nil {
			return err
		}
		all := cfg.Explanation
		if *name != "" {
			job, err := findJob(all.Jobs, *name, func(j config.JobValues) string { return j.Name })
			return c.show(job, err, func() { printValues(c.Env, job.Values) })
		}
		all.Settings, all.Jobs = append([]config.Value{}, all.Settings...), append([]config.JobValues{}, all.Jobs...)
		return c.show(all, nil, func() {
			printValues(c.Env, all.Settings)
			for _, job := range all.Jobs {
				c.printf("\nJob %s\n\n", plain(job.Name))
				printValues(c.Env, job.Values)
			}
		})
	}
}

func configSchemaCommand(c *command) action {
	c.describe("Print a JSON Schema of the YAML files", "", `
Prints a JSON Schema with which editors complete and check YAML files. Save it,
and name it in the first line of each file:

  yacron2 config schema >yacron2.schema.json
  # yaml-language-server: $schema=yacron2.schema.json

It covers keys, types and ranges. yacron2 validate checks everything.`)
	return func(context.Context) error { return c.json(config.JSONSchema(), "  ") }
}

// printValues lists values. They come last in their lines, since some are long.
func printValues(e Env, list []config.Value) {
	table(e.Stdout, []string{"KEY", "FROM", "VALUE"}, each(list, func(v config.Value) []string {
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

func reloadCommand(c *command) action {
	c.describe("Reload the configuration", "[options]", `
Reloads the agent's configuration and waits for the result. If there are errors,
they are printed and nothing changes. Errors in applied jobs keep the jobs
unchanged, but let the host's settings load. Current runs keep their old
definition.

Exit codes: 0 reloaded, 1 invalid configuration or the request failed, 2 invalid
usage.`)
	c.formatFlag()
	return func(ctx context.Context) error {
		status, err := c.reload(ctx)
		failed := status.State != api.ConfigLoaded
		return cmp.Or(c.show(status, err, func() {
			writeProblems(c.Env, config.Warning, status.Warnings)
			if failed {
				writeProblems(c.Env, config.Error, status.Errors)
				c.errorf("reload failed, %s: %s", health.AfterFailedReload(status.SettingsLoaded), count(len(status.Errors), "error"))
			} else {
				c.printf("Reloaded: %s, job set %s\n", count(status.Jobs, "job"), plain(status.JobSetID))
			}
		}), failedIf(failed))
	}
}

// reload asks the agent to reload. The agent also watches its files, so an edit that adds the first token can close the
// API after this command has looked for the owner token. A second attempt then finds that token.
func (c *command) reload(ctx context.Context) (api.ConfigStatus, error) {
	status, err := c.client.Reload(ctx)
	response, answered := errors.AsType[*api.Error](err)
	refused := answered && response.StatusCode == http.StatusUnauthorized
	tokenGiven := c.hasToken || c.token != ""
	if !refused || tokenGiven || ownerToken(agentAddress(c.address, c.Socket)) == "" {
		return status, err
	}
	if err := c.connect(); err != nil {
		return status, err
	}
	defer c.client.Close()
	return c.client.Reload(ctx)
}

// writeProblems writes what an agent found in its files, in the form of validate.
func writeProblems(e Env, severity config.Severity, list []api.Problem) {
	for _, p := range list {
		d := config.Diagnostic{Severity: severity, File: p.File, Line: p.Line, Column: p.Column, Job: p.Job, Message: p.Message}
		e.notef("%s", d.Error())
		if p.Source != "" {
			e.notef("  %d | %s", p.Line, p.Source)
		}
		if p.Hint != "" {
			e.notef("  hint: %s", p.Hint)
		}
	}
}
