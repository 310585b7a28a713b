package httpapi

import (
	"errors"
	"fmt"
	"os"

	"github.com/yacron2/yacron2/agent/config"
)

// Settings are the web section of a configuration, with its tokens resolved. The zero value
// has no addresses.
type Settings struct {
	listen            []config.Listener
	certFile, keyFile string // of https listeners
	socketMode        os.FileMode
	tokens            []token
	hosts             *hostNames
	open              []string // paths that need neither token nor host
}

// scopes maps configured scopes to permission levels. The default is scopeRead.
var scopes = map[config.Scope]scope{config.ScopeApprove: scopeApprove, config.ScopeOperate: scopeOperate}

// NewSettings resolves the tokens of a web section; nil has none. If a token cannot be
// resolved, the API must stay down: without it, the API would be open to everybody.
func NewSettings(web *config.Web, node string) (Settings, error) {
	out := Settings{hosts: newHostNames(web, node)}
	if web == nil {
		return out, nil
	}
	var errs []error
	for _, t := range web.Tokens {
		secret, err := t.Secret.Resolve()
		if err != nil {
			errs = append(errs, fmt.Errorf("web token %s: %w", t.Name, err))
			continue
		}
		out.tokens = append(out.tokens, newToken(t.Name, secret, scopes[t.Scope]))
	}
	if web.Anonymous && len(out.tokens) > 0 {
		out.tokens = append(out.tokens, anonymous)
	}
	if web.Metrics.Enabled && web.Metrics.Public {
		out.open = append(out.open, pathMetrics)
	}
	if web.UI {
		out.open = append(out.open, dashboardPaths()...)
	}
	out.listen = web.Listen
	out.certFile, out.keyFile = web.CertFile, web.KeyFile
	if web.SocketMode != nil {
		out.socketMode = *web.SocketMode
	}
	return out, errors.Join(errs...)
}

// CheckListen reports everything that would keep the HTTP API of web from serving: an
// address that cannot be bound, a certificate that cannot be used, a token that does
// not resolve. It binds each address for a moment, so that those of a running agent
// are reported as taken.
func CheckListen(web *config.Web) []error {
	var problems []error
	cfg, err := NewSettings(web, "")
	if err != nil {
		problems = append(problems, err)
	}
	certs := &certificates{certFile: cfg.certFile, keyFile: cfg.keyFile}
	for _, address := range cfg.listen {
		l, err := listen(address, cfg.socketMode, certs)
		if err == nil {
			err = l.Close()
		}
		if err != nil {
			problems = append(problems, err)
		}
	}
	return problems
}
