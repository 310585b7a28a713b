package base

import (
	"context"
	"flag"
	"slices"
	"strings"
	"time"

	"github.com/posener/complete"

	"github.com/yacron2/yacron2/api"
)

// AutocompleteArgs completes the arguments of the command.
func (c *Command) AutocompleteArgs() complete.Predictor {
	switch c.Takes {
	case ArgJob, ArgJobs, ArgJobSet:
		return complete.PredictFunc(c.predictJobs)
	case ArgJobPaths:
		return complete.PredictOr(complete.PredictFunc(c.predictJobs), complete.PredictFiles("*"))
	case ArgPaths:
		return complete.PredictFiles("*")
	case ArgShell:
		return complete.PredictSet("bash", "zsh", "fish")
	}
	return complete.PredictNothing
}

// AutocompleteFlags completes the options of the command and their values.
func (c *Command) AutocompleteFlags() complete.Flags {
	flags := complete.Flags{"-help": complete.PredictNothing}
	c.Flags.VisitAll(func(f *flag.Flag) { flags["-"+f.Name] = predictValue(f) })
	return flags
}

// predictValue chooses the completions for an option's value, based on the option's name and on the placeholder in
// its help text, such as FILE.
func predictValue(f *flag.Flag) complete.Predictor {
	switch value, _ := flag.UnquoteUsage(f); {
	case value == "":
		return complete.PredictNothing // of a switch
	case f.Name == "format" && strings.Contains(f.Usage, FormatCSV):
		return complete.PredictSet(FormatTable, FormatJSON, FormatCSV)
	case f.Name == "format":
		return complete.PredictSet(FormatTable, FormatJSON)
	case f.Name == "log-format":
		return complete.PredictSet("text", FormatJSON)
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
func (c *Command) predictJobs(complete.Args) []string {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	jobs, _ := c.FetchJobs(ctx, api.JobQuery{}) // a shell cannot show errors
	return slices.Sorted(slices.Values(JobNames(jobs)))
}
