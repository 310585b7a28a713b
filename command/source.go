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
type sourceFlags struct {
	dirs, files []string
}

func (s *sourceFlags) add(fs *flag.FlagSet, env *Env) {
	fs.Func("config-dir", "`DIR` with configuration files, read in the order of their names, not recursively. May be repeated. "+
		"If there is neither -config-dir nor -config-file: "+strings.Join(env.ConfigDirs, ", or else ")+".", into(&s.dirs))
	fs.Func("config-file", "Configuration `FILE`. May be repeated.", into(&s.files))
}

// into returns the setter of an option that may be repeated.
func into(list *[]string) func(string) error {
	return func(value string) error {
		*list = append(*list, value)
		return nil
	}
}

// addPaths adds paths of files and folders.
func (s *sourceFlags) addPaths(paths []string) {
	for _, path := range paths {
		if info, err := os.Stat(path); err == nil && info.IsDir() {
			s.dirs = append(s.dirs, path)
		} else {
			s.files = append(s.files, path)
		}
	}
}

// options returns what loads the configuration.
func (s *sourceFlags) options() agent.Options {
	return agent.Options{ConfigDirs: s.dirs, ConfigFiles: s.files}
}

// fill falls back to the default folders. If no configuration is found, it reports that and returns
// false.
func (s *sourceFlags) fill(m *Meta) bool {
	if len(s.dirs)+len(s.files) > 0 {
		return true
	}
	// A folder may exist for certificates and tokens only.
	i := slices.IndexFunc(m.ConfigDirs, config.HasFiles)
	if i < 0 {
		i = slices.IndexFunc(m.ConfigDirs, func(dir string) bool { _, err := os.Stat(dir); return err == nil })
	}
	if i >= 0 {
		s.dirs = []string{m.ConfigDirs[i]}
		return true
	}
	m.errorf("there is no configuration: neither %s exists", strings.Join(m.ConfigDirs, " nor "))
	m.hintf("name it with -config-dir or -config-file")
	return false
}

// failConfig shows all errors of a configuration and returns the exit code.
func (m *Meta) failConfig(diags config.Diagnostics) int {
	found := diags.Errors()
	_ = found.Render(m.Stderr)
	m.errorf("the configuration is not valid: %s", count(len(found), "error"))
	return exitFailed
}
