package config

import (
	"cmp"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/yacron2/yacron2/scheduler/report"
)

// hooks reads where an outcome of the job is reported, nil for nowhere. key is the
// hook's own key.
func (l *loader) hooks(key string, n *node) *report.Hooks {
	r := n.get("report")
	if r == nil {
		return nil
	}
	key += ".report."
	h := report.Hooks{
		Mail:    l.mail(key+"mail", r.get("mail")),
		Sentry:  l.sentry(key+"sentry", r.get("sentry")),
		Shell:   l.shellReport(key+"shell", r.get("shell")),
		Webhook: l.webhook(key+"webhook", r.get("webhook")),

		Slack:     l.chat(key+"slack", r.get("slack")),
		Teams:     l.chat(key+"teams", r.get("teams")),
		Discord:   l.chat(key+"discord", r.get("discord")),
		Ntfy:      l.ntfy(key+"ntfy", r.get("ntfy")),
		PagerDuty: l.pagerDuty(key+"pagerduty", r.get("pagerduty")),
	}
	if h == (report.Hooks{}) {
		return nil
	}
	l.overlay(r, reportKeys, key, &h) // of plain values, there is only group
	return &h
}

// reporter decodes the mapping of one reporter. It returns nil if there is none.
func reporter[T any](l *loader, key string, n *node) *T {
	if n == nil || n.kind != mapping {
		return nil
	}
	r := new(T)
	l.decode(n, reportKeys.key(lastKey(key)), key+".", r)
	return r
}

// template reads a template, and checks it if the loader has a function for that.
func (l *loader) template(key string, n *node) *string {
	if n.kind != scalar {
		return nil
	}
	if check := l.sources.CheckTemplate; check != nil {
		err, known := l.templates[n.text]
		if !known {
			err = check(n.text)
			l.templates[n.text] = err
		}
		if err != nil {
			l.fail(n.pos, key, spell(n, lastKey(key))+" is not a valid template: "+err.Error(), "")
		}
	}
	return &n.text
}

func (l *loader) mail(key string, n *node) *report.Mail {
	m := reporter[report.Mail](l, key, n)
	if m == nil {
		return nil
	}
	l.secretFile(n.get("password"), key+".password", m.Password)
	m.To = strings.TrimSpace(m.To)
	boolOf(n.get("validate_certs"), &m.ValidateAlways)
	if m.TLS && m.StartTLS {
		l.warn(n.pos, key, "mail has both tls and starttls: a connection that is encrypted from the start cannot be upgraded", "keep one of the two")
	}
	if (m.Username != "") != m.Password.IsSet() {
		l.warn(n.pos, key, "mail has a username or a password but not both: authentication is disabled", "set both or neither")
	}
	if m.From == "" || m.To == "" {
		return nil
	}
	for _, part := range []string{"from", "to"} {
		// No error, because yacron2 1.2 left names such as root to the server.
		if _, err := report.ParseAddresses(n.get(part).text); err != nil {
			l.warn(n.get(part).pos, key+"."+part, err.Error()+": no mail is sent", "include the domain: name@example.com")
		}
	}
	return m
}

// sentryLevels are the levels that Sentry has.
var sentryLevels = []string{"fatal", "error", "warning", "info", "debug"}

func (l *loader) sentry(key string, n *node) *report.Sentry {
	s := reporter[report.Sentry](l, key, n)
	if s == nil {
		return nil
	}
	l.secretFile(n.get("dsn"), key+".dsn", s.DSN)
	if !slices.Contains(sentryLevels, s.Level) {
		l.warn(n.get("level").pos, key+".level", "unknown Sentry level "+quote(s.Level), "the levels are "+orList(sentryLevels))
	}
	if f := n.get("fingerprint"); f != nil {
		for _, item := range f.items {
			l.template(key+".fingerprint", item)
		}
	}
	if e := n.get("extra"); e != nil {
		for i := range e.entries {
			s.Extra = append(s.Extra, report.Extra{Key: e.entries[i].key, Value: extraValue(e.entries[i].value.text)})
		}
		slices.SortFunc(s.Extra, func(a, b report.Extra) int { return cmp.Compare(a.Key, b.Key) })
	}
	if v := s.DSN.Value; v != "" {
		if u, err := url.Parse(v); err != nil || u.Scheme == "" || u.Host == "" {
			l.fail(n.get("dsn").pos, key+".dsn", "dsn is not a valid Sentry DSN", "the format is https://key@host/number")
		}
	}
	if !s.DSN.IsSet() {
		return nil
	}
	return s
}

