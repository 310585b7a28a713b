package command

import (
	"context"
	"flag"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/mitchellh/cli"

	"github.com/yacron2/yacron2/internal/jobset"
)

// command is one command of the program: its help, its options and its state during a run.
type command struct {
	Env
	name     string // as typed after the program's name
	uses     agentUse
	takes    argument // its positional arguments
	synopsis string   // what it does, in a few words
	usage    string   // what follows the name
	examples string   // the first paragraph of the help, or ""
	text     string   // of the help
	flags    flagSet
	run      action

	args      []string // positional arguments
	job       string   // the argument of a command that takes a job
	selecting selectionOptions
	selection jobset.Selection // of a command that takes a set of jobs
	format    string
	csv       bool // -format may be csv
	nodeOnly  bool // -cluster=false
	connection

	timeOptions []*timeOption

	misuseFails      bool // invalid usage gives exitFailed, because exitMisuse has another meaning
	namesOtherAgents bool // in its result, so that checkOneAgent need not warn
}

// action runs a command after its options are parsed.
type action func(context.Context) error

// argument says which positional arguments a command accepts.
type argument int

const (
	argNone argument = iota
	argJob
	argJobs     // one job, or none
	argJobPaths // one job, and any number of paths
	argJobSet   // any number of names or patterns, which -label narrows
	argNode     // one node, or none
	argNodeTags // a node, and its tags as one word
	argPaths
	argShell
	argToken
	argSubcommand
)

var (
	_ cli.CommandAutocomplete = (*command)(nil)
	_ cli.CommandHelpTemplate = (*command)(nil)
)

// newCommand returns a command. define adds the help and the options of the command, and returns its action.
func newCommand(env Env, name string, uses agentUse, takes argument, define func(*command) action) *command {
	c := &command{Env: env, name: name, uses: uses, takes: takes, flags: flagSet{flag.NewFlagSet(name, flag.ContinueOnError)}}
	c.flags.SetOutput(io.Discard)
	c.run = define(c)
	c.acceptTimeWords()
	if uses != noAgent {
		c.clientFlags()
	}
	if name != "agent" { // Unit files and images override an option by appending it.
		c.flags.forbidRepeats()
	}
	return c
}

// listSubcommand adds a line about other to the help, if other is a direct subcommand.
func (c *command) listSubcommand(other *command) {
	if word, ok := strings.CutPrefix(other.name, c.name+" "); ok && !strings.Contains(word, " ") {
		c.text += fmt.Sprintf("\n  %-10s %s", word, other.synopsis)
	}
}

// describe sets the help of the command.
func (c *command) describe(synopsis, usage, text string) {
	c.synopsis, c.usage, c.text = synopsis, usage, text
}

// Synopsis returns what the command does in a few words.
func (c *command) Synopsis() string { return c.synopsis }

// HelpTemplate keeps package cli from adding to the help.
func (c *command) HelpTemplate() string { return "{{.Help}}" }

// Run parses the arguments and executes the command.
func (c *command) Run(args []string) int {
	// Look for -detailed-exitcode before parsing, because parsing may fail at an earlier option or at a misspelling
	// of this option.
	c.misuseFails = c.flags.Lookup(detailedExitcode) != nil &&
		slices.ContainsFunc(args, func(arg string) bool { return strings.HasPrefix(arg, "-") && strings.Contains(arg, "-detailed") })
	if err := c.parse(args); err != nil {
		return c.report(err)
	}
	if c.uses != noAgent {
		if err := c.connect(context.Background()); err != nil {
			return c.report(err)
		}
		defer c.disconnect()
		if err := c.checkOneAgent(); err != nil {
			return c.report(err)
		}
	}
	return c.report(c.run(context.Background()))
}

// parse reads and checks the options and arguments.
func (c *command) parse(args []string) error {
	if c.takes == argSubcommand {
		c.args = args
		return nil
	}
	for args = c.joinTimeWords(args); len(args) > 0; {
		if err := c.flags.Parse(args); err != nil {
			return c.flagError(err)
		}
		// Package flag stops at the first argument, but options may follow it, except after --.
		rest, n := c.flags.Args(), min(1, c.flags.NArg())
		if read := len(args) - len(rest); read > 0 && args[read-1] == "--" {
			n = len(rest)
		}
		c.args, args = append(c.args, rest[:n]...), rest[n:]
	}
	if err := c.flags.checkRepeats(); err != nil {
		return err
	}
	if err := c.resolveTimeWords(); err != nil {
		return err
	}
	most := 1
	switch c.takes {
	case argNone:
		most = 0
	case argNodeTags:
		most = 2
	case argPaths, argJobPaths, argJobSet:
		most = len(c.args)
	}
	if len(c.args) > 0 && (c.takes == argJob || c.takes == argJobs) {
		c.job = c.args[0]
	}
	if len(c.args) > 0 && c.takes == argJobPaths {
		c.job, c.args = c.args[0], c.args[1:]
	}
	switch {
	case len(c.args) > most:
		return c.unexpectedArgument(c.args[most])
	case c.flags.Lookup("format") != nil && c.format != formatTable && c.format != formatJSON && (!c.csv || c.format != formatCSV):
		return usagef("-format=%s: must be table%s or json", c.format, textIf(c.csv, ", csv"))
	case (c.takes == argJob || c.takes == argJobPaths) && c.job == "":
		return usagef("a job name is required")
	case c.takes == argJobSet:
		return c.parseSelection()
	}
	return nil
}

// The values of -format.
const (
	formatTable = "table"
	formatJSON  = "json"
	formatCSV   = "csv"
)

// formatFlag adds the choice between a table and JSON.
func (c *command) formatFlag() {
	c.flags.StringVar(&c.format, "format", formatTable, "`FORMAT` of the output: table or json.")
}

// show prints a result as JSON with -format=json, and otherwise calls text. If err is not nil, it
// only returns that.
func (c *command) show(result any, err error, text func()) error {
	switch {
	case err != nil:
		return err
	case c.format == formatJSON:
		return c.json(result, "  ")
	}
	text()
	return nil
}

// agentUse says what a command does with a running agent.
type agentUse int

const (
	noAgent agentUse = iota // the command has no client
	readsAgent
	changesAgent
)

const detailedExitcode = "detailed-exitcode"
