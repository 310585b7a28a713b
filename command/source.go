package command

import (
	"os"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/agent"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/internal/lists"
)

// source holds the options that name the configuration.
type source struct{ agent.Options }

func (c *command) sourceFlags() *source {
	s := &source{agent.Options{Account: c.Account}}
	c.flags.list(&s.ConfigDirs, "config-dir", "`DIR` with configuration files, read in the order of their names, not recursively. May be repeated. "+
		"If no file or directory is named: "+strings.Join(c.ConfigDirs, ", or else ")+".")
	c.flags.list(&s.ConfigFiles, "config-file", "Configuration `FILE`. May be repeated.")
	return s
}

// bundleFlag adds the option -bundle.
func (s *source) bundleFlag(c *command, usage string) {
	c.flags.BoolVar(&s.AsBundle, "bundle", false, usage)
}

// bundleUsage describes -bundle for the commands that only read the jobs.
const bundleUsage = "Read the directories as yacron2 apply would: as if they were copied into one, and without the accounts and files of a node."

// given reports whether a file or directory is named.
func (s *source) given() bool { return len(s.ConfigDirs)+len(s.ConfigFiles) > 0 }

// resolve adds the command's arguments, which are files and directories, or else uses the default.
func (s *source) resolve(c *command) error {
	if s.AsBundle {
		s.ConfigDirs = append(s.ConfigDirs, c.args...)
		if len(s.ConfigDirs) == 0 || len(s.ConfigFiles) > 0 {
			return usagef("-bundle requires one or more directories")
		}
		return nil
	}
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
	names := lists.Map(jobs, nameOf)
	if i := slices.Index(names, name); i >= 0 {
		return jobs[i], nil
	}
	return job, failf("the configuration has no job %q%s", name, didYouMean(name, names))
}
