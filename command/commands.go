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
func commands(env Env) (list []*command) {
	add := func(name string, uses agentUse, takes argument, define func(*command) action) {
		c := newCommand(env, name, uses, takes, define)
		c.examples = examplesText(name)
		for _, parent := range list {
			parent.listSubcommand(c)
		}
		list = append(list, c)
	}
	add("agent", noAgent, argPaths, agentCommand)
	add("status", readsAgent, argJobSet, statusCommand)
	add("dashboard", changesAgent, argNone, dashboardCommand)
	add("members", readsAgent, argNone, membersCommand)
	add("leader", readsAgent, argNone, leaderCommand)
	add("fleet", readsAgent, argNone, fleetCommand)
	add("node", noAgent, argSubcommand, group("Take nodes out of service and back"))
	add("node drain", changesAgent, argNode, nodeDrainCommand)
	add("node undrain", changesAgent, argNode, nodeUndrainCommand)
	add("jobs", readsAgent, argJobSet, jobListCommand)
	add("logs", readsAgent, argJobSet, jobLogsCommand)
	add("why", readsAgent, argJob, whyCommand)
	add("run", changesAgent, argJobSet, runCommand)
	add("repair", changesAgent, argJobSet, repairCommand)
	add("cancel", changesAgent, argJob, cancelCommand)
	add("pause", changesAgent, argJobSet, pauseCommand)
	add("resume", changesAgent, argJobSet, resumeCommand)
	add("silence", changesAgent, argJobSet, silenceCommand)
	add("unsilence", changesAgent, argJobSet, unsilenceCommand)
	add("runs", readsAgent, argJobSet, runsCommand)
	add("audit", readsAgent, argJobSet, auditCommand)
	add("actions", readsAgent, argNone, actionsCommand)
	add("events", readsAgent, argNone, eventsCommand)
	add("monitor", readsAgent, argNone, monitorCommand)
	add("reload", changesAgent, argNone, reloadCommand)
	add("plan", readsAgent, argPaths, planCommand)
	add("apply", changesAgent, argPaths, applyCommand)
	add("report", noAgent, argSubcommand, group("Test notifications"))
	add("report test", changesAgent, argJobs, reportTestCommand)
	add("job", noAgent, argSubcommand, group("Inspect and try jobs"))
	add("job show", readsAgent, argJob, jobShowCommand)
	add("job history", readsAgent, argJob, jobHistoryCommand)
	add("job try", noAgent, argJobPaths, jobTryCommand)
	add("chain", noAgent, argSubcommand, group("Inspect, start, retry and approve chains of jobs"))
	add("chain list", readsAgent, argNone, chainListCommand)
	add("chain show", readsAgent, argJob, chainShowCommand)
	add("chain run", changesAgent, argJob, chainRunCommand)
	add("chain retry", changesAgent, argJob, chainRetryCommand)
	add("chain approve", changesAgent, argJob, chainApproveCommand)
	add("cluster", noAgent, argSubcommand, group("Create a cluster, and add and remove nodes"))
	add("cluster init", noAgent, argNone, clusterInitCommand)
	add("cluster invite", changesAgent, argNode, clusterInviteCommand)
	add("cluster join", noAgent, argToken, clusterJoinCommand)
	add("cluster remove", changesAgent, argNode, clusterRemoveCommand)
	add("cluster demote", changesAgent, argNode, clusterDemoteCommand)
	add("cluster promote", changesAgent, argNode, clusterPromoteCommand)
	add("cluster tag", changesAgent, argNodeTags, clusterTagCommand)
	add("cluster leave", changesAgent, argNone, clusterLeaveCommand)
	add("cluster recover", changesAgent, argNone, clusterRecoverCommand)
	add("snapshot", noAgent, argSubcommand, group("Back up and restore the history"))
	add("snapshot save", readsAgent, argPaths, snapshotSaveCommand)
	add("snapshot restore", changesAgent, argPaths, snapshotRestoreCommand)
	add("validate", noAgent, argPaths, validateCommand)
	add("config", noAgent, argSubcommand, group("Inspect a configuration"))
	add("config show", noAgent, argPaths, configShowCommand)
	add("config schema", noAgent, argNone, configSchemaCommand)
	add("next", noAgent, argPaths, nextCommand)
	add("tls", noAgent, argSubcommand, group("Create and inspect certificates"))
	add("tls ca", noAgent, argSubcommand, group("Manage the cluster's certificate authority"))
	add("tls ca create", noAgent, argNone, tlsCACreateCommand)
	add("tls cert", noAgent, argSubcommand, group("Manage node certificates"))
	add("tls cert create", noAgent, argNone, tlsCertCreateCommand)
	add("tls inspect", noAgent, argPaths, tlsInspectCommand)
	add("token", noAgent, argSubcommand, group("Create tokens for the HTTP API"))
	add("token create", noAgent, argNone, tokenCreateCommand)
	add("size", noAgent, argNone, sizeCommand)
	add("completion", noAgent, argShell, completionCommand)
	add("version", noAgent, argNone, versionCommand)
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
	root, all := &command{Env: env}, commands(env)
	if slices.Equal(args, []string{sshrelay.Command}) {
		return serveRelay(root)
	}
	completes := env.Getenv("COMP_LINE") != ""
	if !completes && len(args) == 0 {
		_, _ = fmt.Fprintln(env.Stderr, overview(all))
		return exitMisuse
	}
	if !completes && slices.Equal(args, []string{"help", "all"}) {
		root.printf("%s\n", listCommands(all, topics...))
		return exitOK
	}
	if !completes && args[0] == "help" {
		args = append(slices.Clone(args[1:]), helpFlags[0])
	}
	if !completes && strings.HasPrefix(args[0], "-") && !slices.Contains(helpFlags, args[0]) {
		var err error
		if args, err = translate(args, env); err != nil {
			return root.report(err)
		}
	}

	program := cli.NewCLI("yacron2", "")
	program.Args, program.Commands = args, map[string]cli.CommandFactory{}
	program.HelpWriter, program.ErrorWriter = env.Stdout, env.Stderr
	program.HelpFunc = func(map[string]cli.CommandFactory) string { return overview(all) }
	program.Autocomplete = completes // otherwise there would be options that edit the user's files
	for _, c := range all {
		program.Commands[c.name] = func() (cli.Command, error) { return c, nil }
	}
	for word, name := range jobAliases {
		program.Commands["job "+word] = program.Commands[name]
	}
	if name := program.Subcommand(); !completes && name != "" && program.Commands[name] == nil {
		return root.report(unknownCommand(all, name))
	}
	code, err := program.Run()
	if err != nil {
		return root.report(err)
	}
	return code
}

