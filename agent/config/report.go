package config

import (
	"cmp"
	"net/url"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/net/http/httpguts"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/scheduler/report"
)

// hooks reads the receivers of the hook with the path key. It returns nil if there are none.
func (d *decoder) hooks(key string, n *tree.Node) *report.Hooks {
	r := n.Get("report")
	if r == nil {
		return nil
	}
	return shared(d, r, func() *report.Hooks { return d.receivers(key+".report.", r) })
}

// receivers reads the value of report. key is its path, with a trailing dot.
func (d *decoder) receivers(key string, r *tree.Node) *report.Hooks {
	h := report.Hooks{
		URLs:      d.urls(key+"urls", r.Get("urls")),
		Mail:      d.mail(r, key+"mail"),
		Sentry:    receiver(d, r, reportKeys, key+"sentry", d.sentry),
		Shell:     d.shellReport(r, key+"shell"),
		Webhook:   receiver(d, r, reportKeys, key+"webhook", d.webhook),
		Slack:     receiver[report.Chat](d, r, reportKeys, key+"slack", nil),
		Teams:     receiver[report.Chat](d, r, reportKeys, key+"teams", nil),
		Discord:   receiver[report.Chat](d, r, reportKeys, key+"discord", nil),
		Ntfy:      receiver(d, r, reportKeys, key+"ntfy", d.ntfy),
		PagerDuty: receiver[report.PagerDuty](d, r, reportKeys, key+"pagerduty", nil),
	}
	if reflect.ValueOf(h).IsZero() {
		return nil
	}
	d.overlay(r, reportKeys, key, &h) // of plain values, there is only group
	return &h
}

// receiver decodes the receiver with the path key, and checks its secrets. parent is the mapping that
// contains it, and schema that of parent. check, unless nil, applies the receiver's own rules. The result
// is nil if the receiver is absent, or if its first key is a secret that is not set.
func receiver[T any](d *decoder, parent *tree.Node, schema *field, key string, check func(key string, n *tree.Node, r *T)) *T {
	n, f := parent.Get(lastKey(key)), schema.key(lastKey(key))
	if !n.Is(tree.Mapping) {
		return nil
	}
	r := decoded[T](d, n, f, key+".")
	for _, k := range f.keys {
		v := n.Get(k.name)
		text := textOr(v, "")
		if k.kind == secretKind {
			text = v.Str("value")
			d.disk.warnIfPublic(v.Get("fromFile"), key+"."+k.name, v.Str("fromFile"), true)
		}
		if k.name == "url" && text != "" && !isHTTP(text) {
			written := k.name
			if n.ShortValue {
				written = f.name
			}
			d.Fail(v.Pos, key+".url", written+" must begin with http:// or https:// and have a host", "")
		}
	}
	if check != nil {
		check(key, n, r)
	}
	if first := f.keys[0]; first.kind == secretKind && !secretOf(n.Get(first.name)).IsSet() {
		return nil
	}
	return r
}

func isHTTP(address string) bool {
	u, err := url.Parse(address)
	return err == nil && (u.Scheme == "http" || u.Scheme == "https") && u.Host != ""
}

// template reads a template, and checks it if the decoder has a function for that.
func (d *decoder) template(key string, n *tree.Node) *string {
	if n.Kind != tree.Scalar || d.checkTemplate == nil {
		return new(n.Text) // a copy, so that the job does not keep the tree in memory
	}
	text, err := d.templates.get(n.Text, func(text string) (*string, error) { return &text, d.checkTemplate(text) })
	if err != nil {
		d.Fail(n.Pos, key, tree.Spell(n, lastKey(key))+" is not a valid template: "+err.Error(), "")
	}
	return text
}

