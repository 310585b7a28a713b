package control

import (
	"maps"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/shell"
)

// placeholder stands for a value that the user must fill in. A shell rejects a line that ends with it.
const placeholder = "<value>"

// commandLine returns a line of the same command for the same job and agent, with the same kind of output. set is the
// result of setOptions.
func (c *jobRun) commandLine(options, set []string) string {
	args := slices.Concat([]string{"yacron2"}, strings.Fields(c.Name), []string{c.Job}, options)
	var last []string // A name that looks like an option must follow all options.
	if shell.LooksLikeOption(c.Job) {
		args = slices.Concat([]string{"yacron2"}, strings.Fields(c.Name), options)
		last = []string{"--", shell.Join(c.Job)}
	}
	if c.wait {
		args = append(args, "-wait")
	}
	for _, name := range []string{"format", "address", "ca-file"} {
		if c.Flags.Given(name) {
			args = append(args, "-"+name, c.Flags.Lookup(name).Value.String())
		}
	}
	words := append([]string{shell.Join(args...)}, set...)
	if c.HasToken {
		words = append(words, "-token "+placeholder)
	}
	return strings.Join(append(words, last...), " ")
}

// setOptions returns -set options, quoted for a shell. The names in hidden and the values that cannot be printed get a
// placeholder, and come last.
func setOptions(values map[string]string, hidden []string) (options []string) {
	hidden = slices.Clone(hidden)
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if value := values[name]; render.Plain(value) != value {
			hidden = append(hidden, name)
		} else {
			options = append(options, shell.Join("-set", name+"="+value))
		}
	}
	slices.Sort(hidden)
	for _, name := range slices.Compact(hidden) {
		options = append(options, shell.Join("-set", name+"=")+placeholder)
	}
	return options
}