// jobAliases maps the words that may also be typed after "job" to their commands.
var jobAliases = map[string]string{"list": "jobs", "logs": "logs", "run": "run", "cancel": "cancel", "pause": "pause", "resume": "resume"}

// group defines a command that only contains subcommands. It runs if what follows is none of them.
func group(synopsis string) func(*command) action {
	return func(c *command) action {
		c.describe(synopsis, "SUBCOMMAND [options] [arguments]", synopsis+".\n\nSubcommands:\n")
		return func(context.Context) error {
			if len(c.args) == 0 {
				_, _ = fmt.Fprintln(c.Stderr, c.Help())
				return exitCode(exitMisuse)
			}
			return usagef("yacron2 %s has no subcommand %q%s", c.name, c.args[0], suggestCommand(commands(c.Env), c.name, c.args[0])).
				withHint("yacron2 %s -help lists the subcommands", c.name)
		}
	}
}

func versionCommand(c *command) action {
	c.describe("Print the version of this program", "", "Prints the version number. Needs no configuration or agent.")
	return func(context.Context) error {
		c.printf("%s\n", version.Version)
		return nil
	}
}

// serveRelay is the hidden command that ssh starts on the host.
func serveRelay(c *command) int {
	return c.report(sshrelay.Serve(context.Background(), c.Stdin, c.Stdout, c.chooseForRelay))
}
