package command

import (
	"context"
	"os"
	"strings"

	"github.com/yacron2/yacron2/command/base"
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

func completionCommand(c *base.Command) base.Action {
	c.Describe("Print a shell completion script", "bash|zsh|fish", `
Prints a script that completes commands, options and job names. Job names come
from the agent at `+base.EnvAddress+`. To enable it in new shells:

  echo 'source <(yacron2 completion bash)' >> ~/.bashrc
  echo 'source <(yacron2 completion zsh)' >> ~/.zshrc
  yacron2 completion fish > ~/.config/fish/completions/yacron2.fish`)
	return func(context.Context) error {
		if len(c.Args) == 0 || shells[c.Args[0]] == "" {
			return base.Usagef("specify a shell: bash, zsh or fish")
		}
		path, err := os.Executable()
		if err == nil {
			c.Printf("%s", completionScript(c.Args[0], path))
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
