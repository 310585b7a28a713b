package report

import (
	"context"
	"strings"
)

// shellName is the kind of the delivery that runs a command.
const shellName = "shell"

// delivery is one reporter of one hook.
type delivery struct {
	kind     string // the reporter's name in the configuration
	queueKey string // selects the queue. The key may contain secrets: do not log it
	// group identifies the receivers for Hooks.Group; "" if reports to them are never grouped.
	group       string
	concurrency int // how many reports in the queue are sent concurrently; 0 is queueConcurrency
	// persistent is set if retries follow limits.alertPauses. Later reports in the queue wait for these retries.
	persistent bool
	// inline is set if the goroutine of the first attempt makes all retries, even after a long pause.
	inline bool
	// sources are resolved once per report into outgoing.secrets, and redacted from errors.
	sources []Secret
	// prepare renders the report and returns its sender; nil if there is nothing to send.
	prepare func(*outgoing) (sender, error)
}

// receiver identifies where the reports go. It may contain secrets.
func (d *delivery) receiver() string { return d.kind + "\x00" + d.queueKey + "\x00" + d.group }

// sender makes one delivery attempt and returns the receiver's response, if any.
type sender func(context.Context) (answer string, err error)

// deliveries lists the reporters that are set, in the order of the configuration reference.
func (h *Hooks) deliveries(job string) (all []delivery) {
	if h == nil {
		return nil
	}
	for i, source := range h.URLs {
		all = append(all, urlDelivery(i, source))
	}
	if m := h.Mail; m != nil {
		all = append(all, delivery{kind: "mail", queueKey: m.address(), group: m.receiver(), sources: m.secrets(), prepare: m.prepare})
	}
	if s := h.Sentry; s != nil {
		all = append(all, delivery{kind: "sentry", queueKey: s.DSN.key(), sources: []Secret{s.DSN}, prepare: s.prepare})
	}
	if s := h.Shell; s != nil {
		all = append(all, delivery{kind: shellName, queueKey: job, group: s.Line + "\x00" + strings.Join(s.Argv, "\x00"), prepare: s.prepare})
	}
	if w := h.Webhook; w != nil {
		all = append(all, delivery{kind: "webhook", queueKey: w.URL.key(), group: w.receiver(), sources: w.secrets(), prepare: w.prepare})
	}
	if h.Slack != nil {
		all = append(all, service("slack", slackMessage, h.Slack.URL))
	}
	if h.Teams != nil {
		all = append(all, service("teams", teamsMessage, h.Teams.URL))
	}
	if h.Discord != nil {
		all = append(all, service("discord", discordMessage, h.Discord.URL))
	}
	if h.Ntfy != nil {
		all = append(all, service("ntfy", ntfyMessage, h.Ntfy.URL, h.Ntfy.Token))
	}
	if p := h.PagerDuty; p != nil {
		all = append(all, p.delivery(job))
	}
	if c := h.Healthchecks; c != nil {
		// A start that arrived after its end would look like a run that never finishes.
		all = append(all, delivery{kind: "healthchecks", queueKey: c.URL.key(), concurrency: 1, sources: []Secret{c.URL}, prepare: preparePing})
	}
	if c := h.CronMail; c != nil {
		all = append(all, delivery{kind: "cron mail", sources: c.Server.secrets(), prepare: c.prepare})
	}
	if h.AccountMail {
		all = append(all, delivery{kind: "sendmail", group: "account", prepare: prepareAccountMail})
	}
	return all
}
