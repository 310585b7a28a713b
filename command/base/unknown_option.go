package base

import (
	"flag"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/shell"
)

// OptionGuesses maps options that people know from other programs to those that do the same here. The first option
// that the command has is suggested.
var OptionGuesses = map[string][]string{
	"c":        {"config-dir"},
	"config":   {"config-dir"},
	"csv":      {"format=csv"},
	"duration": {"for"},
	"follow":   {"f"},
	"host":     {"node", "address"},
	"json":     {"format=json"},
	"limit":    {"n", "last"},
	"o":        {"format"},
	"output":   {"format"},
	"reason":   {"note"},
	"since":    {"from"},
	"tail":     {"n", "last"},
	"until":    {"to", "for"},
	"url":      {"address"},
	"v":        {"verbose"},
	"y":        {"yes"},
	"yes":      {"auto-approve"},
}

// unknownOption returns the error for an option that the command does not have.
func (c *Command) unknownOption(name string) error {
	if meant := c.likelyOption(name); meant != "" {
		return Usagef("unknown option -%s, did you mean -%s?", name, meant)
	}
	err := Usagef("unknown option -%s", name)
	if name == "since" || name == "from" {
		return err.WithHint("to list the runs since a given time, use yacron2 runs -from=TIME")
	}
	return err
}

// likelyOption returns the option of the command that an unknown name may stand for, or "".
func (c *Command) likelyOption(name string) string {
	var names []string
	c.Flags.VisitAll(func(f *flag.Flag) { names = append(names, f.Name) })
	guesses, known := OptionGuesses[name]
	if !known {
		return render.Nearest(name, names)
	}
	for _, guess := range guesses {
		option, value, _ := strings.Cut(guess, "=")
		if slices.Contains(names, option) && (value != FormatCSV || c.AllowsCSV) {
			return guess
		}
	}
	return ""
}

// unexpectedArgument returns the error for a surplus argument, which is often the name of a job.
func (c *Command) unexpectedArgument(arg string) error {
	meant := ""
	if mayBeJob := arg != "list" && !strings.HasPrefix(arg, "-"); mayBeJob && c.Flags.Lookup("job") != nil {
		meant = render.Suggestion("yacron2 " + c.Name + " -job " + shell.Join(arg))
	}
	return Usagef("unexpected argument %q%s", arg, meant)
}
