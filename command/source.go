package command

import (
	"os"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/agent"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/internal/readfile"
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

// loadSigners reads the public keys in the file that an option names.
func loadSigners(option, file string) ([]config.Signer, error) {
	text, err := readfile.Any(file, config.MaxSignersSize)
	if err != nil {
		return nil, failf("%s: %v", option, err)
	}
	signers, diags := config.ParseSigners(file, text)
	if diags.HasErrors() {
		return nil, diags
	}
	return signers, nil
}
