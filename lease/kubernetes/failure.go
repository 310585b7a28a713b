package kubernetes

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"time"

	meta "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/yacron2/yacron2/lease"
)

// maxMessage limits a server's message in errors, in bytes.
const maxMessage = 400

// verb is an operation on the Lease, named as in RBAC.
type verb string

const (
	get    verb = "get"
	create verb = "create"
	update verb = "update"
	watch  verb = "watch"
)

// statusError is an unsuccessful response of the API server.
type statusError struct {
	verb            verb
	name, namespace string
	server          string
	code            int
	reason, message string
	retryAfter      time.Duration // 0 if the server named none
}

func (c *client) newStatusError(v verb, got response) *statusError {
	r := &statusError{verb: v, name: c.name, namespace: c.namespace, server: c.server(), code: got.code}
	var status meta.Status
	if json.Unmarshal(got.body, &status) == nil && status.Kind == "Status" {
		r.reason = string(status.Reason)
		r.message = lease.OneLine(status.Message, maxMessage)
		if d := status.Details; d != nil && d.RetryAfterSeconds > 0 {
			r.retryAfter = time.Duration(d.RetryAfterSeconds) * time.Second
		}
	}
	if d, ok := retryAfter(got.header.Get("Retry-After"), time.Now()); ok {
		r.retryAfter = d
	}
	return r
}

// retryAfter reads the header of that name, in seconds or as a date.
func retryAfter(text string, now time.Time) (d time.Duration, ok bool) {
	if at, err := http.ParseTime(text); err == nil {
		return max(at.Sub(now), 0), true
	}
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil || n < 0 || n > int64(24*time.Hour/time.Second) {
		return 0, false
	}
	return time.Duration(n) * time.Second, true
}

// Error describes the failure and its remedy.
func (r *statusError) Error() string {
	lease := "the Lease " + r.namespace + "/" + r.name
	server := "the API server " + r.server
	detail := ""
	if r.message != "" {
		detail = ": " + r.message
	}
	switch r.code {
	case http.StatusUnauthorized:
		return fmt.Sprintf("%s does not accept the credentials of this node (they are wrong, expired or revoked)%s", server, detail)
	case http.StatusForbidden:
		rule := fmt.Sprintf("verbs [get, update], resourceNames [%s]", r.name)
		switch r.verb {
		case create:
			rule = "verbs [create] and no resourceNames, since a create cannot be limited by name"
		case watch:
			rule = fmt.Sprintf("verbs [get, update, watch], resourceNames [%s]", r.name)
		}
		return fmt.Sprintf("%s does not allow this node to %s %s: its account needs a Role in the namespace %s with a rule for apiGroups [coordination.k8s.io], resources [leases], %s%s",
			server, r.verb, lease, r.namespace, rule, detail)
	case http.StatusNotFound:
		if r.verb == create {
			return fmt.Sprintf("%s cannot create %s: the namespace may not exist%s", server, lease, detail)
		}
		return fmt.Sprintf("%s does not have %s%s", server, lease, detail)
	case http.StatusConflict:
		return fmt.Sprintf("%s was modified concurrently on every attempt to %s it%s", lease, r.verb, detail)
	case http.StatusGone:
		return fmt.Sprintf("%s no longer has the requested version of %s%s", server, lease, detail)
	case http.StatusUnprocessableEntity, http.StatusBadRequest:
		return fmt.Sprintf("%s rejected %s as invalid%s", server, lease, detail)
	case http.StatusRequestEntityTooLarge:
		return fmt.Sprintf("%s rejected %s as too large%s", server, lease, detail)
	case http.StatusTooManyRequests:
		return fmt.Sprintf("%s is rate limiting requests (retry after %s)%s", server, r.retryAfter, detail)
	}
	text := fmt.Sprintf("%s returned %d %s for the request to %s %s%s", server, r.code, http.StatusText(r.code), r.verb, lease, detail)
	if r.retryAfter > 0 {
		text += fmt.Sprintf(" (retry after %s)", r.retryAfter)
	}
	return text
}

// code returns the HTTP status of a *statusError, or 0 for other errors.
func code(err error) int {
	if r, ok := errors.AsType[*statusError](err); ok {
		return r.code
	}
	return 0
}

// isConflict reports whether another process changed, created or deleted the Lease before a write.
func isConflict(err error) bool {
	r, ok := errors.AsType[*statusError](err)
	if !ok {
		return false
	}
	wasDeleted := r.code == http.StatusNotFound && r.verb == update
	return r.code == http.StatusConflict || wasDeleted
}

// ambiguous reports whether a failed request may have been applied.
func ambiguous(err error) bool {
	if err == nil || errors.Is(err, errNotSent) {
		return false
	}
	c := code(err)
	return c == 0 || c >= http.StatusInternalServerError
}

var errNotSent = errors.New("not sent")

// unsent marks an error of a request that definitely did not reach the server.
type unsent struct{ error }

func (e unsent) Unwrap() []error { return []error{e.error, errNotSent} }

// transportError describes a request that got no response.
func (c *client) transportError(ctx context.Context, v verb, err error, took time.Duration, stage stage) error {
	if u, ok := errors.AsType[*url.Error](err); ok {
		err = u.Err // its text repeats the address
	}
	what := fmt.Sprintf("to %s the Lease %s/%s", v, c.namespace, c.name)
	took = took.Round(10 * time.Millisecond)
	switch {
	case ctx.Err() == nil:
		err = fmt.Errorf("the API server %s cannot be reached %s: %w", c.server(), what, err)
	case stage == atPlugin && c.credentials.plugin:
		err = fmt.Errorf("the kubeconfig's credential plugin timed out after %s, before the request %s: %w", took, what, ctx.Err())
	case stage == atConnecting:
		err = fmt.Errorf("no connection to the API server %s within %s for the request %s: %w", c.server(), took, what, ctx.Err())
	default:
		err = fmt.Errorf("the API server %s did not respond within %s to the request %s: %w", c.server(), took, what, ctx.Err())
	}
	if stage != atServer {
		err = unsent{err}
	}
	return err
}

// isTLSError reports whether the TLS handshake failed.
func isTLSError(err error) bool {
	_, untrusted := errors.AsType[*tls.CertificateVerificationError](err)
	_, notTLS := errors.AsType[tls.RecordHeaderError](err)
	op, ok := errors.AsType[*net.OpError](err)
	isAlert := ok && op.Op == "remote error" // The type of a TLS alert is not exported.
	return untrusted || notTLS || isAlert
}
