package config

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/report"
)

// OnProblem is the onProblem section.
type OnProblem struct {
	Hooks       *report.Hooks // never nil
	RemindAfter time.Duration // at least a minute; 0: never
	Except      []string      // patterns of job names
	Fold        bool
	Routes      []Route
	// IsDefault is set if the files have no such section, so that problems are mailed to the agent's account.
	IsDefault bool
}

// IsConfigured reports whether the files name receivers for problems. p may be nil.
func (p *OnProblem) IsConfigured() bool { return p != nil && !p.IsDefault }

// readAlerts reads onProblem and heartbeat, or sets the default of onProblem. Workers have no default, and do not use
// applied sections, because the voters cover their hosts. The role has been read.
func (l *loader) readAlerts(all *tree.Node) {
	cfg := l.cfg
	cfg.HasSendmail = l.host.HasSendmail()
	isWorker := cfg.Role.Worker || cfg.Confined
	cfg.Alerts = l.describeAlerts(all)
	if isWorker {
		all.Entries = slices.DeleteFunc(all.Entries, func(e tree.Entry) bool { return slices.Contains(alertKeys, e.Key) && isApplied(&e) })
	}
	l.readAlertSections(all)
	if !isWorker {
		l.readAlertSecrets(all)
	}
	if all.Get("onProblem") == nil && cfg.HasSendmail && !isWorker {
		cfg.OnProblem = &OnProblem{Hooks: &report.Hooks{AccountMail: true}, Fold: true, IsDefault: true}
	}
	l.warnOfClusterReports(all)
}

// readAlertSections reads the sections onProblem and heartbeat that are among the top-level keys.
func (l *loader) readAlertSections(all *tree.Node) {
	cfg := l.cfg
	if e := all.Find("onProblem"); e != nil {
		cfg.OnProblem = readOnProblem(l.decoder, e.Value)
		cfg.AlertsOff = cfg.OnProblem == nil
	}
	cfg.Heartbeat = readHeartbeat(l.decoder, all)
}

// markReportedEvents sets Job.Reported. A shared job may run on a node without sendmail, so its cron mail does not count.
func (c *Config) markReportedEvents() {
	hasReceivers := func(h *report.Hooks) bool { return h.NotifiesPeople() && h.CronMail == nil }
	for _, j := range c.Jobs {
		j.Reported = jobspec.Reported{
			Failures: hasReceivers(j.OnFailure) || hasReceivers(j.OnPermanentFailure) || j.Healthchecks != nil,
			Misses:   hasReceivers(j.OnMiss),
			Limits:   hasReceivers(j.OnLate),
		}
		if h := j.OnFailure; h != nil && h.CronMail != nil && (j.Local || c.Cluster == nil) {
			j.Reported.Output = c.HasSendmail || h.CronMail.Server != nil
		}
	}
}

// Heartbeat is the heartbeat section.
type Heartbeat struct {
	URL             report.Secret
	RequireDelivery bool // withhold the heartbeat while an alert cannot be delivered
	RequireReceiver bool // also withhold it for each open problem if no node has receivers in onProblem
}

// readHeartbeat reads the section. It returns nil if there is no URL.
func readHeartbeat(d *decoder, all *tree.Node) *Heartbeat {
	return receiver(d, all, fileKeys, "heartbeat", func(_ string, n *tree.Node, h *Heartbeat) {
		h.RequireReceiver = h.RequireDelivery
		h.RequireDelivery = h.RequireDelivery || n.Get("requireDelivery") == nil
	})
}

const addReceiverHint = "set notify to a URL, or to receivers such as slack or mail"

// readOnProblem reads the section. It returns nil if there are no receivers.
func readOnProblem(d *decoder, section *tree.Node) *OnProblem {
	if !section.Is(tree.Mapping) {
		return nil
	}
	p := decoded[OnProblem](d, section, fileKeys.key("onProblem"), "onProblem.")
	p.Hooks = d.hooks("onProblem", section)
	p.Routes = readRoutes(d, section.Get("routes"))
	switch {
	case p.Hooks != nil:
		return p
	case len(section.Entries) == 0: // the default mail is turned off on purpose
	case d.ErrorCount() > 0: // the receiver may only be malformed
	case len(p.Routes) > 0:
		d.Fail(section.Pos, "onProblem.report", "routes require a receiver in "+tree.Spell(section, "onProblem")+".notify",
			"add a receiver there for the problems of hosts and of jobs that match no route")
	default:
		d.Warn(section.Pos, "onProblem", tree.Spell(section, "onProblem")+" has no receiver, so nothing is sent", addReceiverHint)
	}
	return nil
}

// noteCrontabDefaults says that the defaults in the file with the crontabs section do not apply to its entries. Only
// their mail server is used for those. With onProblem, the entries need no hooks.
func noteCrontabDefaults(c *collector, defaults *tree.Node, hasOnProblem bool) {
	notMail := func(receiver tree.Entry) bool { return receiver.Key != "mail" && receiver.Key != "group" }
	var unused []tree.Entry
	for _, e := range defaults.Members() {
		receivers := e.Value.Get("report")
		if receivers == nil || !hasOnProblem && slices.ContainsFunc(receivers.Members(), notMail) {
			unused = append(unused, e)
		}
	}
	if len(unused) == 0 {
		return
	}
	hint := "defaults apply only to the jobs in this file and in files that include this file"
	if !hasOnProblem {
		hint = "to be notified of problems with any job or crontab entry, set notify at the top level"
	}
	keys := lists.Map(unused, func(e tree.Entry) string { return tree.Spell(e.Value, e.Key) })
	c.Note(unused[0].Pos, "defaults", "these defaults do not apply to crontab entries: "+diag.AndList(keys), hint)
}

// warnOfClusterReports names the sections for which a confined worker knows too little. The role has been read.
func (l *loader) warnOfClusterReports(all *tree.Node) {
	for _, key := range alertKeys {
		if e := all.Find(key); e != nil && l.cfg.Confined {
			l.Warn(e.Pos, key, "a confined worker does not send "+tree.Spell(e.Value, key), "set this key on the voters, which also cover this host")
		}
	}
}
