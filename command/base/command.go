package base

import (
	"context"
	"flag"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/mitchellh/cli"

	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/jobset"
)

// Command is one command of the program: its help, its options and its state during a run.
type Command struct {
	Env
	Name     string // as typed after the program's name
	uses     AgentUse
	Takes    Argument // its positional arguments
	synopsis string   // what it does, in a few words
	usage    string   // what follows the name
	Examples string   // the first paragraph of the help, or ""
	text     string   // of the help
	Flags    FlagSet
	run      Action

	Args      []string // positional arguments
	Job       string   // the argument of a command that takes a job
	Selecting SelectionOptions
	Selection jobset.Selection // of a command that takes a set of jobs
	Format    string           // the value of -format
	AllowsCSV bool             // -format may be csv
	NodeOnly  bool             // -cluster=false
	connection

	timeOptions []*timeOption

	// OnUnreachable replaces the error if Connect fails for a reason other than invalid usage. It may be nil.
	OnUnreachable func(error) error

	misuseFails      bool // invalid usage gives ExitFailed, because ExitMisuse has another meaning
	NamesOtherAgents bool // in its result, so that checkOneAgent need not warn
}

// Action runs a command after its options are parsed.
type Action func(context.Context) error

// Argument says which positional arguments a command accepts.
type Argument int

// The kinds of positional arguments.
const (
	ArgNone Argument = iota
	ArgJob
	ArgJobs     // one job, or none
	ArgJobPaths // one job, and any number of paths
	ArgJobSet   // any number of names or patterns, which -label narrows
	ArgNode     // one node, or none
	ArgNodeTags // a node, and its tags as one word
	ArgPaths
	ArgShell
	ArgToken
	ArgSubcommand
)

var (
	_ cli.CommandAutocomplete = (*Command)(nil)
	_ cli.CommandHelpTemplate = (*Command)(nil)
)

// New returns a command. define adds the help and the options of the command, and returns its action.
func New(env Env, name string, uses AgentUse, takes Argument, define func(*Command) Action) *Command {
	c := &Command{Env: env, Name: name, uses: uses, Takes: takes, Flags: FlagSet{flag.NewFlagSet(name, flag.ContinueOnError)}}
	c.Flags.SetOutput(io.Discard)
	c.run = define(c)
	c.acceptTimeWords()
	if uses != NoAgent {
		c.ClientFlags()
	}
	if name != "agent" { // Unit files and images override an option by appending it.
		c.Flags.forbidRepeats()
	}
	return c
}

// ListSubcommand adds a line about other to the help, if other is a direct subcommand.
func (c *Command) ListSubcommand(other *Command) {
	if word, ok := strings.CutPrefix(other.Name, c.Name+" "); ok && !strings.Contains(word, " ") {
		c.text += fmt.Sprintf("\n  %-10s %s", word, other.synopsis)
	}
}

// Describe sets the help of the command.
func (c *Command) Describe(synopsis, usage, text string) {
	c.synopsis, c.usage, c.text = synopsis, usage, text
}

// Synopsis returns what the command does in a few words.
func (c *Command) Synopsis() string { return c.synopsis }

// HelpTemplate keeps package cli from adding to the help.
func (c *Command) HelpTemplate() string { return "{{.Help}}" }

// Run parses the arguments and executes the command.
func (c *Command) Run(args []string) int {
	// Look for -detailed-exitcode before parsing, because parsing may fail at an earlier option or at a misspelling
	// of this option.
	c.misuseFails = c.Flags.Lookup(DetailedExitcode) != nil &&
		slices.ContainsFunc(args, func(arg string) bool { return strings.HasPrefix(arg, "-") && strings.Contains(arg, "-detailed") })
	if err := c.Parse(args); err != nil {
		return c.Report(err)
	}
	if c.uses != NoAgent {
		if err := c.Connect(context.Background()); err != nil {
			return c.Report(c.connectError(err))
		}
		defer c.Disconnect()
		if err := c.checkOneAgent(); err != nil {
			return c.Report(err)
		}
	}
	return c.Report(c.run(context.Background()))
}

func (c *Command) connectError(err error) error {
	if c.OnUnreachable == nil || c.Explain(err).Code == ExitMisuse {
		return err
	}
	return c.OnUnreachable(err)
}

// Parse reads and checks the options and arguments.
func (c *Command) Parse(args []string) error {
	if c.Takes == ArgSubcommand {
		c.Args = args
		return nil
	}
	for args = c.joinTimeWords(args); len(args) > 0; {
		if err := c.Flags.Parse(args); err != nil {
			return c.flagError(err)
		}
		// Package flag stops at the first argument, but options may follow it, except after --.
		rest, n := c.Flags.Args(), min(1, c.Flags.NArg())
		if read := len(args) - len(rest); read > 0 && args[read-1] == "--" {
			n = len(rest)
		}
		c.Args, args = append(c.Args, rest[:n]...), rest[n:]
	}
	if err := c.Flags.checkRepeats(); err != nil {
		return err
	}
	if err := c.resolveTimeWords(); err != nil {
		return err
	}
	most := 1
	switch c.Takes {
	case ArgNone:
		most = 0
	case ArgNodeTags:
		most = 2
	case ArgPaths, ArgJobPaths, ArgJobSet:
		most = len(c.Args)
	}
	if len(c.Args) > 0 && (c.Takes == ArgJob || c.Takes == ArgJobs) {
		c.Job = c.Args[0]
	}
	if len(c.Args) > 0 && c.Takes == ArgJobPaths {
		c.Job, c.Args = c.Args[0], c.Args[1:]
	}
	switch {
	case len(c.Args) > most:
		return c.unexpectedArgument(c.Args[most])
	case c.Flags.Lookup("format") != nil && c.Format != FormatTable && c.Format != FormatJSON && (!c.AllowsCSV || c.Format != FormatCSV):
		return Usagef("-format=%s: must be table%s or json", c.Format, render.If(c.AllowsCSV, ", csv"))
	case (c.Takes == ArgJob || c.Takes == ArgJobPaths) && c.Job == "":
		return Usagef("a job name is required")
	case c.Takes == ArgJobSet:
		return c.parseSelection()
	}
	return nil
}

// The values of -format.
const (
	FormatTable = "table"
	FormatJSON  = "json"
	FormatCSV   = "csv"
)

// FormatFlag adds the choice between a table and JSON.
func (c *Command) FormatFlag() {
	c.Flags.StringVar(&c.Format, "format", FormatTable, "`FORMAT` of the output: table or json.")
}

// Show prints a result as JSON with -format=json, and otherwise calls text. If err is not nil, it
// only returns that.
func (c *Command) Show(result any, err error, text func()) error {
	switch {
	case err != nil:
		return err
	case c.Format == FormatJSON:
		return c.JSON(result, "  ")
	}
	text()
	return nil
}

// AgentUse says what a command does with a running agent.
type AgentUse int

// The ways in which a command can use an agent.
const (
	NoAgent AgentUse = iota // the command has no client
	ReadsAgent
	ChangesAgent
)

// DetailedExitcode is the option with which "plan" reports changes in its exit code.
const DetailedExitcode = "detailed-exitcode"
