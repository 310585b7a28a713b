package config

import (
	"io/fs"
	"math"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
)

// authTokenName is the name of the token that the key authToken gives.
const authTokenName = "authToken"

// DefaultBuckets returns the bounds of the run time histogram, in seconds.
func DefaultBuckets() []float64 {
	return []float64{0.1, 0.5, 1, 5, 15, 60, 300, 900, 3600}
}

// readWeb returns the web section, or nil if there is neither such a section nor a default socket. root says that an open
// API gives access to root's jobs.
func readWeb(d *decoder, n *tree.Node, defaultSocket string, root bool) *Web {
	if !n.Is(tree.Mapping) && defaultSocket == "" {
		return nil
	}
	w := decoded[Web](d, n, webKeys, "web.")
	files := d.tlsFiles(n.Get("tls"), "web.tls", TLSServer)
	w.CertFile, w.KeyFile = files.Cert, files.Key
	w.Headers = d.headers("web.headers", n.Get("headers"))
	for i, item := range n.Get("hosts").Elements() {
		name := strings.TrimPrefix(item.Text, "*.")
		if item.Kind == tree.Scalar && item.Text != "*" && (name == "" || strings.ContainsAny(name, "*:/@?#[]% \t")) {
			d.Fail(item.Pos, "web.hosts["+strconv.Itoa(i)+"]", diag.Quote(item.Text)+" is not a valid host name", "write a name without a port, *.NAME for all subdomains, or * for every name")
		}
	}
	w.readTokens(d, n)
	w.Proxy = readProxy(d, n.Get("proxy"))
	if a := n.Get("anonymousScopes"); a != nil && len(a.Items) > 0 {
		w.Anonymous = ScopeRead
		if slices.Contains(texts(a.Items), string(ScopeOperate)) {
			w.Anonymous = ScopeOperate
		}
		if slices.ContainsFunc(w.Tokens, func(t Token) bool { return len(t.Jobs) > 0 }) {
			d.Warn(a.Pos, "web.anonymousScopes", "a token is limited to some jobs, but requests without a token can read all jobs", "remove "+tree.Spell(a, "anonymousScopes")+" to hide the other jobs")
		}
		if w.Proxy != nil && slices.ContainsFunc(w.Proxy.Groups, func(g ProxyGroup) bool { return len(g.Jobs) > 0 }) {
			d.Warn(a.Pos, "web.anonymousScopes", "a group is limited to some jobs, but requests without a token can read all jobs", "remove "+tree.Spell(a, "anonymousScopes")+" to hide the other jobs")
		}
	}
	w.Metrics.read(d, n.Get("metrics"))
	if m := n.Get("socketMode"); m.Is(tree.Scalar) {
		if v, err := strconv.ParseUint(strings.TrimPrefix(m.Text, "0o"), 8, 32); err == nil && v <= 0o777 {
			w.SocketMode = new(fs.FileMode(v))
		} else {
			d.Warn(m.Pos, "web.socketMode", tree.Spell(m, "socketMode")+" "+diag.Quote(m.Text)+" is not an octal mode and is ignored", "e.g. 0660")
		}
	}
	w.ExternalURL = externalURL(d.collector, n.Get("externalUrl"))
	w.readListeners(d, n, root)
	// If a typing mistake closed the private socket, no command could reach the agent to correct it.
	ignoresAllListeners := len(w.Listen) == 0 && len(n.Get("listen").Elements()) > 0
	if n.Find("listen") == nil || ignoresAllListeners {
		w.PrivateSocket = defaultSocket
	}
	return w
}

// maxExternalURL leaves room for a report beside its link, in the shortest messages of the chat services.
const maxExternalURL = 512

