package command

import (
	"cmp"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/internal/shell"
)

// daemonOptions lists the options of the Python daemon, which has no subcommands, and whether each takes a value.
var daemonOptions = map[string]bool{"config": true, "log-level": true, "validate-config": false, "job-set-id": false, "version": false, "help": false}

var daemonShort = map[byte]string{'c': "config", 'l': "log-level", 'v': "validate-config", 'h': "help"}

// daemonLevels maps the daemon's log levels to those of the agent.
var daemonLevels = map[string]string{"DEBUG": "debug", "INFO": "info", "WARNING": "warn", "ERROR": "error", "CRITICAL": "error"}

// parseDaemonOptions returns the options by long name; switches have the value "true". As in the daemon,
// short options can be combined and have their value attached, and long ones can be abbreviated.
func parseDaemonOptions(args []string) (options map[string]string, err error) {
	options = map[string]string{}
	for len(args) > 0 {
		arg := args[0]
		args = args[1:]
		var name, value string
		var attached bool
		switch {
		case arg == "-version":
			name = "version"
		case strings.HasPrefix(arg, "--"):
			name, value, attached = strings.Cut(arg[2:], "=")
			if name, err = expandOption(name); err != nil {
				return nil, err
			}
		case len(arg) < 2 || arg[0] != '-':
			return nil, base.Usagef("unexpected argument %q: options come after the command", arg)
		case daemonShort[arg[1]] == "":
			return nil, misplacedOption(arg)
		default:
			name = daemonShort[arg[1]]
			if rest := arg[2:]; rest != "" && daemonOptions[name] {
				value, attached = strings.TrimPrefix(rest, "="), true
			} else if rest != "" {
				args = append([]string{"-" + rest}, args...)
			}
		}
		switch takesValue := daemonOptions[name]; {
		case !takesValue && attached:
			return nil, base.Usagef("--%s takes no value", name)
		case !takesValue:
			options[name] = "true"
		case attached:
			options[name] = value
		case len(args) == 0:
			return nil, base.Usagef("missing value for %s", arg)
		default:
			options[name], args = args[0], args[1:]
		}
	}
	return options, nil
}

// expandOption returns the only long option that starts with prefix.
func expandOption(prefix string) (string, error) {
	found := slices.DeleteFunc(slices.Sorted(maps.Keys(daemonOptions)), func(name string) bool { return !strings.HasPrefix(name, prefix) })
	switch {
	case prefix == "" || len(found) == 0:
		return "", misplacedOption("--" + prefix)
	case len(found) > 1:
		return "", base.Usagef("--%s could be --%s", prefix, strings.Join(found, " or --"))
	}
	return found[0], nil
}

// translate converts a command line without a command to the equivalent command, and prints that as a
// hint.
func translate(args []string, env base.Env) ([]string, error) {
	o, err := parseDaemonOptions(args)
	level, validate, jobSetID := o["log-level"], o["validate-config"] != "", o["job-set-id"] != ""
	switch {
	case err != nil:
		return nil, err
	case o["help"] != "":
		return []string{"-help"}, nil
	case level != "" && daemonLevels[level] == "":
		return nil, base.Usagef("unknown log level %q: must be one of DEBUG, INFO, WARNING, ERROR, CRITICAL", level)
	case o["version"] != "":
		return []string{"version"}, nil
	case validate && o["config"] == "" && !jobSetID:
		// In most programs -v prints the version, so do not take it as a check of the default directory.
		return nil, base.Usagef("-v without other options is ambiguous").WithHint("use: yacron2 validate, or: yacron2 version")
	}
	daemonDir := env.ConfigDirs[len(env.ConfigDirs)-1]
	option, path := "-config-file", cmp.Or(o["config"], daemonDir)
	switch info, err := os.Stat(path); {
	case err != nil && path == daemonDir:
		return nil, base.Failf("no configuration found in %s", daemonDir).WithHint("use: yacron2 agent -config-dir DIR")
	case err == nil && info.IsDir():
		option = "-config-dir"
	}
	out := []string{"agent", option, path}
	switch {
	case jobSetID:
		out = []string{"validate", "-job-set-id", option, path}
	case validate:
		out = []string{"validate", option, path}
	case level != "":
		out = append(out, "-log-level", daemonLevels[level])
	}
	env.Hintf("legacy syntax; the current form is: yacron2 %s", shell.Join(out...))
	return out, nil
}
