package httpapi

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/time/rate"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/ownertoken"
	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/version"
)

// scope is the permission level of a token.
type scope int

const (
	scopeRead    scope = iota // GET and HEAD
	scopeRun                  // reading, and starts of jobs that are not for a past firing
	scopeApprove              // reading, and decisions on approvals
	scopeOperate              // all of that, and the other actions on jobs
	scopeAdmin                // everything
)

// includes reports whether the scope allows all that another one allows. Each scope includes the lower ones, except that
// approve does not include run.
func (s scope) includes(other scope) bool {
	return s >= other && (s != scopeApprove || other != scopeRun)
}

// mayOnlyRead is the reason for which a token of scope read is refused.
const mayOnlyRead = "this token may only read"

// needsAdmin is the reason for which a request is refused by a route of scope admin.
const needsAdmin = "this request needs a token with the admin scope; on a unix socket, root and the agent's account can also send it without a token"

var errCrossOrigin = bareError(http.StatusForbidden, "cross-origin request rejected")

// token is a bearer token. Digests are compared, so that the time does not depend on the length.
type token struct {
	name   string
	digest [sha256.Size]byte
	scope  scope
	jobs   peer.JobPatterns // to which it is limited
	user   *proxyUser       // for whom it stands; nil unless the proxy has signed one in
}

// matches reports whether a secret is that of the token, in constant time.
func (t *token) matches(secret string) bool {
	digest := sha256.Sum256([]byte(secret))
	return subtle.ConstantTimeCompare(digest[:], t.digest[:]) == 1
}

// author returns the name under which a pause or an approval is stored. People can share a token, so they may claim
// a name with it.
func (t *token) author(claimed string) string {
	if t.user != nil {
		return t.name
	}
	return cmp.Or(claimed, t.name)
}

// anonymous stands for a request without a token if web.anonymousScopes allows only reading.
var anonymous = token{name: "anonymous", scope: scopeRead}

func newToken(name, secret string, s scope) token {
	return token{name: name, digest: sha256.Sum256([]byte(secret)), scope: s}
}

// guard holds the settings in effect, by which requests are checked.
type guard struct {
	Settings
	// streams is cancelled when the tokens change, which closes the streams opened with the old ones.
	streams    context.Context
	endStreams context.CancelFunc
}

func newGuard(s Settings) *guard {
	streams, endStreams := context.WithCancel(context.Background())
	return &guard{s, streams, endStreams}
}

// The context keys of a request's token and of guard.streams.
type (
	tokenContext struct{}
	guardContext struct{}
)

// ServeHTTP answers a request if it has a valid token or needs none. The check comes before the
// router, so that others do not learn which paths exist.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.URL.EscapedPath() != pathRestore {
		r.Body = http.MaxBytesReader(w, r.Body, bodyLimit(r))
	}
	g := s.guard.Load()
	t, err := g.authenticate(w, r, s.failures)
	if fromOwner(r) && g.withoutToken(r) && s.routes.needsAdmin(r) {
		t, err = &token{scope: scopeAdmin}, nil
	}
	// Pages of other sites can make a browser send requests that change something (CSRF).
	if err == nil && http.NewCrossOriginProtection().Check(r) != nil {
		err = errCrossOrigin
	}
	if err != nil {
		response{ResponseWriter: w}.fail(r, err)
		return
	}
	if t != nil || g.trusts(r) { // An open path, such as /health, must not tell strangers the version.
		w.Header().Set(api.HeaderVersion, version.Version)
	}
	r = r.WithContext(context.WithValue(r.Context(), guardContext{}, g.streams))
	s.api.ServeHTTP(w, withToken(r, t))
}

// withoutToken reports whether a request has no token, or only the owner token of an API that is open again.
func (g *guard) withoutToken(r *http.Request) bool {
	header := r.Header.Get("Authorization")
	return header == "" || !g.closed() && strings.HasPrefix(header, "Bearer "+ownertoken.Prefix)
}

// trusts reports whether the API has no tokens, and gives the scope operate to the client of a request.
func (g *guard) trusts(r *http.Request) bool {
	return !g.closed() && (isLocal(r) || g.anonymous == config.ScopeOperate)
}