// extraValue converts text to an integer or a boolean if that is lossless.
func extraValue(text string) any {
	if v, err := strconv.ParseInt(text, 10, 64); err == nil && strconv.FormatInt(v, 10) == text {
		return v
	}
	if text == "true" || text == "false" {
		return text == "true"
	}
	return text
}

func (l *loader) shellReport(key string, n *node) *report.Shell {
	c := n.get("command")
	if c == nil {
		return nil
	}
	s := &report.Shell{Shell: defaultShell()}
	textOf(n.get("shell"), &s.Shell)
	s.Line, s.Argv = l.commandOf(c, key+".command")
	if s.Line == "" && len(s.Argv) == 0 {
		return nil
	}
	return s
}

func (l *loader) webhook(key string, n *node) *report.Webhook {
	w := reporter[report.Webhook](l, key, n)
	if w == nil {
		return nil
	}
	hasURL := l.address(key, n, w.URL)
	if !validHeader(w.Method, w.ContentType) {
		l.fail(n.pos, key, "method or "+spell(n, "contentType")+" contains characters that HTTP does not allow", "")
	}
	w.Headers = l.headers(key+".headers", n.get("headers"))
	slices.SortFunc(w.Headers, func(a, b report.Header) int { return cmp.Compare(a.Name, b.Name) })
	if w.Timeout <= 0 || w.Timeout == forever {
		l.warn(n.get("timeout").pos, key+".timeout", "a timeout of "+quote(n.get("timeout").text)+" would never expire: using 10 seconds", "use a number above 0")
		w.Timeout = 10 * time.Second
	}
	if !hasURL {
		return nil
	}
	return w
}

// address checks the key url of a reporter, and reports whether it is set.
func (l *loader) address(key string, n *node, s Secret) bool {
	l.secretFile(n.get("url"), key+".url", s)
	if s.Value != "" && !isHTTP(s.Value) {
		l.fail(n.get("url").pos, key+".url", "url must begin with http:// or https:// and have a host", "")
	}
	return s.IsSet()
}

func isHTTP(address string) bool {
	u, err := url.Parse(address)
	return err == nil && (u.Scheme == "http" || u.Scheme == "https") && u.Host != ""
}

// healthchecks reads a Healthchecks block. in is the schema of its parent.
func (l *loader) healthchecks(key string, in *field, n *node) *report.Healthchecks {
	if n == nil || n.kind != mapping {
		return nil
	}
	check := &report.Healthchecks{}
	l.decode(n, in.key(key), key+".", check)
	if !l.address(key, n, check.URL) {
		return nil
	}
	return check
}

func (l *loader) chat(key string, n *node) *report.Chat {
	c := reporter[report.Chat](l, key, n)
	if c == nil || !l.address(key, n, c.URL) {
		return nil
	}
	return c
}

func (l *loader) ntfy(key string, n *node) *report.Ntfy {
	t := reporter[report.Ntfy](l, key, n)
	if t == nil {
		return nil
	}
	l.secretFile(n.get("token"), key+".token", t.Token)
	if !l.address(key, n, t.URL) {
		return nil
	}
	if u, err := url.Parse(t.URL.Value); err == nil && u.Host != "" && strings.Trim(u.Path, "/") == "" {
		l.fail(n.get("url").pos, key+".url", "url has no topic", "the format is https://ntfy.sh/TOPIC")
	}
	return t
}

func (l *loader) pagerDuty(key string, n *node) *report.PagerDuty {
	p := reporter[report.PagerDuty](l, key, n)
	if p == nil {
		return nil
	}
	l.secretFile(n.get("integrationKey"), key+".integrationKey", p.IntegrationKey)
	if !isHTTP(p.URL) {
		l.fail(n.get("url").pos, key+".url", "url must begin with http:// or https:// and have a host", "")
	}
	if !p.IntegrationKey.IsSet() {
		return nil
	}
	return p
}
