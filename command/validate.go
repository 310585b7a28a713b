package command

import (
	"cmp"
	"context"
	"flag"

	"github.com/yacron2/yacron2/agent"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/httpapi"
	"github.com/yacron2/yacron2/api"
)

// validateCommand checks a configuration without running it.
type validateCommand struct {
	Meta
	source   sourceFlags
	jobSetID bool
	strict   bool
	listen   bool
}

func (c *validateCommand) flags(fs *flag.FlagSet) {
	c.source.add(fs, &c.Env)
	fs.BoolVar(&c.jobSetID, "job-set-id", false, "Print only the job-set ID, for scripts that compare nodes.")
	fs.BoolVar(&c.strict, "strict", false, "Treat warnings as errors.")
	fs.BoolVar(&c.listen, "check-listen", false, "Also test the addresses and tokens of the web section. Fails if a running agent already uses an address.")
	c.formatFlag(fs)
}

func (c *validateCommand) about() (synopsis, usage, text string) {
	return "Check a configuration", "[options] [PATH...]", `
Loads a configuration as the agent would, and prints every problem with its
file, line and a fix. PATH is a file or a directory.

Users, groups, time zones, secrets and certificates are looked up on this
machine, so files that exist only on the agent's machine cause warnings. Peers
are not contacted.

Exit codes: 0 valid, 1 invalid, 2 invalid usage.`
}

// validation is the JSON form of the result.
type validation struct {
	Valid       bool               `json:"valid"`
	Errors      int                `json:"errors"`
	Warnings    int                `json:"warnings"`
	Jobs        int                `json:"jobs"`       // 0 if not valid
	JobSetID    api.NullString     `json:"job_set_id"` // null if not valid
	Diagnostics config.Diagnostics `json:"diagnostics"`
}

func (c *validateCommand) run(ctx context.Context) error {
	if err := c.source.resolve(&c.Meta); err != nil {
		return err
	}
	cfg, diags := agent.Load(c.source.Options)
	if c.listen && cfg != nil {
		for _, err := range httpapi.CheckListen(cfg.Web) {
			diags = append(diags, config.Diagnostic{Severity: config.Error, Key: "web", Message: err.Error()})
		}
	}
	result := validation{
		Errors: len(diags.Errors()), Warnings: len(diags.Warnings()),
		Diagnostics: append(config.Diagnostics{}, diags...),
	}
	result.Valid = result.Errors == 0 && (result.Warnings == 0 || !c.strict)
	if result.Errors == 0 {
		result.Jobs, result.JobSetID = len(cfg.Jobs), api.NullString(cfg.JobSetID)
	}
	if c.format == formatJSON {
		return cmp.Or(c.json(result), failedIf(!result.Valid))
	}
	// Problems go to standard error. With -job-set-id, a valid configuration prints only the ID.
	if !c.jobSetID || !result.Valid {
		_ = diags.Render(c.Stderr)
	}
	problems := count(result.Errors, "error") + ", " + count(result.Warnings, "warning")
	switch {
	case !result.Valid:
		return failf("not valid: %s", problems)
	case c.jobSetID:
		c.printf("%s\n", cfg.JobSetID)
	case result.Warnings > 0:
		c.printf("Valid, with %s: %s, job set %s\n", count(result.Warnings, "warning"), count(result.Jobs, "job"), cfg.JobSetID)
	default:
		c.printf("Valid: %s, job set %s\n", count(result.Jobs, "job"), cfg.JobSetID)
	}
	if !c.jobSetID && result.Jobs == 0 && len(c.source.ConfigDirs) > 0 {
		c.hintf("no jobs found; files in a directory must end in .yaml, .yml, .hcl or .crontab")
	}
	return nil
}