// mail reads the receiver mail of a report. It returns nil without a sender or a recipient.
func (d *decoder) mail(parent *tree.Node, key string) *report.Mail {
	n, m := parent.Get("mail"), receiver[report.Mail](d, parent, reportKeys, key, nil)
	if m == nil {
		return nil
	}
	m.To = strings.TrimSpace(m.To)
	boolOf(n.Get("validate_certs"), &m.ValidateAlways)
	if m.TLS && m.StartTLS {
		d.Warn(n.Pos, key, "mail has both tls and starttls: a connection that is encrypted from the start cannot be upgraded", "keep one of the two")
	}
	if (m.Username != "") != m.Password.IsSet() {
		d.Warn(n.Pos, key, "mail has a username or a password but not both: authentication is disabled", "set both or neither")
	}
	if m.From == "" || m.To == "" {
		return nil
	}
	for _, part := range []string{"from", "to"} {
		// No error, because yacron2 1.2 left all addresses to the server.
		if _, err := report.ParseAddresses(n.Get(part).Text); err != nil {
			d.Warn(n.Get(part).Pos, key+"."+part, err.Error()+": no mail is sent", "write addresses such as name@example.com, separated by commas")
		}
	}
	return m
}

// sentryLevels are the levels that Sentry has.
var sentryLevels = []string{"fatal", "error", "warning", "info", "debug"}

func (d *decoder) sentry(key string, n *tree.Node, s *report.Sentry) {
	s.OwnLevel = n.Get("level").Is(tree.Scalar)
	if !slices.Contains(sentryLevels, s.Level) {
		d.Warn(n.Get("level").Pos, key+".level", "unknown Sentry level "+diag.Quote(s.Level), "the levels are "+diag.OrList(sentryLevels))
	}
	for _, item := range n.Get("fingerprint").Elements() {
		d.template(key+".fingerprint", item)
	}
	for _, e := range n.Get("extra").Members() {
		s.Extra = append(s.Extra, report.Extra{Key: e.Key, Value: extraValue(e.Value.Text)})
	}
	slices.SortFunc(s.Extra, func(a, b report.Extra) int { return cmp.Compare(a.Key, b.Key) })
	if u, err := url.Parse(s.DSN.Value); s.DSN.Value != "" && (err != nil || u.Scheme == "" || u.Host == "") {
		d.Fail(n.Get("dsn").Pos, key+".dsn", "dsn is not a valid Sentry DSN", "the format is https://key@host/number")
	}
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

func (d *decoder) shellReport(parent *tree.Node, key string) *report.Shell {
	n := parent.Get("shell")
	c := n.Get("command")
	if c == nil {
		return nil
	}
	s := &report.Shell{Shell: defaultShell()}
	d.overlay(n, reportKeys.key("shell"), key+".", s)
	d.noteShellArguments(n.Get("shell"), key+".shell")
	s.Line, s.Argv = d.commandOf(c, key+".command")
	if s.Line == "" && len(s.Argv) == 0 {
		return nil
	}
	return s
}

func (d *decoder) webhook(key string, n *tree.Node, w *report.Webhook) {
	if !validHeader(w.Method, w.ContentType) {
		d.Fail(n.Pos, key, "method or "+tree.Spell(n, "contentType")+" contains characters that HTTP does not allow", "")
	}
	w.Headers = d.headers(key+".headers", n.Get("headers"))
	slices.SortFunc(w.Headers, func(a, b report.Header) int { return cmp.Compare(a.Name, b.Name) })
	if w.Timeout <= 0 || w.Timeout == forever {
		d.Warn(n.Get("timeout").Pos, key+".timeout", "a timeout of "+diag.Quote(n.Get("timeout").Text)+" would never expire: using 10 seconds", "use a number above 0")
		w.Timeout = 10 * time.Second
	}
}

func (d *decoder) ntfy(key string, n *tree.Node, t *report.Ntfy) {
	if u, err := url.Parse(t.URL.Value); err == nil && u.Host != "" && strings.Trim(u.Path, "/") == "" {
		d.Fail(n.Get("url").Pos, key+".url", "url has no topic", "the format is https://ntfy.sh/TOPIC")
	}
}

// headers reads HTTP headers.
func (d *decoder) headers(key string, n *tree.Node) []Header {
	var headers []Header
	for _, e := range n.Members() {
		if !validHeader(e.Key, e.Value.Text) {
			d.FailHidden(e.Pos, key, "this header cannot be sent: its name or value contains characters that HTTP does not allow")
		}
		headers = append(headers, Header{Name: e.Key, Value: e.Value.Text})
	}
	return headers
}

// validHeader reports whether a header can be sent without breaking the protocol.
func validHeader(name, value string) bool {
	return httpguts.ValidHeaderFieldName(name) && httpguts.ValidHeaderFieldValue(value)
}
