package command

import (
	"cmp"
	"context"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/yacron2/yacron2/agent"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/httpapi"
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

// validation is the JSON output of validate.
type validation struct {
	Valid       bool               `json:"valid"`
	Errors      int                `json:"errors"`
	Warnings    int                `json:"warnings"`
	Jobs        int                `json:"jobs"`       // 0 if not valid
	JobSetID    api.NullString     `json:"job_set_id"` // null if not valid
	Diagnostics config.Diagnostics `json:"diagnostics"`
}

func validateCommand(c *command) action {
	c.describe("Check a configuration", "[options] [PATH...]", `
Loads a configuration as the agent would, and prints every problem with its
file, line and a fix. PATH is a file or a directory.

Users, groups, time zones, secrets and certificates are looked up on this
machine, so files that exist only on the agent's machine cause warnings. Peers
are not contacted.

Exit codes: 0 valid, 1 invalid, 2 invalid usage.`)
	source := c.sourceFlags()
	idOnly := c.flags.Bool("job-set-id", false, "Print only the job-set ID, for scripts that compare nodes.")
	strict := c.flags.Bool("strict", false, "Treat warnings as errors.")
	listen := c.flags.Bool("check-listen", false, "Also test the addresses and tokens of the web section. Fails if a running agent already uses an address.")
	c.formatFlag()
	return func(context.Context) error {
		if err := source.resolve(c); err != nil {
			return err
		}
		cfg, diags := agent.Load(source.Options)
		if *listen && cfg != nil {
			for _, err := range httpapi.CheckListen(cfg.Web) {
				diags = append(diags, config.Diagnostic{Severity: config.Error, Key: "web", Message: err.Error()})
			}
		}
		result := validation{Errors: len(diags.Errors()), Warnings: len(diags.Warnings()), Diagnostics: append(config.Diagnostics{}, diags...)}
		result.Valid = result.Errors == 0 && (result.Warnings == 0 || !*strict)
		if result.Errors == 0 {
			result.Jobs, result.JobSetID = len(cfg.Jobs), api.NullString(cfg.JobSetID)
		}
		switch {
		case c.format == formatJSON:
			return cmp.Or(c.json(result, "  "), failedIf(!result.Valid))
		case result.Valid && *idOnly:
			c.printf("%s\n", cfg.JobSetID)
			return nil
		}
		_ = diags.Render(c.Stderr)
		warnings := count(result.Warnings, "warning")
		if !result.Valid {
			return failf("not valid: %s, %s", count(result.Errors, "error"), warnings)
		}
		c.printf("Valid%s: %s, job set %s\n", textIf(result.Warnings > 0, ", with "+warnings), count(result.Jobs, "job"), cfg.JobSetID)
		if result.Jobs == 0 && len(source.ConfigDirs) > 0 {
			c.hintf("no jobs found; files in a directory must end in .yaml, .yml, .hcl or .crontab")
		}
		return nil
	}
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
they are printed and nothing changes. Current runs keep their old definition.

Exit codes: 0 reloaded, 1 invalid configuration or the request failed, 2 invalid
usage.`)
	c.formatFlag()
	return func(ctx context.Context) error {
		status, err := c.client.Reload(ctx)
		failed := status.State != api.ConfigLoaded
		return cmp.Or(c.show(status, err, func() {
			writeProblems(c.Env, config.Warning, status.Warnings)
			if failed {
				writeProblems(c.Env, config.Error, status.Errors)
				c.errorf("reload failed, the old configuration stays in effect: %s", count(len(status.Errors), "error"))
			} else {
				c.printf("Reloaded: %s, job set %s\n", count(status.Jobs, "job"), plain(status.JobSetID))
			}
		}), failedIf(failed))
	}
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
