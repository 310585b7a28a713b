package command

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/mitchellh/cli"

	"github.com/yacron2/yacron2/command/sshrelay"
	"github.com/yacron2/yacron2/internal/version"
	"github.com/yacron2/yacron2/scheduler/container"
	jobrun "github.com/yacron2/yacron2/scheduler/run"
)

// commands returns all commands. Each group is followed by its subcommands.
func commands(env Env) (list []*Command) {
	add := func(name string, uses AgentUse, takes Argument, define func(*Command) Action) {
		c := New(env, name, uses, takes, define)
		c.Examples = examplesText(name)
		for _, parent := range list {
			parent.ListSubcommand(c)
		}
		list = append(list, c)
	}
	add("agent", NoAgent, ArgPaths, AgentCommand)
	add("status", ReadsAgent, ArgJobSet, statusCommand)
	add("dashboard", ChangesAgent, ArgNone, DashboardCommand)
	add("members", ReadsAgent, ArgNone, MembersCommand)
	add("leader", ReadsAgent, ArgNone, LeaderCommand)
	add("fleet", ReadsAgent, ArgNone, FleetCommand)
	add("node", NoAgent, ArgSubcommand, group("Take nodes out of service and back"))
	add("node drain", ChangesAgent, ArgNode, DrainCommand)
	add("node undrain", ChangesAgent, ArgNode, UndrainCommand)
	add("jobs", ReadsAgent, ArgJobSet, JobsCommand)
	add("logs", ReadsAgent, ArgJobSet, LogsCommand)
	add("why", ReadsAgent, ArgJob, WhyCommand)
	add("run", ChangesAgent, ArgJobSet, RunCommand)
	add("repair", ChangesAgent, ArgJobSet, RepairCommand)
	add("cancel", ChangesAgent, ArgJob, CancelCommand)
	add("pause", ChangesAgent, ArgJobSet, pauseCommand)
	add("resume", ChangesAgent, ArgJobSet, ResumeCommand)
	add("silence", ChangesAgent, ArgJobSet, SilenceCommand)
	add("unsilence", ChangesAgent, ArgJobSet, UnsilenceCommand)
	add("runs", ReadsAgent, ArgJobSet, RunsCommand)
	add("audit", ReadsAgent, ArgJobSet, AuditCommand)
	add("actions", ReadsAgent, ArgNone, ActionsCommand)
	add("events", ReadsAgent, ArgNone, EventsCommand)
	add("monitor", ReadsAgent, ArgNone, MonitorCommand)
	add("reload", ChangesAgent, ArgNone, ReloadCommand)
	add("plan", ReadsAgent, ArgPaths, PlanCommand)
	add("apply", ChangesAgent, ArgPaths, ApplyCommand)
	add("report", NoAgent, ArgSubcommand, group("Test notifications"))
	add("report test", ChangesAgent, ArgJobs, SendTestCommand)
	add("job", NoAgent, ArgSubcommand, group("Inspect and try jobs"))
	add("job show", ReadsAgent, ArgJob, JobShowCommand)
	add("job history", ReadsAgent, ArgJob, JobHistoryCommand)
	add("job try", NoAgent, ArgJobPaths, JobTryCommand)
	add("chain", NoAgent, ArgSubcommand, group("Inspect, start, retry and approve chains of jobs"))
	add("chain list", ReadsAgent, ArgNone, ChainListCommand)
	add("chain show", ReadsAgent, ArgJob, ChainShowCommand)
	add("chain run", ChangesAgent, ArgJob, ChainRunCommand)
	add("chain retry", ChangesAgent, ArgJob, ChainRetryCommand)
	add("chain approve", ChangesAgent, ArgJob, ChainApproveCommand)
	add("cluster", NoAgent, ArgSubcommand, group("Create a cluster, and add and remove nodes"))
	add("cluster init", NoAgent, ArgNone, InitCommand)
	add("cluster invite", ChangesAgent, ArgNode, InviteCommand)
	add("cluster join", NoAgent, ArgToken, JoinCommand)
	add("cluster remove", ChangesAgent, ArgNode, RemoveCommand)
	add("cluster demote", ChangesAgent, ArgNode, DemoteCommand)
	add("cluster promote", ChangesAgent, ArgNode, PromoteCommand)
	add("cluster tag", ChangesAgent, ArgNodeTags, TagCommand)
	add("cluster leave", ChangesAgent, ArgNone, LeaveCommand)
	add("cluster recover", ChangesAgent, ArgNone, RecoverCommand)
	add("snapshot", NoAgent, ArgSubcommand, group("Back up and restore the history"))
	add("snapshot save", ReadsAgent, ArgPaths, SaveCommand)
	add("snapshot restore", ChangesAgent, ArgPaths, RestoreCommand)
	add("validate", NoAgent, ArgPaths, ValidateCommand)
	add("config", NoAgent, ArgSubcommand, group("Inspect a configuration"))
	add("config show", NoAgent, ArgPaths, ConfigShowCommand)
	add("config schema", NoAgent, ArgNone, ConfigSchemaCommand)
	add("next", NoAgent, ArgPaths, NextCommand)
	add("tls", NoAgent, ArgSubcommand, group("Create and inspect certificates"))
	add("tls ca", NoAgent, ArgSubcommand, group("Manage the cluster's certificate authority"))
	add("tls ca create", NoAgent, ArgNone, TLSCACreateCommand)
	add("tls cert", NoAgent, ArgSubcommand, group("Manage node certificates"))
	add("tls cert create", NoAgent, ArgNone, TLSCertCreateCommand)
	add("tls inspect", NoAgent, ArgPaths, TLSInspectCommand)
	add("token", NoAgent, ArgSubcommand, group("Create tokens for the HTTP API"))
	add("token create", NoAgent, ArgNone, TokenCreateCommand)
	add("size", NoAgent, ArgNone, SizeCommand)
	add("completion", NoAgent, ArgShell, completionCommand)
	add("version", NoAgent, ArgNone, versionCommand)
	return list
}

