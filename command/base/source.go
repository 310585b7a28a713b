package base

import (
	"os"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/agent"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/internal/readfile"
)

// Source holds the options that name the configuration.
type Source struct{ agent.Options }

// SourceFlags adds the options -config-dir and -config-file.
func (c *Command) SourceFlags() *Source {
	s := &Source{agent.Options{Account: c.Account}}
	c.Flags.List(&s.ConfigDirs, "config-dir", "`DIR` with configuration files, read in the order of their names, not recursively. May be repeated. "+
		"If no file or directory is named: "+strings.Join(c.ConfigDirs, ", or else ")+".")
	c.Flags.List(&s.ConfigFiles, "config-file", "Configuration `FILE`. May be repeated.")
	return s
}

// BundleFlag adds the option -bundle.
func (s *Source) BundleFlag(c *Command, usage string) {
	c.Flags.BoolVar(&s.AsBundle, "bundle", false, usage)
}

// Given reports whether a file or directory is named.
func (s *Source) Given() bool { return len(s.ConfigDirs)+len(s.ConfigFiles) > 0 }

// Resolve adds the command's arguments, which are files and directories, or else uses the default.
func (s *Source) Resolve(c *Command) error {
	if s.AsBundle {
		s.ConfigDirs = append(s.ConfigDirs, c.Args...)
		if len(s.ConfigDirs) == 0 || len(s.ConfigFiles) > 0 {
			return Usagef("-bundle requires one or more directories")
		}
		return nil
	}
	for _, path := range c.Args {
		if info, err := os.Stat(path); err == nil && info.IsDir() {
			s.ConfigDirs = append(s.ConfigDirs, path)
		} else {
			s.ConfigFiles = append(s.ConfigFiles, path)
		}
	}
	if s.Given() {
		return nil
	}
	return s.useDefault(c)
}

// useDefault chooses one of the default directories. It warns if another one has configuration files too, because the
// service may be reading that one.
func (s *Source) useDefault(c *Command) error {
	// A directory may exist for certificates and tokens only.
	i := slices.IndexFunc(c.ConfigDirs, config.HasFiles)
	if i < 0 {
		i = slices.IndexFunc(c.ConfigDirs, func(dir string) bool { _, err := os.Stat(dir); return err == nil })
	}
	if i < 0 {
		return Failf("no configuration found: neither %s exists", strings.Join(c.ConfigDirs, " nor ")).
			WithHint("specify it with -config-dir or -config-file")
	}
	s.ConfigDirs = []string{c.ConfigDirs[i]}
	for _, other := range c.ConfigDirs[i+1:] {
		if config.HasFiles(other) {
			c.Warnf("reading only %s, although %s has configuration files too", c.ConfigDirs[i], other)
			c.Hintf("the systemd unit and the image read only %[1]s; to do the same, add: -config-dir %[1]s", other)
		}
	}
	return nil
}

// Load reads the configuration with agent.Load or agent.Explain, and ignores warnings.
func (s *Source) Load(c *Command, read func(agent.Options) (*config.Config, config.Diagnostics)) (*config.Config, error) {
	if err := s.Resolve(c); err != nil {
		return nil, err
	}
	cfg, diags := read(s.Options)
	if diags.HasErrors() {
		return nil, diags
	}
	return cfg, nil
}

// LoadSigners reads the public keys in the file that an option names.
func LoadSigners(option, file string) ([]config.Signer, error) {
	text, err := readfile.Any(file, config.MaxSignersSize)
	if err != nil {
		return nil, Failf("%s: %v", option, err)
	}
	signers, diags := config.ParseSigners(file, text)
	if diags.HasErrors() {
		return nil, diags
	}
	return signers, nil
}
