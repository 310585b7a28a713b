package report

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
	"unicode/utf8"
)

const (
	maxRedirects = 5                // of one request
	maxAnswer    = 1024             // characters of an error response that are logged
	httpTimeout  = 10 * time.Second // of one request

	// A retry waits slowTimeoutStep for each unanswered attempt, up to maxSlowTimeout, so that a slow receiver can answer.
	slowTimeoutStep = 30 * time.Second
	maxSlowTimeout  = time.Minute
)

// httpRequest is a report encoded for an HTTP receiver.
type httpRequest struct {
	url         string
	method      string // "" is POST
	contentType string
	headers     []Header // override all others
	body        string
	timeout     time.Duration // 0 is httpTimeout
	retryUnit   time.Duration // the unit of a number in Retry-After; 0 is a second
	noID        bool          // do not send the report's ID as Idempotency-Key
	repeatable  bool          // a duplicate request does no harm
}

// httpSender returns a sender whose answer is the status and the beginning of the body.
func (o *outgoing) httpSender(q httpRequest) sender {
	q.repeatable = q.repeatable || o.prefersDuplicate()
	return func(ctx context.Context) (string, error) {
		ctx, cancel := context.WithTimeout(ctx, o.timeout(cmp.Or(q.timeout, httpTimeout)))
		defer cancel()
		req, err := o.newRequest(ctx, q)
		if err != nil {
			return "", errors.New("the url or the method is not valid") // the original error would reveal the secret URL
		}
		resp, err := o.reporter.exchange(req, q.repeatable)
		if err != nil {
			return "", err
		}
		defer resp.Body.Close()
		answer := resp.Status
		if resp.StatusCode >= 300 || o.wantAnswer {
			answer = readAnswer(resp)
		}
		return answer, q.refusal(resp, answer)
	}
}

// prefersDuplicate reports whether the report is an alert, for which a duplicate is better than a loss.
func (o *outgoing) prefersDuplicate() bool { return o.report.Hook == OnProblem }

// timeout returns the time limit of the next attempt, which is longer than usual after unanswered attempts.
func (o *outgoing) timeout(usual time.Duration) time.Duration {
	return max(usual, min(time.Duration(o.unanswered)*slowTimeoutStep, maxSlowTimeout))
}

// readAnswer returns the status of a response and the beginning of its body.
func readAnswer(resp *http.Response) string {
	data, _ := io.ReadAll(io.LimitReader(resp.Body, utf8.UTFMax*maxAnswer)) // a partial body is useful too
	text := strings.TrimSpace(first(string(data), maxAnswer))
	return strings.TrimSuffix(resp.Status+": "+text, ": ")
}

func (o *outgoing) newRequest(ctx context.Context, q httpRequest) (*http.Request, error) {
	req, err := http.NewRequestWithContext(ctx, cmp.Or(q.method, http.MethodPost), q.url, strings.NewReader(q.body))
	if err != nil {
		return nil, err
	}
	req.Header.Set("Content-Type", q.contentType)
	req.Header.Set("User-Agent", o.reporter.userAgent())
	if !q.noID {
		req.Header.Set("Idempotency-Key", o.report.ID())
	}
	for _, h := range q.headers {
		req.Header.Set(h.Name, h.Value)
	}
	req.Host = req.Header.Get("Host") // net/http ignores the header. "" is the host of the URL, also after a redirect
	if user := req.URL.User; user != nil && req.Header.Get("Authorization") == "" {
		password, _ := user.Password()
		req.SetBasicAuth(user.Username(), password)
	}
	return req, nil
}

func (r *Reporter) userAgent() string { return strings.TrimSuffix("yacron2/"+r.cfg.Version, "/") }