// anonymousToken returns the token that web.anonymousScopes gives to a request, or nil.
func (g *guard) anonymousToken(r *http.Request) *token {
	switch {
	case !g.hosts.admits(r):
		return nil
	case g.anonymous == config.ScopeOperate:
		return &token{scope: scopeOperate}
	case g.anonymous == config.ScopeRead && onlyReads(r):
		return &anonymous
	}
	return nil
}

func onlyReads(r *http.Request) bool {
	return r.Method == http.MethodGet || r.Method == http.MethodHead
}

// authenticate returns the token of a request, or nil if the request needs none.
func (g *guard) authenticate(w http.ResponseWriter, r *http.Request, failures *failureLimit) (*token, error) {
	scheme, secret, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	bearer := strings.EqualFold(scheme, "Bearer")
	switch {
	case slices.Contains(g.open, r.URL.EscapedPath()), g.trusts(r) && g.hosts.admits(r):
		return nil, nil
	case g.trusts(r):
		return nil, hostError(r)
	case !g.closed(), !bearer:
		if t := g.anonymousToken(r); t != nil {
			return t, nil
		}
		if !g.closed() {
			return nil, errLocalOnly
		}
		return nil, bareStatus(http.StatusUnauthorized) // not counted as an invalid token
	case g.proxy != nil && g.proxy.bearer.matches(secret):
		return g.proxy.signIn(r)
	}
	t := findToken(g.tokens, secret)
	if t == nil && fromOwner(r) {
		t = findToken(g.owners, secret)
	}
	switch {
	case t == nil && !failures.allow(clientOf(r)):
		w.Header().Set("Retry-After", "1")
		return nil, bareStatus(http.StatusTooManyRequests)
	case t == nil:
		return nil, bareStatus(http.StatusUnauthorized)
	case t.scope == scopeRead && !onlyReads(r):
		return nil, bareError(http.StatusForbidden, mayOnlyRead)
	}
	return t, nil
}

// findToken compares with every token, so that the time does not depend on which one matches.
func findToken(tokens []token, secret string) *token {
	var found *token
	for i := range tokens {
		t := &tokens[i]
		if t.matches(secret) && (found == nil || t.scope > found.scope) {
			found = t
		}
	}
	return found
}

// withToken returns a request whose token is t, which may be nil.
func withToken(r *http.Request, t *token) *http.Request {
	return r.WithContext(context.WithValue(r.Context(), tokenContext{}, t))
}

// tokenOf returns the token of a request. Where none is needed, it has no name and the scope operate.
func tokenOf(r *http.Request) *token {
	t, _ := r.Context().Value(tokenContext{}).(*token)
	return cmp.Or(t, &token{scope: scopeOperate})
}

// Rate limit for invalid tokens: a burst, to allow for a token rollout, then one per second.
const (
	failuresAtOnce = 30
	failingClients = 4096 // how many are remembered
)

// failureLimit limits the requests with a wrong token for each client, and logs who exceeds
// it. Several programs can share an address, so it must not block valid tokens.
type failureLimit struct {
	log hclog.Logger

	mu      sync.Mutex
	clients map[string]*failingClient
}

type failingClient struct {
	*rate.Limiter
	logged time.Time
}

func newFailureLimit(log hclog.Logger) *failureLimit {
	return &failureLimit{log: log, clients: make(map[string]*failingClient)}
}

// allow counts a wrong token, and reports whether the client is below the limit. Clients of
// a unix socket have no name and no limit.
func (f *failureLimit) allow(client string) bool {
	if client == "" {
		return true
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	c := f.clients[client]
	if c == nil {
		if len(f.clients) >= failingClients {
			clear(f.clients)
		}
		c = &failingClient{Limiter: rate.NewLimiter(1, failuresAtOnce)}
		f.clients[client] = c
	}
	if c.Allow() {
		return true
	}
	if time.Since(c.logged) > time.Minute {
		c.logged = time.Now()
		f.log.Warn("too many requests with a wrong token: rate limiting the client", "from", client)
	}
	return false
}

// clientOf returns the rate limit key of a request: the IPv4 address, the IPv6 /64 network, or "" for
// a unix socket. X-Forwarded-For is ignored because clients can forge it.
func clientOf(r *http.Request) string {
	remote, err := netip.ParseAddrPort(r.RemoteAddr)
	if err != nil {
		return ""
	}
	addr := remote.Addr().Unmap().WithZone("")
	if addr.Is6() {
		return netip.PrefixFrom(addr, 64).Masked().String()
	}
	return addr.String()
}
