package command

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/mitchellh/cli"

	"github.com/yacron2/yacron2/command/access"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/cluster"
	"github.com/yacron2/yacron2/command/control"
	"github.com/yacron2/yacron2/command/daemon"
	"github.com/yacron2/yacron2/command/deploy"
	"github.com/yacron2/yacron2/command/nodes"
	"github.com/yacron2/yacron2/command/pause"
	"github.com/yacron2/yacron2/command/query"
	"github.com/yacron2/yacron2/command/report"
	"github.com/yacron2/yacron2/command/snapshot"
	"github.com/yacron2/yacron2/command/sshrelay"
	"github.com/yacron2/yacron2/command/status"
	"github.com/yacron2/yacron2/internal/version"
	"github.com/yacron2/yacron2/scheduler/container"
	jobrun "github.com/yacron2/yacron2/scheduler/run"
)

// commands returns all commands. Each group is followed by its subcommands.
func commands(env base.Env) (list []*base.Command) {
	var agentCommands []string
	add := func(name string, uses base.AgentUse, takes base.Argument, define func(*base.Command) base.Action) {
		c := base.New(env, name, uses, takes, define)
		c.Examples = examplesText(name)
		for _, parent := range list {
			parent.ListSubcommand(c)
		}
		list = append(list, c)
		if uses != base.NoAgent {
			agentCommands = append(agentCommands, name)
		}
	}
	add("agent", base.NoAgent, base.ArgPaths, daemon.AgentCommand)
	add("status", base.ReadsAgent, base.ArgJobSet, status.Command)
	add("dashboard", base.ChangesAgent, base.ArgNone, access.DashboardCommand)
	add("members", base.ReadsAgent, base.ArgNone, nodes.MembersCommand)
	add("leader", base.ReadsAgent, base.ArgNone, nodes.LeaderCommand)
	add("fleet", base.ReadsAgent, base.ArgNone, nodes.FleetCommand)
	add("node", base.NoAgent, base.ArgSubcommand, group("Take nodes out of service and back"))
	add("node drain", base.ChangesAgent, base.ArgNode, nodes.DrainCommand)
	add("node undrain", base.ChangesAgent, base.ArgNode, nodes.UndrainCommand)
	add("jobs", base.ReadsAgent, base.ArgJobSet, query.JobsCommand)
	add("logs", base.ReadsAgent, base.ArgJobSet, query.LogsCommand)
	add("why", base.ReadsAgent, base.ArgJob, query.WhyCommand)
	add("run", base.ChangesAgent, base.ArgJobSet, control.RunCommand)
	add("repair", base.ChangesAgent, base.ArgJobSet, control.RepairCommand)
	add("cancel", base.ChangesAgent, base.ArgJob, control.CancelCommand)
	add("pause", base.ChangesAgent, base.ArgJobSet, pause.Command)
	add("resume", base.ChangesAgent, base.ArgJobSet, pause.ResumeCommand)
	add("silence", base.ChangesAgent, base.ArgJobSet, pause.SilenceCommand)
	add("unsilence", base.ChangesAgent, base.ArgJobSet, pause.UnsilenceCommand)
	add("runs", base.ReadsAgent, base.ArgJobSet, query.RunsCommand)
	add("audit", base.ReadsAgent, base.ArgJobSet, query.AuditCommand)
	add("actions", base.ReadsAgent, base.ArgNone, query.ActionsCommand)
	add("events", base.ReadsAgent, base.ArgNone, query.EventsCommand)
	add("monitor", base.ReadsAgent, base.ArgNone, query.MonitorCommand)
	add("reload", base.ChangesAgent, base.ArgNone, deploy.ReloadCommand)
	add("plan", base.ReadsAgent, base.ArgPaths, deploy.PlanCommand)
	add("apply", base.ChangesAgent, base.ArgPaths, deploy.ApplyCommand)
	add("report", base.NoAgent, base.ArgSubcommand, group("Test notifications"))
	add("report test", base.ChangesAgent, base.ArgJobs, report.SendTestCommand)
	add("job", base.NoAgent, base.ArgSubcommand, group("Inspect and try jobs"))
	add("job show", base.ReadsAgent, base.ArgJob, query.JobShowCommand)
	add("job history", base.ReadsAgent, base.ArgJob, query.JobHistoryCommand)
	add("job try", base.NoAgent, base.ArgJobPaths, deploy.JobTryCommand)
	add("chain", base.NoAgent, base.ArgSubcommand, group("Inspect, start, retry and approve chains of jobs"))
	add("chain list", base.ReadsAgent, base.ArgNone, control.ChainListCommand)
	add("chain show", base.ReadsAgent, base.ArgJob, control.ChainShowCommand)
	add("chain run", base.ChangesAgent, base.ArgJob, control.ChainRunCommand)
	add("chain retry", base.ChangesAgent, base.ArgJob, control.ChainRetryCommand)
	add("chain approve", base.ChangesAgent, base.ArgJob, control.ChainApproveCommand)
	add("cluster", base.NoAgent, base.ArgSubcommand, group("Create a cluster, and add and remove nodes"))
	add("cluster init", base.NoAgent, base.ArgNone, cluster.InitCommand)
	add("cluster invite", base.ChangesAgent, base.ArgNode, cluster.InviteCommand)
	add("cluster join", base.NoAgent, base.ArgToken, cluster.JoinCommand)
	add("cluster remove", base.ChangesAgent, base.ArgNode, cluster.RemoveCommand)
	add("cluster demote", base.ChangesAgent, base.ArgNode, cluster.DemoteCommand)
	add("cluster promote", base.ChangesAgent, base.ArgNode, cluster.PromoteCommand)
	add("cluster tag", base.ChangesAgent, base.ArgNodeTags, cluster.TagCommand)
	add("cluster leave", base.ChangesAgent, base.ArgNone, cluster.LeaveCommand)
	add("cluster recover", base.ChangesAgent, base.ArgNone, cluster.RecoverCommand)
	add("snapshot", base.NoAgent, base.ArgSubcommand, group("Back up and restore the history"))
	add("snapshot save", base.ReadsAgent, base.ArgPaths, snapshot.SaveCommand)
	add("snapshot restore", base.ChangesAgent, base.ArgPaths, snapshot.RestoreCommand)
	add("validate", base.NoAgent, base.ArgPaths, deploy.ValidateCommand)
	add("config", base.NoAgent, base.ArgSubcommand, group("Inspect a configuration"))
	add("config show", base.NoAgent, base.ArgPaths, deploy.ConfigShowCommand)
	add("config schema", base.NoAgent, base.ArgNone, deploy.ConfigSchemaCommand)
	add("next", base.NoAgent, base.ArgPaths, deploy.NextCommand)
	add("tls", base.NoAgent, base.ArgSubcommand, group("Create and inspect certificates"))
	add("tls ca", base.NoAgent, base.ArgSubcommand, group("Manage the cluster's certificate authority"))
	add("tls ca create", base.NoAgent, base.ArgNone, access.TLSCACreateCommand)
	add("tls cert", base.NoAgent, base.ArgSubcommand, group("Manage node certificates"))
	add("tls cert create", base.NoAgent, base.ArgNone, access.TLSCertCreateCommand)
	add("tls inspect", base.NoAgent, base.ArgPaths, access.TLSInspectCommand)
	add("token", base.NoAgent, base.ArgSubcommand, group("Create tokens for the HTTP API"))
	add("token create", base.NoAgent, base.ArgNone, access.TokenCreateCommand)
	add("size", base.NoAgent, base.ArgNone, cluster.SizeCommand)
	add("completion", base.NoAgent, base.ArgShell, completionCommand)
	add("version", base.NoAgent, base.ArgNone, versionCommand)

	for word := range jobAliases {
		agentCommands = append(agentCommands, "job "+word)
	}
	for _, c := range list {
		c.AgentCommands = agentCommands
	}
	return list
}

