package config

import (
	"io/fs"
	"math"
	"net/url"
	"strconv"
	"strings"

	"golang.org/x/net/http/httpguts"
)

// authTokenName is the name of the token that the key authToken gives.
const authTokenName = "authToken"

// DefaultBuckets returns the bounds of the run time histogram, in seconds.
func DefaultBuckets() []float64 {
	return []float64{0.1, 0.5, 1, 5, 15, 60, 300, 900, 3600}
}

// web reads the web section, nil if there is none.
func (l *loader) web(n *node) *Web {
	if n == nil || n.kind != mapping {
		return nil
	}
	w := &Web{}
	l.decode(n, webKeys, "web.", w)
	if t := n.get("tls"); t != nil {
		files := tlsOf(t)
		w.CertFile, w.KeyFile = files.Cert, files.Key
		if w.KeyFile != "" {
			l.privateFile(t.get("key"), "web.tls.key", w.KeyFile, false)
		}
		l.tlsFiles(t, "web.tls", TLSServer, files)
	}
	w.Headers = l.headers("web.headers", n.get("headers"))
	l.listeners(n, w)
	w.Hosts = l.hosts(n.get("hosts"))
	l.tokens(n, w)
	if a := n.get("anonymousScopes"); a != nil && len(a.items) > 0 {
		w.Anonymous = true
		if len(w.Tokens) == 0 {
			l.warn(a.pos, "web.anonymousScopes", spell(a, "anonymousScopes")+" has no effect: without a token, everything is allowed", "set "+spell(a, "authToken")+" or tokens")
		}
	}
	l.metrics(n.get("metrics"), &w.Metrics)
	if m := n.get("socketMode"); m != nil && m.kind == scalar {
		if v, err := strconv.ParseUint(strings.TrimPrefix(m.text, "0o"), 8, 32); err == nil && v <= 0o777 {
			w.SocketMode = new(fs.FileMode(v))
		} else {
			l.warn(m.pos, "web.socketMode", spell(m, "socketMode")+" "+quote(m.text)+" is not an octal mode and is ignored", "e.g. 0660")
		}
	}
	l.openListeners(n, w)
	return w
}

// headers reads HTTP headers.
func (l *loader) headers(key string, n *node) []Header {
	if n == nil {
		return nil
	}
	var headers []Header
	for i := range n.entries {
		e := &n.entries[i]
		if !validHeader(e.key, e.value.text) {
			l.failHidden(e.pos, key, "this header cannot be sent: its name or value contains characters that HTTP does not allow")
		}
		headers = append(headers, Header{Name: e.key, Value: e.value.text})
	}
	return headers
}

// validHeader reports whether a header can be sent without breaking the protocol.
func validHeader(name, value string) bool {
	return httpguts.ValidHeaderFieldName(name) && httpguts.ValidHeaderFieldValue(value)
}

// listeners reads web.listen. An entry that cannot work is left out with a warning,
// so that the others serve.
func (l *loader) listeners(n *node, w *Web) {
	listen := n.get("listen")
	if listen == nil || listen.kind != list {
		return
	}
	for i, item := range listen.items {
		if item.kind != scalar {
			continue
		}
		key := "web.listen[" + strconv.Itoa(i) + "]"
		parsed, err := parseListener(item.text)
		if err != "" {
			l.warn(item.pos, key, "listener "+hidden(item.text)+" is ignored: "+err, "write http://host:port, https://host:port or unix:///path")
			continue
		}
		if parsed.Scheme == "https" && n.get("tls") == nil {
			l.fail(item.pos, key, "an https listener needs web.tls", "set tls.cert and tls.key below web")
		}
		w.Listen = append(w.Listen, parsed)
	}
}

func parseListener(text string) (Listener, string) {
	if path, ok := strings.CutPrefix(text, "unix://"); ok {
		if path == "" {
			return Listener{}, "missing socket path"
		}
		return Listener{"unix", path}, ""
	}
	u, err := url.Parse(text)
	switch {
	case err != nil:
		return Listener{}, "invalid URL"
	case u.Scheme != "http" && u.Scheme != "https":
		return Listener{}, "unknown scheme"
	case u.User != nil || u.Path != "" && u.Path != "/" || u.RawQuery != "" || u.Fragment != "":
		return Listener{}, "only a host and port are allowed"
	case u.Hostname() == "" || u.Port() == "":
		return Listener{}, "missing host or port"
	}
	if port, err := strconv.Atoi(u.Port()); err != nil || port > 65535 {
		return Listener{}, "the port must be at most 65535"
	}
	return Listener{u.Scheme, u.Host}, ""
}