// exchange sends a request and follows redirects on the same host, with the same method,
// headers and body. Any other redirect is returned as the response.
func (r *Reporter) exchange(req *http.Request, repeatable bool) (*http.Response, error) {
	for n := 0; ; n++ {
		connected := false
		var written atomic.Bool
		trace := &httptrace.ClientTrace{
			GotConn:      func(httptrace.GotConnInfo) { connected = true },
			WroteRequest: func(info httptrace.WroteRequestInfo) { written.Store(info.Err == nil) },
		}
		resp, err := r.http.RoundTrip(req.WithContext(httptrace.WithClientTrace(req.Context(), trace)))
		if err != nil {
			err = withAuthorityHint(err)
			_, untrusted := errors.AsType[*tls.CertificateVerificationError](err)
			if repeatable || !connected && !untrusted { // a retry cannot cause a duplicate
				err = &temporary{err: err, unanswered: written.Load()}
			}
			return nil, err
		}
		next := redirect(req.URL, resp)
		if next == nil || n == maxRedirects {
			return resp, nil
		}
		resp.Body.Close()
		req = req.Clone(req.Context())
		req.URL = next
		if req.GetBody != nil {
			req.Body, _ = req.GetBody() // the body is in memory
		}
	}
}

// withAuthorityHint adds the remedy to an error about an unknown CA. A process loads the system's CAs only once.
func withAuthorityHint(err error) error {
	if !errors.As(err, new(x509.UnknownAuthorityError)) {
		return err
	}
	return fmt.Errorf("%w (install the CA on this machine, and restart the agent: a reload does not load new CAs)", err)
}

// redirect returns where to send the request again, or nil. Other hosts and ports must not
// get its headers and body, and neither may an unencrypted connection after an encrypted one.
func redirect(from *url.URL, resp *http.Response) *url.URL {
	switch resp.StatusCode {
	case http.StatusMovedPermanently, http.StatusFound, http.StatusTemporaryRedirect, http.StatusPermanentRedirect:
	default:
		return nil
	}
	to, err := from.Parse(resp.Header.Get("Location"))
	if err != nil || resp.Header.Get("Location") == "" || !strings.EqualFold(to.Hostname(), from.Hostname()) {
		return nil
	}
	encrypted := from.Scheme == "http" && to.Scheme == "https"
	if !encrypted && (to.Scheme != from.Scheme || to.Port() != from.Port()) {
		return nil
	}
	to.User = from.User
	return to
}

// newTransport returns the transport of webhooks and Sentry. Connections are not kept: reports are rare, and an idle
// connection that the server has closed meanwhile causes an error after which it is unknown whether the report arrived.
func newTransport(cfg *Config) *http.Transport {
	if cfg.Dial == nil {
		cfg.Dial = (&net.Dialer{Timeout: 10 * time.Second}).DialContext
	}
	return &http.Transport{
		Proxy:                  http.ProxyFromEnvironment,
		DialContext:            cfg.Dial,
		TLSClientConfig:        &tls.Config{RootCAs: cfg.RootCAs, MinVersion: tls.VersionTLS12},
		TLSHandshakeTimeout:    10 * time.Second,
		DisableKeepAlives:      true,
		ForceAttemptHTTP2:      true,
		MaxResponseHeaderBytes: 64 << 10,
	}
}

// refusal turns the status of an HTTP response into an error, or nil.
func (q *httpRequest) refusal(resp *http.Response, answer string) error {
	err := errors.New("the server answered " + answer)
	switch code := resp.StatusCode; {
	case code < 300:
		return nil
	case code < 400:
		return fmt.Errorf("the server answered %s, a redirect that is not followed", resp.Status)
	case code == http.StatusTooManyRequests, code == http.StatusServiceUnavailable, q.repeatable && code >= 500:
		after := retryAfter(resp.Header.Get("Retry-After"), cmp.Or(q.retryUnit, time.Second), time.Now())
		return &temporary{err: err, after: after, rateLimited: code == http.StatusTooManyRequests, unanswered: code == http.StatusGatewayTimeout}
	}
	return err // after other statuses, such as 504, the report may have arrived
}

// retryAfter parses a Retry-After header, which contains a number of units or a date.
func retryAfter(value string, unit time.Duration, now time.Time) time.Duration {
	if n, err := strconv.ParseUint(value, 10, 31); err == nil {
		return time.Duration(n) * unit
	}
	if at, err := http.ParseTime(value); err == nil {
		return max(0, at.Sub(now))
	}
	return 0
}
