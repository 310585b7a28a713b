package command

import (
	"flag"
	"os"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/agent"
	"github.com/yacron2/yacron2/agent/config"
)

// sourceFlags are the options that name the configuration.
type sourceFlags struct{ agent.Options }

func (s *sourceFlags) add(fs *flag.FlagSet, env *Env) {
	fs.Func("config-dir", "`DIR` with configuration files, read in the order of their names, not recursively. May be repeated. "+
		"If there is neither -config-dir nor -config-file: "+strings.Join(env.ConfigDirs, ", or else ")+".", into(&s.ConfigDirs))
	fs.Func("config-file", "Configuration `FILE`. May be repeated.", into(&s.ConfigFiles))
}

// into returns the setter of an option that may be repeated.
func into(list *[]string) func(string) error {
	return func(value string) error {
		*list = append(*list, value)
		return nil
	}
}

// resolve adds the command's arguments, which are files and directories, or else uses the default.
func (s *sourceFlags) resolve(m *Meta) error {
	for _, path := range m.args {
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
	i := slices.IndexFunc(m.ConfigDirs, config.HasFiles)
	if i < 0 {
		i = slices.IndexFunc(m.ConfigDirs, func(dir string) bool { _, err := os.Stat(dir); return err == nil })
	}
	if i < 0 {
		return failf("no configuration found: neither %s exists", strings.Join(m.ConfigDirs, " nor ")).
			withHint("specify it with -config-dir or -config-file")
	}
	s.ConfigDirs = []string{m.ConfigDirs[i]}
	return nil
}

// load reads the configuration with agent.Load or agent.Explain, and ignores warnings.
func (s *sourceFlags) load(m *Meta, read func(agent.Options) (*config.Config, config.Diagnostics)) (*config.Config, error) {
	if err := s.resolve(m); err != nil {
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
	names := make([]string, len(jobs))
	for i, j := range jobs {
		if names[i] = nameOf(j); names[i] == name {
			return j, nil
		}
	}
	return job, failf("the configuration has no job %q%s", name, didYouMean(name, names))
}

// given reports whether a file or directory is named.
func (s *sourceFlags) given() bool { return len(s.ConfigDirs)+len(s.ConfigFiles) > 0 }
