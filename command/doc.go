// Package command implements the command line of yacron2. Commands talk to a running agent only
// through package api.
//
// Start with commands.go. It contains the table of all commands, and [Run], which selects one and
// executes it. Each command is defined by a function such as [query.WhyCommand], which sets the help
// text, adds the options and returns the action to run.
//
// Results go to standard output, and everything else goes to standard error. The exit code is 0
// for success, 1 for failure and 2 for invalid usage. A command that answers a yes-or-no question
// also exits with 2 for no. The help of a command lists any other codes.
//
// # Packages
//
// The commands are in one package for each group. The groups follow the headings of "yacron2 help all", and each
// everyday command is in the group of its subject. A group never imports a different group.
//
//	daemon    agent
//	status    status
//	query     jobs, job show, job history, logs, why, runs, audit, actions, events, monitor
//	control   run, repair, cancel, chain
//	pause     pause, resume, silence, unsilence
//	report    report test
//	deploy    validate, job try, next, config, reload, plan, apply
//	nodes     members, leader, fleet, node
//	cluster   size, cluster
//	access    token, tls, dashboard
//	snapshot  snapshot
//
// A command is usually in the file of the same name, and a large command continues in files with the same
// prefix. The groups share these packages:
//
//	base      options, the connection to the agent, output and errors
//	render    times, numbers and lists as text
//	view      the descriptions of jobs, runs and nodes that several groups print
//	lookup    the host, firing or run that an argument refers to
//	sshrelay  the connections of ssh:// addresses
//
// This package itself has the list of commands with its examples and suggestions, the commands "completion" and
// "version", and the command line of the Python daemon. Its tests run whole commands through [Run].
package command