// Run executes the command line args, without the program's name, and returns the
// exit code.
func Run(args []string, env base.Env) int {
	if code, isHelper := jobrun.SessionHelper(args); isHelper {
		return code
	}
	if code, isHelper := container.Helper(args); isHelper {
		return code
	}
	root, all := &base.Command{Env: env}, commands(env)
	if slices.Equal(args, []string{sshrelay.Command}) {
		return serveRelay(root)
	}
	completes := env.Getenv("COMP_LINE") != ""
	if !completes && len(args) == 0 {
		_, _ = fmt.Fprintln(env.Stderr, overview(all))
		return base.ExitMisuse
	}
	if !completes && slices.Equal(args, []string{"help", "all"}) {
		root.Printf("%s\n", listCommands(all, topics...))
		return base.ExitOK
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
func group(synopsis string) func(*base.Command) base.Action {
	return func(c *base.Command) base.Action {
		c.Describe(synopsis, "SUBCOMMAND [options] [arguments]", synopsis+".\n\nSubcommands:\n")
		return func(context.Context) error {
			if len(c.Args) == 0 {
				_, _ = fmt.Fprintln(c.Stderr, c.Help())
				return base.ExitCode(base.ExitMisuse)
			}
			return base.Usagef("yacron2 %s has no subcommand %q%s", c.Name, c.Args[0], suggestCommand(commands(c.Env), c.Name, c.Args[0])).
				WithHint("yacron2 %s -help lists the subcommands", c.Name)
		}
	}
}

func versionCommand(c *base.Command) base.Action {
	c.Describe("Print the version of this program", "", "Prints the version number. Needs no configuration or agent.")
	return func(context.Context) error {
		c.Printf("%s\n", version.Version)
		return nil
	}
}

// serveRelay is the hidden command that ssh starts on the host.
func serveRelay(c *base.Command) int {
	return c.Report(sshrelay.Serve(context.Background(), c.Stdin, c.Stdout, c.ChooseForRelay))
}
