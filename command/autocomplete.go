package command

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
