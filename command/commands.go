package command

import (
	"context"
	"flag"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/mitchellh/cli"
)

// subcommand does the work of one command. A Meta is embedded in each.
type subcommand interface {
	meta() *Meta
	// about returns what the command does in a few words, what follows its name when it is
	// called, and the text of its help.
	about() (synopsis, usage, text string)
	flags(*flag.FlagSet) // adds the command's own options
	run(context.Context) error
}

// entry is one row of the command table.
type entry struct {
	name    string // words as typed
	section string // heading in the list of commands; "" for what is not listed
	subcommand
	args argument // its positional arguments
}

// argument is a kind of argument.
type argument int

const (
	argNone argument = iota
	argJob
	argJobs // one job, or none if options choose several
	argPaths
	argShell
	argSubcommand
)

// The headings of the list of commands, in order.
const (
	sectionRun     = "Run"
	sectionCluster = "With a running agent" // these commands have a client
	sectionFiles   = "Without an agent"
)

// entries returns all commands, in the order in which they are listed.
func entries(env Env) []entry {
	list := []entry{
		{"agent", sectionRun, &agentCommand{}, argNone},
		{"members", sectionCluster, &membersCommand{}, argNone},
		{"leader", sectionCluster, &leaderCommand{}, argNone},
		{"fleet", sectionCluster, &fleetCommand{}, argNone},
		{"why", sectionCluster, &whyCommand{}, argJob},
		{"events", sectionCluster, &eventsCommand{}, argNone},
		{"monitor", sectionCluster, &monitorCommand{}, argNone},
		{"reload", sectionCluster, &reloadCommand{}, argNone},
		{"report", "", &group{synopsis: "Test notifications"}, argSubcommand},
		{"report test", sectionCluster, &reportTestCommand{}, argJob},
		{"job", "", &group{synopsis: "Inspect, start, cancel and pause jobs"}, argSubcommand},
		{"job list", sectionCluster, &jobListCommand{}, argNone},
		{"job show", sectionCluster, &jobShowCommand{}, argJob},
		{"job history", sectionCluster, &jobHistoryCommand{}, argJob},
		{"job logs", sectionCluster, &jobLogsCommand{}, argJob},
		{"job run", sectionCluster, &jobRunCommand{}, argJob},
		{"job cancel", sectionCluster, &jobCancelCommand{}, argJob},
		{"job pause", sectionCluster, &jobPauseCommand{}, argJobs},
		{"job resume", sectionCluster, &jobResumeCommand{}, argJobs},
		{"chain", "", &group{synopsis: "Inspect, start, retry and approve chains of jobs"}, argSubcommand},
		{"chain list", sectionCluster, &chainListCommand{}, argNone},
		{"chain show", sectionCluster, &chainShowCommand{}, argJob},
		{"chain run", sectionCluster, &chainRunCommand{}, argJob},
		{"chain retry", sectionCluster, &chainRetryCommand{}, argJob},
		{"chain approve", sectionCluster, &chainApproveCommand{}, argJob},
		{"validate", sectionFiles, &validateCommand{}, argPaths},
		{"config", "", &group{synopsis: "Inspect a configuration"}, argSubcommand},
		{"config show", sectionFiles, &configShowCommand{}, argPaths},
		{"next", sectionFiles, &nextCommand{}, argPaths},
		{"tls", "", &group{synopsis: "Create and inspect certificates"}, argSubcommand},
		{"tls ca", "", &group{synopsis: "Manage the cluster's certificate authority"}, argSubcommand},
		{"tls ca create", sectionFiles, &tlsCACreateCommand{}, argNone},
		{"tls cert", "", &group{synopsis: "Manage node certificates"}, argSubcommand},
		{"tls cert create", sectionFiles, &tlsCertCreateCommand{}, argNone},
		{"tls inspect", sectionFiles, &tlsInspectCommand{}, argPaths},
		{"size", sectionFiles, &sizeCommand{}, argNone},
		{"completion", sectionFiles, &completionCommand{}, argShell},
		{"version", sectionFiles, &versionCommand{}, argNone},
	}
	for _, e := range list {
		e.meta().Env, e.meta().name = env, e.name
	}
	return list
}

var (
	_ cli.CommandAutocomplete = entry{}
	_ cli.CommandHelpTemplate = entry{}
)

// Synopsis returns what the command does in a few words.
func (e entry) Synopsis() string {
	synopsis, _, _ := e.about()
	return synopsis
}

// Help returns how to call the command, what it does, and its options.
func (e entry) Help() string {
	_, usage, text := e.about()
	return help(strings.TrimSpace(e.name+" "+usage), text, e.flagSet())
}

// HelpTemplate keeps package cli from adding to the help.
func (e entry) HelpTemplate() string { return "{{.Help}}" }

