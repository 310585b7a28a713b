package command

import (
	"fmt"
	"slices"

	"github.com/yacron2/yacron2/command/base"
)

// helpFlags request help in any position.
var helpFlags = []string{"-h", "-help", "--help"}

// topic is a heading in the list of commands.
type topic struct {
	heading  string
	commands []string
}

var everyday = topic{"Everyday use", []string{
	"agent", "status", "dashboard", "jobs", "logs", "why", "run", "cancel", "pause", "resume", "repair", "validate",
}}

// topics lists all commands in the order of "help all".
var topics = []topic{
	everyday,
	{"Write and deploy jobs", []string{"job try", "next", "config show", "config schema", "reload", "plan", "apply"}},
	{"Find out what happened", []string{"job show", "job history", "runs", "audit", "actions", "events", "monitor"}},
	{"Manage alerts", []string{"silence", "unsilence", "report test"}},
	{"Work with chains of jobs", []string{"chain list", "chain show", "chain run", "chain retry", "chain approve"}},
	{"Operate a cluster", []string{"members", "leader", "fleet", "node drain", "node undrain"}},
	{"Build and change a cluster", []string{
		"size", "cluster init", "cluster invite", "cluster join", "cluster tag", "cluster promote", "cluster demote",
		"cluster remove", "cluster leave", "cluster recover",
	}},
	{"Control access", []string{"token create", "tls ca create", "tls cert create", "tls inspect"}},
	{"Maintain the installation", []string{"snapshot save", "snapshot restore", "completion", "version"}},
}

// overview lists the everyday commands.
func overview(all []*base.Command) string {
	return listCommands(all, everyday) + "\nyacron2 help all lists all commands."
}

func listCommands(all []*base.Command, topics ...topic) string {
	text := "Usage: yacron2 COMMAND [options] [arguments]\n\nA cron agent, alone or as a cluster that runs each job once.\n"
	for _, topic := range topics {
		text += "\n" + topic.heading + ":\n"
		for _, name := range topic.commands {
			c := all[slices.IndexFunc(all, func(c *base.Command) bool { return c.Name == name })]
			text += fmt.Sprintf("  %-16s  %s\n", name, c.Synopsis())
		}
	}
	return text + "\nyacron2 help COMMAND lists the options of a command."
}

// example is the arguments of a command, and what the command then does.
type example struct{ arguments, purpose string }

// examples begin the help of the everyday commands.
var examples = map[string][3]example{
	"agent": {
		{"jobs.yaml", "run the jobs of one file"},
		{"", "use the default directory"},
		{"-log-level debug jobs.yaml", "log more details"},
	},
	"status": {
		{"", "check everything"},
		{"-label team=billing", "check the jobs of one team"},
		{"-format json", "for a monitoring system"},
	},
	"dashboard": {
		{"", "print the link"},
		{"-listen 127.0.0.1:8081", "use a fixed port"},
		{"-address https://cron:8443", "for a different agent"},
	},
	"jobs": {
		{"", "list all jobs"},
		{"'backup-*'", "only those that match"},
		{"-node web1", "those that one node may run"},
	},
	"logs": {
		{"backup", "the last lines of the latest run"},
		{"backup -f", "follow the run until it ends"},
		{"-from 1d -grep deadlock", "search the output of all jobs"},
	},
	"why": {
		{"backup", "the result and what to do next"},
		{"backup -at 2026-03-29", "the firing of that day"},
		{"backup -node web1", "the job of one host"},
	},
	"run": {
		{"backup -wait", "run it now, and show its output"},
		{"export -at 2026-03-29", "run the firing of that day"},
		{"deploy -node web -batch 1", "on one web host after the other"},
	},
	"cancel": {
		{"backup", "end its runs"},
		{"backup -node web1", "only on one node"},
		{"backup -lost", "give up a run whose node is gone"},
	},
	"pause": {
		{"backup", "for one hour"},
		{"backup -for 8h -note 'new disk'", "for longer, with a reason"},
		{"-all -wait", "all jobs; wait for their runs"},
	},
	"resume": {
		{"backup", "end the pauses of one job"},
		{"'backup-*'", "end the pause of that pattern"},
		{"-all", "end the pause of all jobs"},
	},
	"repair": {
		{"", "everything that status shows"},
		{"backup -from 2d", "one job, for the last two days"},
		{"backup -dismiss -note obsolete", "give up its failed firings"},
	},
	"validate": {
		{"jobs.yaml", "check one file"},
		{"", "check the default directory"},
		{"-strict jobs/", "also fail on warnings, as in CI"},
	},
}

// examplesText returns the paragraph with the examples of a command, or "" if the command has none.
func examplesText(name string) (text string) {
	list, exists := examples[name]
	if !exists {
		return ""
	}
	width := len(slices.MaxFunc(list[:], func(a, b example) int { return len(a.arguments) - len(b.arguments) }).arguments)
	for _, e := range list {
		text += fmt.Sprintf("  yacron2 %s %-*s  # %s\n", name, width, e.arguments, e.purpose)
	}
	return text + "\n"
}
