package command

import (
	"flag"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/internal/shell"
)

// optionGuesses is like commandGuesses, for options. The first option that the command has is suggested.
var optionGuesses = map[string][]string{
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
func (c *command) unknownOption(name string) error {
	if meant := c.likelyOption(name); meant != "" {
		return usagef("unknown option -%s, did you mean -%s?", name, meant)
	}
	err := usagef("unknown option -%s", name)
	if name == "since" || name == "from" {
		return err.withHint("to list the runs since a given time, use yacron2 runs -from=TIME")
	}
	return err
}

// likelyOption returns the option of the command that an unknown name may stand for, or "".
func (c *command) likelyOption(name string) string {
	var names []string
	c.flags.VisitAll(func(f *flag.Flag) { names = append(names, f.Name) })
	guesses, known := optionGuesses[name]
	if !known {
		return nearest(name, names)
	}
	for _, guess := range guesses {
		option, value, _ := strings.Cut(guess, "=")
		if slices.Contains(names, option) && (value != formatCSV || c.csv) {
			return guess
		}
	}
	return ""
}

// unexpectedArgument returns the error for a surplus argument, which is often the name of a job.
func (c *command) unexpectedArgument(arg string) error {
	meant := ""
	if mayBeJob := arg != "list" && !strings.HasPrefix(arg, "-"); mayBeJob && c.flags.Lookup("job") != nil {
		meant = suggestion("yacron2 " + c.name + " -job " + shell.Join(arg))
	}
	return usagef("unexpected argument %q%s", arg, meant)
}
