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
	tokens      []token
	open        []string      // paths that need no token, exactly as sent
	hosts       *hostNames    // without tokens
	failures    *failureLimit // nil: none
	crossOrigin http.CrossOriginProtection
	next        http.Handler

	// streams is cancelled when the tokens change, which closes the streams opened with the old ones.
	streams    context.Context
	endStreams context.CancelFunc
}

func newGuard(tokens []token, hosts *hostNames, open []string, failures *failureLimit, next http.Handler) *guard {
	g := &guard{tokens: tokens, hosts: hosts, open: open, failures: failures, next: next}
	g.streams, g.endStreams = context.WithCancel(context.Background())
	return g
}

func (g *guard) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	t, err := g.authenticate(w, r)
	// Pages of other sites can make a browser send requests that change something (CSRF).
	if err == nil && g.crossOrigin.Check(r) != nil {
		err = bareError(http.StatusForbidden, "cross-origin request rejected")
	}
	if err != nil {
		writeError(w, r, err, nil)
		return
	}
	ctx := context.WithValue(r.Context(), guardContext{}, g.streams)
	if t != nil {
		ctx = context.WithValue(ctx, tokenContext{}, t)
	}
	g.next.ServeHTTP(w, r.WithContext(ctx))
}

// guardContext is the context key of guard.streams.
type guardContext struct{}

// authenticate returns the token of a request, or nil if the request needs none.
func (g *guard) authenticate(w http.ResponseWriter, r *http.Request) (*token, error) {
	scheme, secret, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	bearer := strings.EqualFold(scheme, "Bearer")
	reads := r.Method == http.MethodGet || r.Method == http.MethodHead
	switch {
	case slices.Contains(g.open, r.URL.EscapedPath()), len(g.tokens) == 0 && g.hosts.admits(r):
		return nil, nil
	case len(g.tokens) == 0:
		return nil, hostError(r)
	case !bearer && reads && slices.Contains(g.tokens, anonymous) && g.hosts.admits(r):
		return &anonymous, nil
	case !bearer:
		return nil, bareStatus(http.StatusUnauthorized) // not counted as an invalid token
	}
	t := g.find(secret)
	switch {
	case t == nil && g.failures != nil && !g.failures.allow(clientOf(r)):
		w.Header().Set("Retry-After", "1")
		return nil, bareStatus(http.StatusTooManyRequests)
	case t == nil:
		return nil, bareStatus(http.StatusUnauthorized)
	case t.scope == scopeRead && !reads:
		return nil, bareError(http.StatusForbidden, mayOnlyRead)
	}
	return t, nil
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
