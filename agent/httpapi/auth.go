package httpapi

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"net/http"
	"slices"
	"strings"
)

// scope is the permission level of a token.
type scope int

const (
	scopeRead    scope = iota // GET and HEAD
	scopeApprove              // also decisions on approvals
	scopeOperate              // everything
)

// token is a bearer token. Digests are compared, so that the time does not depend on the length.
type token struct {
	name   string
	digest [sha256.Size]byte
	scope  scope
}

// anonymous is added to the tokens if requests without a token may read. No secret has its
// digest.
var anonymous = token{name: "anonymous", scope: scopeRead}

func newToken(name, secret string, s scope) token {
	return token{name: name, digest: sha256.Sum256([]byte(secret)), scope: s}
}

// guard passes requests with a valid token to next. It comes before the router, so that others
// do not learn which paths exist. Without tokens it checks the host name only.
type guard struct {
	tokens   []token
	open     []string      // paths that need no token, exactly as sent
	hosts    *hostNames    // without tokens
	failures *failureLimit // nil: none
	foreign  *http.CrossOriginProtection
	next     http.Handler

	// life is cancelled when the tokens change, which closes the streams opened with the old ones.
	life context.Context
	end  context.CancelFunc
}

func newGuard(tokens []token, hosts *hostNames, open []string, failures *failureLimit, next http.Handler) *guard {
	g := &guard{tokens: tokens, hosts: hosts, open: open, failures: failures, foreign: http.NewCrossOriginProtection(), next: next}
	g.life, g.end = context.WithCancel(context.Background())
	return g
}

// inherit keeps the streams of an old guard (nil: none) if the tokens are the same. Otherwise
// end ends them; it must be called after g has replaced the old guard.
func (g *guard) inherit(old *guard) (end func()) {
	switch {
	case old == nil:
		return func() {}
	case slices.Equal(old.tokens, g.tokens):
		g.end()
		g.life, g.end = old.life, old.end
		return func() {}
	}
	return old.end
}

func (g *guard) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	switch {
	case slices.Contains(g.open, r.URL.EscapedPath()):
	case len(g.tokens) > 0:
		t := g.admit(w, r)
		if t == nil {
			return
		}
		r = r.WithContext(context.WithValue(r.Context(), tokenContext{}, t))
	case !g.hosts.admits(r):
		refuseHost(w, r)
		return
	}
	// Pages of other sites can make a browser send requests that change something (CSRF).
	if err := g.foreign.Check(r); err != nil {
		plainText(w, r, http.StatusForbidden, "this request comes from a page of another site")
		return
	}
	g.next.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), guardContext{}, g.life)))
}

// guardContext is the context key of guard.life.
type guardContext struct{}

// admit returns the token of a request, or rejects the request if it has no valid token.
func (g *guard) admit(w http.ResponseWriter, r *http.Request) *token {
	secret, ok := bearer(r.Header.Get("Authorization"))
	reads := r.Method == http.MethodGet || r.Method == http.MethodHead
	if !ok && reads && slices.Contains(g.tokens, anonymous) && g.hosts.admits(r) {
		return &anonymous
	}
	if !ok {
		plainStatus(w, r, http.StatusUnauthorized) // not counted as a wrong token
		return nil
	}
	t := g.find(secret)
	switch {
	case t == nil:
		g.refuse(w, r)
		return nil
	case t.scope == scopeRead && !reads:
		plainText(w, r, http.StatusForbidden, mayOnlyRead)
		return nil
	}
	return t
}

// refuse answers a request with a wrong token.
func (g *guard) refuse(w http.ResponseWriter, r *http.Request) {
	if g.failures != nil && !g.failures.allow(clientOf(r)) {
		w.Header().Set("Retry-After", "1")
		plainStatus(w, r, http.StatusTooManyRequests)
		return
	}
	plainStatus(w, r, http.StatusUnauthorized)
}

// bearer returns the token in an Authorization header.
func bearer(header string) (string, bool) {
	scheme, secret, _ := strings.Cut(header, " ")
	return secret, strings.EqualFold(scheme, "Bearer")
}

// find compares with every token, so that the time does not depend on which one matches.
func (g *guard) find(secret string) *token {
	digest := sha256.Sum256([]byte(secret))
	var found *token
	for i := range g.tokens {
		t := &g.tokens[i]
		if subtle.ConstantTimeCompare(digest[:], t.digest[:]) == 1 && (found == nil || t.scope > found.scope) {
			found = t
		}
	}
	return found
}

// tokenContext is the context key of the token of a request.
type tokenContext struct{}

// tokenOf returns the name of a request's token, "" without one.
func tokenOf(r *http.Request) string {
	if t, ok := r.Context().Value(tokenContext{}).(*token); ok {
		return t.name
	}
	return ""
}

// scopeOf returns what a request may do: everything where no token is needed.
func scopeOf(r *http.Request) scope {
	if t, ok := r.Context().Value(tokenContext{}).(*token); ok {
		return t.scope
	}
	return scopeOperate
}

// mayOnlyRead is the reason for which a token of scope read is refused.
const mayOnlyRead = "this token may only read"
