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

// hooks reads the receivers of the hook with the path key. It returns nil if there are none.
func (l *loader) hooks(key string, n *node) *report.Hooks {
	r := n.get("report")
	if r == nil {
		return nil
	}
	key += ".report."
	h := report.Hooks{
		Mail:    reporter(l, r, reportKeys, key+"mail", l.mail),
		Sentry:  reporter(l, r, reportKeys, key+"sentry", l.sentry),
		Shell:   l.shellReport(key+"shell", r.get("shell")),
		Webhook: reporter(l, r, reportKeys, key+"webhook", l.webhook),

		Slack:     reporter(l, r, reportKeys, key+"slack", hasChatURL),
		Teams:     reporter(l, r, reportKeys, key+"teams", hasChatURL),
		Discord:   reporter(l, r, reportKeys, key+"discord", hasChatURL),
		Ntfy:      reporter(l, r, reportKeys, key+"ntfy", l.ntfy),
		PagerDuty: reporter(l, r, reportKeys, key+"pagerduty", hasIntegrationKey),
	}
	if h == (report.Hooks{}) {
		return nil
	}
	l.overlay(r, reportKeys, key, &h) // of plain values, there is only group
	return &h
}

// reporter decodes the receiver with the path key, and checks its secrets. parent is the mapping that
// contains it, and schema that of parent. It returns nil if the receiver is absent, or if enabled,
// which applies the receiver's own rules, returns false.
func reporter[T any](l *loader, parent *node, schema *field, key string, enabled func(key string, n *node, r *T) bool) *T {
	n, f := parent.get(lastKey(key)), schema.key(lastKey(key))
	if !n.is(mapping) {
		return nil
	}
	r := new(T)
	l.decode(n, f, key+".", r)
	for _, k := range f.keys {
		v := n.get(k.name)
		text := textOr(v, "")
		if k.kind == secretKind {
			text = v.str("value")
			l.privateFile(v.get("fromFile"), key+"."+k.name, v.str("fromFile"), true)
		}
		if k.name == "url" && text != "" && !isHTTP(text) {
			l.fail(v.pos, key+".url", "url must begin with http:// or https:// and have a host", "")
		}
	}
	if !enabled(key, n, r) {
		return nil
	}
	return r
}

func isHTTP(address string) bool {
	u, err := url.Parse(address)
	return err == nil && (u.Scheme == "http" || u.Scheme == "https") && u.Host != ""
}

func hasChatURL(_ string, _ *node, c *report.Chat) bool { return c.URL.IsSet() }

func hasCheckURL(_ string, _ *node, c *report.Healthchecks) bool { return c.URL.IsSet() }

func hasIntegrationKey(_ string, _ *node, p *report.PagerDuty) bool { return p.IntegrationKey.IsSet() }

// template reads a template, and checks it if the loader has a function for that.
func (l *loader) template(key string, n *node) *string {
	if n.kind != scalar || l.sources.CheckTemplate == nil {
		return new(n.text) // a copy, so that the job does not keep the tree in memory
	}
	text, err := l.templates.get(n.text, func(text string) (*string, error) { return &text, l.sources.CheckTemplate(text) })
	if err != nil {
		l.fail(n.pos, key, spell(n, lastKey(key))+" is not a valid template: "+err.Error(), "")
	}
	return text
}

func (l *loader) mail(key string, n *node, m *report.Mail) bool {
	m.To = strings.TrimSpace(m.To)
	boolOf(n.get("validate_certs"), &m.ValidateAlways)
	if m.TLS && m.StartTLS {
		l.warn(n.pos, key, "mail has both tls and starttls: a connection that is encrypted from the start cannot be upgraded", "keep one of the two")
	}
	if (m.Username != "") != m.Password.IsSet() {
		l.warn(n.pos, key, "mail has a username or a password but not both: authentication is disabled", "set both or neither")
	}
	if m.From == "" || m.To == "" {
		return false
	}
	for _, part := range []string{"from", "to"} {
		// No error, because yacron2 1.2 left names such as root to the server.
		if _, err := report.ParseAddresses(n.get(part).text); err != nil {
			l.warn(n.get(part).pos, key+"."+part, err.Error()+": no mail is sent", "include the domain: name@example.com")
		}
	}
	return true
}

// sentryLevels are the levels that Sentry has.
var sentryLevels = []string{"fatal", "error", "warning", "info", "debug"}

func (l *loader) sentry(key string, n *node, s *report.Sentry) bool {
	if !slices.Contains(sentryLevels, s.Level) {
		l.warn(n.get("level").pos, key+".level", "unknown Sentry level "+quote(s.Level), "the levels are "+orList(sentryLevels))
	}
	for _, item := range n.get("fingerprint").elements() {
		l.template(key+".fingerprint", item)
	}
	for _, e := range n.get("extra").members() {
		s.Extra = append(s.Extra, report.Extra{Key: e.key, Value: extraValue(e.value.text)})
	}
	slices.SortFunc(s.Extra, func(a, b report.Extra) int { return cmp.Compare(a.Key, b.Key) })
	if v := s.DSN.Value; v != "" {
		if u, err := url.Parse(v); err != nil || u.Scheme == "" || u.Host == "" {
			l.fail(n.get("dsn").pos, key+".dsn", "dsn is not a valid Sentry DSN", "the format is https://key@host/number")
		}
	}
	return s.DSN.IsSet()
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
	l.overlay(n, reportKeys.key("shell"), key+".", s)
	s.Line, s.Argv = l.commandOf(c, key+".command")
	if s.Line == "" && len(s.Argv) == 0 {
		return nil
	}
	return s
}

func (l *loader) webhook(key string, n *node, w *report.Webhook) bool {
	if !validHeader(w.Method, w.ContentType) {
		l.fail(n.pos, key, "method or "+spell(n, "contentType")+" contains characters that HTTP does not allow", "")
	}
	w.Headers = l.headers(key+".headers", n.get("headers"))
	slices.SortFunc(w.Headers, func(a, b report.Header) int { return cmp.Compare(a.Name, b.Name) })
	if w.Timeout <= 0 || w.Timeout == forever {
		l.warn(n.get("timeout").pos, key+".timeout", "a timeout of "+quote(n.get("timeout").text)+" would never expire: using 10 seconds", "use a number above 0")
		w.Timeout = 10 * time.Second
	}
	return w.URL.IsSet()
}

func (l *loader) ntfy(key string, n *node, t *report.Ntfy) bool {
	if u, err := url.Parse(t.URL.Value); err == nil && u.Host != "" && strings.Trim(u.Path, "/") == "" {
		l.fail(n.get("url").pos, key+".url", "url has no topic", "the format is https://ntfy.sh/TOPIC")
	}
	return t.URL.IsSet()
}