// externalURL returns web.externalUrl in ASCII, without a final slash; "" if it is absent or invalid.
func externalURL(out *collector, n *tree.Node) string {
	if !n.Is(tree.Scalar) || n.Blank() {
		return ""
	}
	u, err := url.Parse(n.Text)
	problem := ""
	switch {
	case err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" || strings.ContainsAny(u.Host, `<>"`):
		problem = "is not an http or https URL"
	case u.User != nil || strings.ContainsAny(n.Text, "?#"):
		problem = "must not have a login, a query or a fragment"
	case len(u.String()) > maxExternalURL:
		problem = "has more than " + strconv.Itoa(maxExternalURL) + " characters"
	default:
		return strings.TrimRight(u.String(), "/")
	}
	out.Fail(n.Pos, "web.externalUrl", tree.Spell(n, "externalUrl")+" "+problem, "write the address of the dashboard, such as https://cron.example.com")
	return ""
}

// readListeners reads web.listen. It skips invalid entries with a warning, so that the others still work,
// and warns about a socket that every account can use without a token.
func (w *Web) readListeners(d *decoder, n *tree.Node, root bool) {
	const everyAccount = "there is no token: every account on this machine can start jobs and read their output, and the agent runs as root"
	setToken := "set " + tree.Spell(n, authTokenName)
	for i, item := range n.Get("listen").Elements() {
		if item.Kind != tree.Scalar {
			continue
		}
		key := "web.listen[" + strconv.Itoa(i) + "]"
		parsed, problem := parseListener(item.Text)
		if problem != "" {
			d.Warn(item.Pos, key, "listener "+quoteURL(item.Text)+" is ignored: "+problem, "write http://host:port, https://host:port or unix:///path")
			continue
		}
		if parsed.Scheme == "https" && n.Get("tls") == nil {
			d.Fail(item.Pos, key, "an https listener needs web.tls", "set tls.cert and tls.key below web")
		}
		if parsed.Scheme == "unix" {
			d.checkSocket(item, key, parsed.Address)
		}
		w.Listen = append(w.Listen, parsed)
		switch host, _, _ := net.SplitHostPort(parsed.Address); {
		case w.Closed():
		case parsed.Scheme == "unix":
			if root && w.SocketMode != nil && *w.SocketMode&0o002 != 0 {
				d.Warn(n.Get("socketMode").Pos, "web.socketMode", everyAccount, setToken+", or a mode such as 0660")
			}
		case w.Anonymous == "" && !isLoopback(host) && host != "localhost" && !strings.HasSuffix(host, ".localhost"):
			d.Note(item.Pos, key, "there is no token, so this address refuses other machines", setToken+" or "+tree.Spell(n, "anonymousScopes"))
		}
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

// readTokens reads authToken and tokens. An unreadable token is only a warning, because jobs must run even
// if the API cannot start.
func (w *Web) readTokens(d *decoder, n *tree.Node) {
	if a := n.Get("authToken"); a.Is(tree.Mapping) {
		w.Tokens = append(w.Tokens, Token{Name: authTokenName, Scope: ScopeOperate, Secret: secretOf(a)})
		tokenWarning(d, a, "web.authToken", tree.Spell(a, "authToken"))
	}
	tokens := n.Get("tokens")
	if tokens.Is(tree.List) && len(tokens.Items) == 0 {
		d.Fail(tokens.Pos, "web.tokens", "tokens is an empty list", "add a token, or remove the key")
	}
	names := map[string]bool{}
	for i, item := range tokens.Elements() {
		if item.Kind != tree.Mapping {
			continue
		}
		key := "web.tokens[" + strconv.Itoa(i) + "]"
		t := Token{Name: item.Str("name"), Scope: Scope(item.Str("scope")), Secret: secretOf(item), Jobs: tokenJobs(d.collector, item.Get("jobs"), key+".jobs")}
		switch {
		case t.Name == "":
			d.Fail(item.Pos, key+".name", "a token needs a name", "")
		case names[t.Name]:
			d.Fail(item.Get("name").Pos, key+".name", "duplicate token name "+diag.Quote(t.Name), "")
		}
		names[t.Name] = true
		switch sources, _ := secretSources(item); len(sources) {
		case 0:
			d.Fail(item.Pos, key, "the token "+diag.Quote(t.Name)+" has no secret", "set value, "+tree.Spell(item, "fromFile")+" or "+tree.Spell(item, "fromEnvVar"))
		case 1:
			tokenWarning(d, item, key, "the token "+diag.Quote(t.Name))
		default:
			d.Fail(item.Pos, key, "the token "+diag.Quote(t.Name)+" has more than one source: "+diag.AndList(sources), "keep one of them")
		}
		w.Tokens = append(w.Tokens, t)
	}
}

// Scopes lists the scopes that a token can have.
func Scopes() []string { return slices.Clone(webKeys.key("tokens").elem.key("scope").enum) }

// maxTokenJobs is how many patterns a token can have.
const maxTokenJobs = 1000

// tokenJobs reads the job name patterns of a token.
func tokenJobs(out *collector, n *tree.Node, key string) []string {
	if n.Is(tree.List) && (len(n.Items) == 0 || len(n.Items) > maxTokenJobs) {
		out.Fail(n.Pos, key, "jobs has "+strconv.Itoa(len(n.Items))+" patterns", "list 1 to "+strconv.Itoa(maxTokenJobs)+" patterns, or remove the key to allow all jobs")
	}
	return jobPatterns(out, n, key)
}

// jobPatterns reads a list of job name patterns.
func jobPatterns(out *collector, n *tree.Node, key string) (patterns []string) {
	for i, item := range n.Elements() {
		if item.Kind == tree.Scalar && (item.Text == "" || strings.ContainsFunc(item.Text, unicode.IsControl)) {
			out.Fail(item.Pos, key+"["+strconv.Itoa(i)+"]", diag.Quote(item.Text)+" is not a job name pattern", "write a name such as backup, or backup-* for all jobs whose names begin with backup-")
		}
		patterns = append(patterns, item.Text)
	}
	return patterns
}

// tokenWarning warns of a token that cannot be read, which keeps the API down.
func tokenWarning(d *decoder, n *tree.Node, key, what string) {
	if err := d.disk.resolve(n, key); err != nil {
		d.Warn(n.Pos, key, what+": "+err.Error()+"; the API stays down until it can be read", "")
	}
}

func (m *Metrics) read(d *decoder, n *tree.Node) {
	d.decode(n, webKeys.key("metrics").other, "web.metrics.", m)
	m.DurationBuckets = DefaultBuckets()
	boolOf(n, &m.Enabled)
	buckets := n.Get("durationBuckets")
	if !buckets.Is(tree.List) {
		return
	}
	m.DurationBuckets = nil
	last := 0.0
	for i, item := range buckets.Items {
		v, ok := parseSeconds(item.Text)
		if !ok {
			continue
		}
		if !(v > last) || math.IsInf(v, 0) {
			d.Fail(item.Pos, "web.metrics.durationBuckets["+strconv.Itoa(i)+"]",
				tree.Spell(buckets, "durationBuckets")+" must be finite, above 0 and increasing; "+diag.Quote(item.Text)+" is not", "")
		}
		last = v
		m.DurationBuckets = append(m.DurationBuckets, v)
	}
	if len(buckets.Items) == 0 {
		d.Fail(buckets.Pos, "web.metrics.durationBuckets", tree.Spell(buckets, "durationBuckets")+" is an empty list", "remove the key to use the defaults")
	}
}