// flagSet returns all options of the command. The set prints nothing itself.
func (e entry) flagSet() *flag.FlagSet {
	fs := flag.NewFlagSet(e.name, flag.ContinueOnError)
	fs.SetOutput(io.Discard)
	e.flags(fs)
	if e.section == sectionCluster {
		e.meta().clientFlags(fs)
	}
	return fs
}

// Run parses the arguments and executes the command.
func (e entry) Run(args []string) int { return e.meta().report(e.execute(args)) }

func (e entry) execute(args []string) error {
	m := e.meta()
	most := len(args)
	switch e.args {
	case argSubcommand:
		m.args = args
		return e.run(context.Background())
	case argNone:
		most = 0
	case argJob, argJobs, argShell:
		most = 1
	}
	if err := m.parse(e.flagSet(), args, most); err != nil {
		return err
	}
	if e.args == argJob && (len(m.args) == 0 || m.args[0] == "") {
		return usagef("a job name is required")
	}
	if e.section == sectionCluster {
		if err := m.connect(); err != nil {
			return err
		}
		defer m.client.Close()
	}
	return e.run(context.Background())
}

// Run executes the command line args, without the program's name, and returns the
// exit code.
func Run(args []string, env Env) int {
	m := &Meta{Env: env}
	completes := env.Getenv("COMP_LINE") != ""
	if len(args) == 0 && !completes {
		_, _ = fmt.Fprintln(env.Stderr, overview())
		return exitMisuse
	}
	if !completes && args[0] == "help" {
		args = append(slices.Clone(args[1:]), helpFlags[0])
	}
	if !completes && strings.HasPrefix(args[0], "-") && !slices.Contains(helpFlags, args[0]) {
		var err error
		if args, err = translate(args, env); err != nil {
			return m.report(err)
		}
	}

	commands := map[string]cli.CommandFactory{}
	var names []string
	for _, e := range entries(env) {
		commands[e.name] = func() (cli.Command, error) { return e, nil }
		names = append(names, e.name)
	}
	c := cli.NewCLI("yacron2", "")
	c.Args = args
	c.Commands = commands
	c.HelpFunc = func(map[string]cli.CommandFactory) string { return overview() }
	// Otherwise there would be options that edit the user's files.
	c.Autocomplete = completes
	c.HelpWriter, c.ErrorWriter = env.Stdout, env.Stderr

	if name := c.Subcommand(); !completes && name != "" && commands[name] == nil {
		return m.report(usagef("unknown command %q%s", name, didYouMean(name, names)))
	}
	code, err := c.Run()
	if err != nil {
		return m.report(err)
	}
	return code
}

// helpFlags request help in any position.
var helpFlags = []string{"-h", "-help", "--help"}

// overview lists the commands under their headings.
func overview() string {
	var b strings.Builder
	b.WriteString("Usage: yacron2 COMMAND [options] [arguments]\n\n" +
		"A cron agent, alone or as a cluster that runs each job once.\n")
	for _, section := range []string{sectionRun, sectionCluster, sectionFiles} {
		b.WriteString("\n" + section + ":\n")
		for _, e := range entries(Env{}) {
			if e.section == section {
				fmt.Fprintf(&b, "  %-15s  %s\n", e.name, e.Synopsis())
			}
		}
	}
	b.WriteString("\nyacron2 help COMMAND lists the options of a command.")
	return b.String()
}

// group is a command that only contains subcommands.
type group struct {
	Meta
	synopsis string
}

func (g *group) about() (synopsis, usage, text string) {
	text = g.synopsis + ".\n\nSubcommands:\n"
	for _, e := range g.below() {
		text += fmt.Sprintf("\n  %-10s %s", strings.TrimPrefix(e.name, g.name+" "), e.Synopsis())
	}
	return g.synopsis, "SUBCOMMAND [options] [arguments]", text
}

// below returns the subcommands, one level down.
func (g *group) below() []entry {
	return slices.DeleteFunc(entries(g.Env), func(e entry) bool {
		rest, ok := strings.CutPrefix(e.name, g.name+" ")
		return !ok || strings.Contains(rest, " ")
	})
}

// run is called only if what follows is none of the subcommands.
func (g *group) run(context.Context) error {
	if len(g.args) == 0 {
		_, usage, text := g.about()
		_, _ = fmt.Fprintln(g.Stderr, help(g.name+" "+usage, text, flag.NewFlagSet("", flag.ContinueOnError)))
		return exitCode(exitMisuse)
	}
	var names []string
	for _, e := range g.below() {
		names = append(names, strings.TrimPrefix(e.name, g.name+" "))
	}
	return usagef("yacron2 %s has no subcommand %q%s", g.name, g.args[0], didYouMean(g.args[0], names)).
		withHint("yacron2 %s -help lists the subcommands", g.name)
}
