// Package command implements the command line of yacron2. Commands talk to a running agent only
// through package api.
//
// Start with commands.go. It contains the table of all commands, and [Run], which selects one and
// executes it. Each command is defined by a function such as whyCommand, which sets the help text,
// adds the options and returns the action to run. Commands get their streams, clock and environment
// variables from an [Env], so that tests can run them without starting a process.
//
// Results go to standard output, and everything else goes to standard error. The exit code is 0
// for success, 1 for failure and 2 for invalid usage. A command that answers a yes-or-no question
// also exits with 2 for no. The help of a command lists any other codes.
//
// # Files
//
// A command is in the file of the same name: "members" is in members.go, and "job try" is in
// job_try.go. A large command continues in files with the same prefix, and small subcommands share
// the file of their group, such as job.go. These are the exceptions:
//
//	cluster_setup.go   the code that "cluster init" and "cluster join" share
//	cluster_change.go  "cluster remove", "cluster leave" and "cluster recover"
//	cluster_role.go    "cluster promote", "cluster demote" and "cluster tag"
//	job_list.go        "jobs"
//	job_logs.go        "logs"
//	job_run.go         "run"
//	job_cancel.go      "cancel"
//	job_pause.go       "pause" and "resume"
//	commands.go        "version"
//
// Parsing and running a command:
//
//	command.go         the type command, which parses the arguments
//	help.go            the list of commands, the examples, and the layout of the help
//	flags.go           option types for lists, times and durations
//	time_bound.go      the ends of a time range, where a date stands for a whole day
//	suggest.go         suggestions for unknown commands, options and names
//	errors.go          exit codes, and errors with hints
//	env.go             Env, and printing to its streams
//	daemon_options.go  the command line of the Python daemon, such as -c DIR
//
// Code that several commands share:
//
//	client.go        the connection to the agent, and its options
//	source.go        finding and loading the configuration files
//	firing_date.go   finding the firing or round of a date in -at
//	run_id.go        expanding a short run ID
//	hosts.go         choosing a host when several have a job of the same name
//	planned.go       when a pause or a silence applies, and the periods that begin later
//	parameters.go    checking the values of job parameters
//	systemd.go       readiness and watchdog messages from "agent" to systemd
//
// Formatting the output:
//
//	text.go              times, lists, and the escaping of untrusted text
//	table.go, style.go   tables, and what a terminal adds: colours, fitting and short IDs
//	job_zone.go          times in the zone of a job
//	job_text.go          the state of jobs and runs
//	health.go            the problems that the agent has found in a job
//	cluster_text.go      the quorum, the leader and conflicts
//	advice.go            the problems of a cluster, and how to fix them
package command