// Run executes the command line args, without the program's name, and returns the
// exit code.
func Run(args []string, env Env) int {
	if code, isHelper := jobrun.SessionHelper(args); isHelper {
		return code
	}
	if code, isHelper := container.Helper(args); isHelper {
		return code
	}
	root, all := &Command{Env: env}, commands(env)
	if slices.Equal(args, []string{sshrelay.Command}) {
		return serveRelay(root)
	}
	completes := env.Getenv("COMP_LINE") != ""
	if !completes && len(args) == 0 {
		_, _ = fmt.Fprintln(env.Stderr, overview(all))
		return ExitMisuse
	}
	if !completes && slices.Equal(args, []string{"help", "all"}) {
		root.Printf("%s\n", listCommands(all, topics...))
		return ExitOK
	}
	if !completes && args[0] == "help" {
		args = append(slices.Clone(args[1:]), helpFlags[0])
	}
	if !completes && strings.HasPrefix(args[0], "-") && !slices.Contains(helpFlags, args[0]) {
		var err error
		if args, err = translate(args, env); err != nil {
			return root.Report(err)
		}
	}

	program := cli.NewCLI("yacron2", "")
	program.Args, program.Commands = args, map[string]cli.CommandFactory{}
	program.HelpWriter, program.ErrorWriter = env.Stdout, env.Stderr
	program.HelpFunc = func(map[string]cli.CommandFactory) string { return overview(all) }
	program.Autocomplete = completes // otherwise there would be options that edit the user's files
	for _, c := range all {
		program.Commands[c.Name] = func() (cli.Command, error) { return c, nil }
	}
	for word, name := range jobAliases {
		program.Commands["job "+word] = program.Commands[name]
	}
	if name := program.Subcommand(); !completes && name != "" && program.Commands[name] == nil {
		return root.Report(unknownCommand(all, name))
	}
	code, err := program.Run()
	if err != nil {
		return root.Report(err)
	}
	return code
}

// jobAliases maps the words that may also be typed after "job" to their commands.
var jobAliases = map[string]string{"list": "jobs", "logs": "logs", "run": "run", "cancel": "cancel", "pause": "pause", "resume": "resume"}

// group defines a command that only contains subcommands. It runs if what follows is none of them.
func group(synopsis string) func(*Command) Action {
	return func(c *Command) Action {
		c.Describe(synopsis, "SUBCOMMAND [options] [arguments]", synopsis+".\n\nSubcommands:\n")
		return func(context.Context) error {
			if len(c.Args) == 0 {
				_, _ = fmt.Fprintln(c.Stderr, c.Help())
				return ExitCode(ExitMisuse)
			}
			return Usagef("yacron2 %s has no subcommand %q%s", c.Name, c.Args[0], suggestCommand(commands(c.Env), c.Name, c.Args[0])).
				WithHint("yacron2 %s -help lists the subcommands", c.Name)
		}
	}
}

func versionCommand(c *Command) Action {
	c.Describe("Print the version of this program", "", "Prints the version number. Needs no configuration or agent.")
	return func(context.Context) error {
		c.Printf("%s\n", version.Version)
		return nil
	}
}

// serveRelay is the hidden command that ssh starts on the host.
func serveRelay(c *Command) int {
	return c.Report(sshrelay.Serve(context.Background(), c.Stdin, c.Stdout, c.ChooseForRelay))
}
