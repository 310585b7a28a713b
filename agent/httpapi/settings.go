package httpapi

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/internal/readfile"
	"github.com/yacron2/yacron2/ui"
)

// Settings are the web section of a configuration, with its tokens resolved. The zero value
// has no addresses.
type Settings struct {
	listen            []config.Listener
	certFile, keyFile string // of https listeners
	socketMode        os.FileMode
	accountSocket     config.Listener // config.Web.PrivateSocket, which all agents of the account compete for; zero with web.listen
	tokens            []token
	anonymous         config.Scope // see config.Web
	proxy             *proxy       // nil: none
	owners            []token      // Server.Apply sets them; see OwnerToken
	hosts             *hostNames   // accepted without tokens
	open              []string     // paths that need neither token nor host, exactly as sent
}

// scopes maps configured scopes to permission levels. The default is scopeRead.
var scopes = map[config.Scope]scope{
	config.ScopeRun: scopeRun, config.ScopeApprove: scopeApprove, config.ScopeOperate: scopeOperate, config.ScopeAdmin: scopeAdmin,
}

// NewSettings resolves the tokens of a web section; nil has none. If a token cannot be
// resolved, the API must stay down: without it, the API would answer requests that have no token.
func NewSettings(web *config.Web, node string) (Settings, error) {
	web = cmp.Or(web, &config.Web{})
	out := Settings{listen: web.Listen, certFile: web.CertFile, keyFile: web.KeyFile, hosts: newHostNames(web, node), open: []string{pathHealth, pathReady}}
	var err error
	out.proxy, err = newProxy(web.Proxy)
	errs := []error{err}
	for _, t := range web.Tokens {
		secret, err := t.Secret.Resolve()
		if err != nil {
			errs = append(errs, fmt.Errorf("web token %s: %w", t.Name, err))
			continue
		}
		resolved := newToken(t.Name, secret, scopes[t.Scope])
		resolved.jobs = peer.JobPatterns(strings.Join(t.Jobs, "\n"))
		out.tokens = append(out.tokens, resolved)
	}
	out.anonymous = web.Anonymous
	if web.Metrics.Enabled && web.Metrics.Public {
		out.open = append(out.open, pathMetrics)
	}
	if web.UI { // the browser has no token before the page can ask for it, and the files hold no data
		out.open = append(out.open, pathPage)
		for _, name := range ui.Names() {
			out.open = append(out.open, pathFiles+name)
		}
	}
	if web.SocketMode != nil {
		out.socketMode = *web.SocketMode
	}
	if web.PrivateSocket != "" {
		out.accountSocket = config.Listener{Scheme: "unix", Address: web.PrivateSocket}
		out.listen, out.socketMode = []config.Listener{out.accountSocket}, privateSocketMode
	}
	return out, errors.Join(errs...)
}

// IsPrivate reports whether the API has private sockets instead of the addresses of web.listen.
func (s Settings) IsPrivate() bool { return s.accountSocket.Address != "" }

// WithOwnSocket returns private settings with a further socket, which no other agent competes for.
func (s Settings) WithOwnSocket(path string) Settings {
	s.listen = []config.Listener{{Scheme: "unix", Address: path}, s.accountSocket}
	return s
}

// closed reports whether requests need a token, or a sign-in through the proxy.
func (s *Settings) closed() bool { return len(s.tokens) > 0 || s.proxy != nil }

// certificate reads the certificate of the https listeners. It is a tls.Config.GetCertificate.
func (s *Settings) certificate(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	if s.certFile == "" || s.keyFile == "" {
		return nil, errors.New("https needs web.tls.cert and web.tls.key")
	}
	cert, certErr := readfile.Credential(s.certFile)
	key, keyErr := readfile.Credential(s.keyFile)
	pair, err := tls.X509KeyPair(cert, key)
	if err := cmp.Or(certErr, keyErr, err); err != nil {
		return nil, fmt.Errorf("web.tls: %w", err)
	}
	return &pair, nil
}

// CheckListen reports everything that would keep the HTTP API of web from serving: an
// address that cannot be bound, a certificate that cannot be used, a token that does
// not resolve. It binds each address for a moment, so that those of a running agent
// are reported as taken.
func CheckListen(web *config.Web) []error {
	cfg, err := NewSettings(web, "")
	problems := []error{err}
	if cfg.IsPrivate() { // The agent also runs without that socket.
		cfg.listen = nil
	}
	for _, address := range cfg.listen {
		l, err := listen(address, cfg.socketMode, cfg.certificate)
		if err == nil {
			err = l.Close()
		}
		problems = append(problems, err)
	}
	return slices.DeleteFunc(problems, func(err error) bool { return err == nil })
}
