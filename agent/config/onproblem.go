package config

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler/report"
)

// OnProblem is the onProblem section.
type OnProblem struct {
	Hooks       *report.Hooks // never nil
	RemindAfter time.Duration // at least a minute; 0: never
	Except      []string      // patterns of job names
	Fold        bool
	Routes      []Route
}

// Heartbeat is the heartbeat section.
type Heartbeat struct {
	URL             report.Secret
	RequireDelivery bool // withhold the heartbeat while onProblem cannot deliver an open problem
}

// readOnProblem reads the section, which may be nil. It returns nil if there are no receivers.
func readOnProblem(d *decoder, section *node) *OnProblem {
	if !section.is(mapping) {
		return nil
	}
	p := decoded[OnProblem](d, section, fileKeys.key("onProblem"), "onProblem.")
	p.Hooks = d.hooks("onProblem", section)
	p.Routes = readRoutes(d, section.get("routes"))
	switch {
	case p.Hooks != nil:
		return p
	case d.errors > 0: // the receiver may only be malformed
	case len(p.Routes) > 0:
		d.fail(section.pos, "onProblem.report", "routes require a receiver in "+spell(section, "onProblem")+".report",
			"add a receiver there for the problems of hosts and of jobs that match no route")
	default:
		d.warn(section.pos, "onProblem", spell(section, "onProblem")+" has no receiver, so nothing is sent", "add a receiver, such as slack or mail, under its report key")
	}
	return nil
}

// noteCrontabDefaults says that the defaults in the file with the crontabs section do not apply to its entries. Only
// their mail server is used for those. With onProblem, the entries need no hooks.
func noteCrontabDefaults(c *collector, defaults *node, hasOnProblem bool) {
	notMail := func(receiver entry) bool { return receiver.key != "mail" && receiver.key != "group" }
	var unused []entry
	for _, e := range defaults.members() {
		receivers := e.value.get("report")
		if receivers == nil || !hasOnProblem && slices.ContainsFunc(receivers.members(), notMail) {
			unused = append(unused, e)
		}
	}
	if len(unused) == 0 {
		return
	}
	hint := "defaults apply only to the jobs in this file and in files that include this file"
	if !hasOnProblem {
		hint = "to be notified of problems with any job or crontab entry, set " + spell(defaults, "onProblem") + " at the top level"
	}
	keys := lists.Map(unused, func(e entry) string { return spell(defaults, e.key) })
	c.note(unused[0].pos, "defaults", "these defaults do not apply to crontab entries: "+andList(keys), hint)
}

// warnOfClusterReports names the sections for which a confined worker knows too little. The role has been read.
func (l *loader) warnOfClusterReports(all *node) {
	for _, key := range []string{"onProblem", "heartbeat"} {
		if e := all.find(key); e != nil && l.cfg.Confined {
			l.warn(e.pos, key, "a confined worker does not send "+spell(e.value, key), "set this key on the voters, which also cover this host")
		}
	}
}
