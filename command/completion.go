package command

import (
	"context"
	"flag"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/posener/complete"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/shell"
)

// shells maps each shell to its script; PATH stands for this program. A shell asks by
// calling the program with the line so far in the variable COMP_LINE.
var shells = map[string]string{
	"bash": "complete -C PATH yacron2\n",
	// bashcompinit needs compdef, which many .zshrc files do not load.
	"zsh": `(( $+functions[compdef] )) || { autoload -Uz compinit && compinit -i }
autoload -Uz bashcompinit && bashcompinit
complete -o nospace -C PATH yacron2
`,
	"fish": `function __complete_yacron2
    set -lx COMP_LINE (commandline -cp)
    PATH
end
complete -f -c yacron2 -a "(__complete_yacron2)"
`,
}

func completionCommand(c *command) action {
	c.describe("Print a shell completion script", "bash|zsh|fish", `
Prints a script that completes commands, options and job names. Job names come
from the agent at `+envAddress+`. To enable it in new shells:

  echo 'source <(yacron2 completion bash)' >> ~/.bashrc
  echo 'source <(yacron2 completion zsh)' >> ~/.zshrc
  yacron2 completion fish > ~/.config/fish/completions/yacron2.fish`)
	return func(context.Context) error {
		if len(c.args) == 0 || shells[c.args[0]] == "" {
			return usagef("specify a shell: bash, zsh or fish")
		}
		path, err := os.Executable()
		if err == nil {
			c.printf("%s", completionScript(c.args[0], path))
		}
		return err
	}
}

// completionScript returns the script of the named shell for the program at a path.
func completionScript(name, path string) string {
	if name != "fish" { // complete -C takes a command line, which is parsed again
		path = shell.Join(path)
	}
	return strings.ReplaceAll(shells[name], "PATH", shell.Join(path))
}

// AutocompleteArgs completes the arguments of the command.
func (c *command) AutocompleteArgs() complete.Predictor {
	switch c.takes {
	case argJob, argJobs, argJobSet:
		return complete.PredictFunc(c.predictJobs)
	case argJobPaths:
		return complete.PredictOr(complete.PredictFunc(c.predictJobs), complete.PredictFiles("*"))
	case argPaths:
		return complete.PredictFiles("*")
	case argShell:
		return complete.PredictSet("bash", "zsh", "fish")
	}
	return complete.PredictNothing
}

// AutocompleteFlags completes the options of the command and their values.
func (c *command) AutocompleteFlags() complete.Flags {
	flags := complete.Flags{"-help": complete.PredictNothing}
	c.flags.VisitAll(func(f *flag.Flag) { flags["-"+f.Name] = predictValue(f) })
	return flags
}

// predictValue chooses the completions for an option's value, based on the option's name and on the placeholder in
// its help text, such as FILE.
func predictValue(f *flag.Flag) complete.Predictor {
	switch value, _ := flag.UnquoteUsage(f); {
	case value == "":
		return complete.PredictNothing // of a switch
	case f.Name == "format" && strings.Contains(f.Usage, formatCSV):
		return complete.PredictSet(formatTable, formatJSON, formatCSV)
	case f.Name == "format":
		return complete.PredictSet(formatTable, formatJSON)
	case f.Name == "log-format":
		return complete.PredictSet("text", formatJSON)
	case f.Name == "log-level":
		return complete.PredictSet(api.LogLevels()...)
	case value == "DIR":
		return complete.PredictDirs("*")
	case value == "FILE":
		return complete.PredictFiles("*")
	}
	return complete.PredictAnything
}

// predictJobs completes the name of a job, if the agent responds within a second.
func (c *command) predictJobs(complete.Args) []string {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	jobs, _ := c.fetchJobs(ctx, api.JobQuery{}) // a shell cannot show errors
	return slices.Sorted(slices.Values(jobNames(jobs)))
}
