package httpapi

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/election"
)

// maxUserName is the length of the longest mail address, in characters.
const maxUserName = 254

var errNoGroupAllows = bareError(http.StatusForbidden, "none of your groups allows this")

// proxy is web.proxy with its secret resolved.
type proxy struct {
	config.Proxy
	bearer token // only its digest counts
}

// newProxy resolves the secret of a proxy. It returns nil if none is configured.
func newProxy(cfg *config.Proxy) (*proxy, error) {
	if cfg == nil {
		return nil, nil
	}
	secret, err := cfg.Secret.Resolve()
	if err != nil {
		return nil, fmt.Errorf("web.proxy.secret: %w", err)
	}
	return &proxy{*cfg, newToken("", secret, scopeRead)}, nil
}

// signIn returns a token for the user of a request that has the proxy's secret. It allows only reading: the router
// replaces it with one for the scope of the route.
func (p *proxy) signIn(r *http.Request) (*token, error) {
	if fromOtherSite(r) {
		return nil, errCrossOrigin
	}
	for _, header := range []string{p.UserHeader, p.GroupsHeader} {
		if len(r.Header.Values(header)) > 1 { // One of them may be from the client.
			return nil, bareError(http.StatusForbidden, "the header "+header+" was sent twice: the proxy must overwrite it")
		}
	}
	u := &proxyUser{name: r.Header.Get(p.UserHeader)}
	if !utf8.ValidString(u.name) || !election.Printable(u.name, maxUserName) {
		return nil, bareError(http.StatusForbidden, "the proxy sent no valid user name in the header "+p.UserHeader)
	}
	names := each(strings.Split(r.Header.Get(p.GroupsHeader), p.GroupsSeparator), strings.TrimSpace)
	for _, group := range p.Groups {
		if slices.Contains(names, group.Name) {
			u.groups = append(u.groups, group)
		}
	}
	if len(u.groups) == 0 {
		return nil, bareError(http.StatusForbidden, "the user "+quoteName(u.name)+" is in none of the groups of web.proxy.groups")
	}
	return u.tokenFor(scopeRead), nil
}

// fromOtherSite reports whether a page of another origin has caused a request, other than by a link. The browser
// adds the proxy's cookie to it, so even reading is refused.
func fromOtherSite(r *http.Request) bool {
	site := r.Header.Get("Sec-Fetch-Site")
	if site == "" { // Browsers send that header only with HTTPS.
		return hasOtherOrigin(r)
	}
	return (site == "cross-site" || site == "same-site") && r.Header.Get("Sec-Fetch-Dest") != "document"
}

// hasOtherOrigin reports whether a request has an Origin that differs from its Host. A link has no Origin.
func hasOtherOrigin(r *http.Request) bool {
	header := r.Header.Get("Origin")
	if header == "" {
		return false
	}
	page, err := url.Parse(header)
	return err != nil || page.Host != r.Host
}

// proxyUser is a user whom the proxy has signed in.
type proxyUser struct {
	name   string
	groups []config.ProxyGroup // at least one
}

// tokenFor returns a token for the jobs of those groups that have a scope, or nil if none has it. So the scope of
// one group never applies to the jobs of another.
func (u *proxyUser) tokenFor(needed scope) *token {
	t := &token{name: u.name, scope: needed, user: u}
	var patterns []string
	allJobs := false
	for _, group := range u.groups {
		if !scopes[group.Scope].includes(needed) {
			continue
		}
		patterns = append(patterns, group.Jobs...)
		if len(group.Jobs) == 0 {
			allJobs = true
			t.scope = max(t.scope, scopes[group.Scope])
		}
	}
	if allJobs {
		return t
	}
	if len(patterns) == 0 {
		return nil
	}
	t.jobs = peer.JobPatterns(strings.Join(patterns, "\n"))
	return t
}

// strongestToken returns the token for the highest scope that the user has for any job.
func (u *proxyUser) strongestToken() *token {
	highest := scopeRead
	for _, group := range u.groups {
		highest = max(highest, scopes[group.Scope])
	}
	return u.tokenFor(highest)
}

// admitUser returns a request of a signed-in user with the token for this route. It leaves other requests unchanged.
func (rt route) admitUser(r *http.Request) (*http.Request, error) {
	reader := tokenOf(r)
	if reader.user == nil {
		return r, nil
	}
	t := reader.user.tokenFor(rt.scope)
	if t == nil {
		return nil, errNoGroupAllows
	}
	// A job that the user can see must not appear to be missing.
	onlyVisible := reader.sees(jobName(r)) && !t.sees(jobName(r))
	if onlyVisible && rt.limited == byPath && rt.namesJob() {
		return nil, errNoGroupAllows
	}
	return withToken(r, t), nil
}