// hosts reads web.hosts.
func (l *loader) hosts(n *node) (hosts []string) {
	if n == nil {
		return nil
	}
	for i, item := range n.items {
		name := strings.TrimPrefix(item.text, "*.")
		if item.kind == scalar && item.text != "*" && (name == "" || strings.ContainsAny(name, "*:/@?#[]% \t")) {
			l.fail(item.pos, "web.hosts["+strconv.Itoa(i)+"]", quote(item.text)+" is not a valid host name", "write a name without a port, *.NAME for all subdomains, or * for every name")
		}
		hosts = append(hosts, item.text)
	}
	return hosts
}

// tokens reads authToken and tokens. Whether they resolve is found out when the API
// starts: jobs must run even if it cannot.
func (l *loader) tokens(n *node, w *Web) {
	if a := n.get("authToken"); a != nil && a.kind == mapping {
		w.Tokens = append(w.Tokens, Token{authTokenName, ScopeOperate, secretOf(a)})
		l.tokenWarning(a, "web.authToken", spell(a, "authToken"), secretOf(a))
	}
	tokens := n.get("tokens")
	if tokens == nil || tokens.kind != list {
		return
	}
	if len(tokens.items) == 0 {
		l.fail(tokens.pos, "web.tokens", "tokens is an empty list", "remove the key for an open API")
	}
	names := map[string]bool{}
	for i, item := range tokens.items {
		if item.kind != mapping {
			continue
		}
		key := "web.tokens[" + strconv.Itoa(i) + "]"
		t := Token{textOr(item.get("name"), ""), Scope(textOr(item.get("scope"), "")), secretOf(item)}
		switch {
		case t.Name == "":
			l.fail(item.pos, key+".name", "a token needs a name", "")
		case names[t.Name]:
			l.fail(item.get("name").pos, key+".name", "duplicate token name "+quote(t.Name), "")
		}
		names[t.Name] = true
		var sources []string
		for _, source := range []string{"value", "fromFile", "fromEnvVar"} {
			if textOr(item.get(source), "") != "" {
				sources = append(sources, spell(item, source))
			}
		}
		switch len(sources) {
		case 0:
			l.fail(item.pos, key, "the token "+quote(t.Name)+" has no secret", "set value, "+spell(item, "fromFile")+" or "+spell(item, "fromEnvVar"))
		case 1:
			l.tokenWarning(item, key, "the token "+quote(t.Name), t.Secret)
		default:
			l.fail(item.pos, key, "the token "+quote(t.Name)+" has more than one source: "+andList(sources), "keep one of them")
		}
		w.Tokens = append(w.Tokens, t)
	}
}

// tokenWarning warns of a token that cannot be read, which keeps the API down.
func (l *loader) tokenWarning(n *node, key, what string, s Secret) {
	if s.FromFile != "" {
		l.privateFile(n, key, s.FromFile, false)
	}
	if _, err := s.Resolve(); err != nil {
		l.warn(n.pos, key, what+": "+err.Error()+"; the API stays down until it can be read", "")
	}
}

func (l *loader) metrics(n *node, m *Metrics) {
	l.decode(n, webKeys.key("metrics").other, "web.metrics.", m)
	m.DurationBuckets = DefaultBuckets()
	boolOf(n, &m.Enabled)
	buckets := n.get("durationBuckets")
	if buckets == nil || buckets.kind != list {
		return
	}
	m.DurationBuckets = nil
	last := 0.0
	for i, item := range buckets.items {
		v, ok := parseFloat(item.text)
		if !ok {
			continue
		}
		if !(v > last) || math.IsInf(v, 0) {
			l.fail(item.pos, "web.metrics.durationBuckets["+strconv.Itoa(i)+"]",
				spell(buckets, "durationBuckets")+" must be finite, above 0 and increasing; "+quote(item.text)+" is not", "")
		}
		last = v
		m.DurationBuckets = append(m.DurationBuckets, v)
	}
	if len(buckets.items) == 0 {
		l.fail(buckets.pos, "web.metrics.durationBuckets", spell(buckets, "durationBuckets")+" is an empty list", "remove the key to use the defaults")
	}
}
