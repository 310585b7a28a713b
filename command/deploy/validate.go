package deploy

import (
	"cmp"
	"context"
	"os"
	"path/filepath"

	"github.com/yacron2/yacron2/agent"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/readfile"
)

// Validation is the JSON output of validate.
type Validation struct {
	Valid       bool               `json:"valid"`
	Errors      int                `json:"errors"`
	Warnings    int                `json:"warnings"`
	Jobs        int                `json:"jobs"`       // 0 if not valid
	JobSetID    api.NullString     `json:"job_set_id"` // null if not valid, and with -bundle
	Diagnostics config.Diagnostics `json:"diagnostics"`
}

// ValidateCommand defines "yacron2 validate".
func ValidateCommand(c *base.Command) base.Action {
	c.Describe("Check a configuration", "[options] [PATH...]", `
Loads a configuration as a reload would, and prints every problem with its
file, line and a fix. PATH is a file or a directory. Each ambiguous setting is
an error, even if a running agent has accepted it.

Accounts, time zones and files are looked up on this machine. Missing accounts,
certificates and most secrets cause warnings. A missing env_file is an error.
An existing path that would prevent the agent or a job from starting causes a
warning. Peers are not contacted.

Exit codes: 0 valid, 1 invalid, 2 invalid usage.`)
	source := c.SourceFlags()
	source.BundleFlag(c, "Check directories as yacron2 apply would, but skip checks that depend on a node's accounts, files or settings.")
	idOnly := c.Flags.Bool("job-set-id", false, "Print only the job-set ID, for scripts that compare nodes.")
	strict := c.Flags.Bool("strict", false, "Treat warnings as errors. Notes, such as for a missing log directory, do not count.")
	listen := c.Flags.Bool("check-listen", false, "Also test the addresses and tokens of the web section. Fails if a running agent already uses an address.")
	as := c.Flags.String("as", "", "Check one file as if it were at `PATH`, together with the other files in that directory, or with -config-dir and -config-file.")
	c.FormatFlag()
	return func(context.Context) error {
		var result Validation
		var err error
		switch {
		case source.AsBundle && (*idOnly || *listen):
			err = base.Usagef("-bundle cannot be combined with -job-set-id or -check-listen, which depend on the node")
		case source.AsBundle && c.Flags.Given("as"):
			err = base.Usagef("-bundle cannot be combined with -as")
		case c.Flags.Given("as"):
			result, err = validateAs(c, source, *as, *listen)
		case source.AsBundle:
			result, err = validateBundle(c, source)
		default:
			result, err = validateHost(c, source, *listen)
		}
		if err != nil {
			return err
		}
		result.Valid = result.Errors == 0 && (result.Warnings == 0 || !*strict)
		switch {
		case c.Format == base.FormatJSON:
			return cmp.Or(c.JSON(result, "  "), base.FailedIf(!result.Valid))
		case result.Valid && *idOnly:
			c.Printf("%s\n", result.JobSetID)
			return nil
		}
		_ = result.Diagnostics.Render(c.Stderr)
		warnings := render.Count(result.Warnings, "warning")
		if !result.Valid {
			return base.Failf("not valid: %s, %s", render.Count(result.Errors, "error"), warnings)
		}
		jobs := render.Count(result.Jobs, "job") + render.Prefixed(", job set ", string(result.JobSetID))
		c.Printf("Valid%s: %s\n", render.If(result.Warnings > 0, ", with "+warnings), jobs)
		if result.Jobs == 0 && len(source.ConfigDirs) > 0 && !source.AsBundle {
			c.Hintf("no jobs found; files in a directory must end in .yaml, .yml, .hcl or .crontab")
		}
		return nil
	}
}

// validateHost checks the configuration of an agent on this machine, and its addresses if listen is true.
func validateHost(c *base.Command, s *base.Source, listen bool) (Validation, error) {
	if err := s.Resolve(c); err != nil {
		return Validation{}, err
	}
	cfg, diags := agent.Validate(s.Options)
	if listen && cfg != nil {
		diags = append(diags, agent.ValidateListen(cfg)...)
	}
	result := newValidation(diags)
	if result.Errors == 0 {
		result.Jobs, result.JobSetID = len(cfg.Jobs), api.NullString(cfg.JobSetID)
	}
	return result, nil
}

// validateAs is validateHost for the configuration that results from copying the command's argument to destination.
func validateAs(c *base.Command, s *base.Source, destination string, listen bool) (Validation, error) {
	if len(c.Args) != 1 || destination == "" {
		return Validation{}, base.Usagef("-as requires a destination and exactly one file")
	}
	if info, err := os.Stat(destination); err == nil && info.IsDir() {
		return Validation{}, base.Usagef("-as: %s is a directory: add the name of the file", destination)
	}
	if _, err := readfile.Regular(c.Args[0], config.MaxFileSize); err != nil {
		return Validation{}, err
	}
	s.Staged = config.Staged{File: c.Args[0], Destination: destination}
	c.Args = nil
	if !s.Given() {
		s.ConfigDirs = []string{filepath.Dir(destination)}
	}
	return validateHost(c, s, listen)
}

// validateBundle checks directories for apply.
func validateBundle(c *base.Command, s *base.Source) (Validation, error) {
	if err := s.Resolve(c); err != nil {
		return Validation{}, err
	}
	_, jobs, diags := config.Pack(s.ConfigDirs, sourcesFor(&api.Definitions{}))
	result := newValidation(diags)
	result.Jobs = len(jobs)
	return result, nil
}

func newValidation(diags config.Diagnostics) Validation {
	return Validation{
		Errors:      len(diags.Errors()),
		Warnings:    len(diags.Warnings()),
		Diagnostics: append(config.Diagnostics{}, diags...), // never null in JSON
	}
}
