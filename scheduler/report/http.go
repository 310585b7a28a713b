package report

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strings"
	"time"
	"unicode/utf8"
)

// maxRedirects is how many redirects one request follows.
const maxRedirects = 5

// maxAnswer is how many characters of an error answer get into the log.
const maxAnswer = 1024

// showAnswer is a context key that requests the body of successful responses too.
type showAnswer struct{}

// httpRequest is a report encoded for an HTTP receiver.
type httpRequest struct {
	method, url string
	contentType string
	headers     []Header // override all others
	body        string
	id          string // sent as Idempotency-Key; "": none
	timeout     time.Duration
	repeatable  bool // the receiver deduplicates requests
}

func (r *Reporter) httpSender(q httpRequest) sender {
	return func(ctx context.Context) (string, error) {
		ctx, cancel := context.WithTimeout(ctx, q.timeout)
		defer cancel()
		req, err := http.NewRequestWithContext(ctx, q.method, q.url, strings.NewReader(q.body))
		if err != nil {
			return "", errors.New("the url or the method is not valid") // the error would show it
		}
		req.Header.Set("Content-Type", q.contentType)
		req.Header.Set("User-Agent", r.userAgent())
		if q.id != "" {
			req.Header.Set("Idempotency-Key", q.id)
		}
		for _, h := range q.headers {
			if strings.EqualFold(h.Name, "Host") {
				req.Host = h.Value
				continue
			}
			req.Header.Set(h.Name, h.Value)
		}
		if user := req.URL.User; user != nil && req.Header.Get("Authorization") == "" {
			password, _ := user.Password()
			req.SetBasicAuth(user.Username(), password)
		}
		return r.do(req, q.repeatable)
	}
}

func (r *Reporter) userAgent() string { return strings.TrimSuffix("yacron2/"+r.cfg.Version, "/") }

// do sends req and returns the response text, or an error if it was not accepted.
func (r *Reporter) do(req *http.Request, repeatable bool) (string, error) {
	resp, err := r.exchange(req)
	if err != nil {
		if repeatable {
			err = &temporary{err: err}
		}
		return "", err
	}
	defer resp.Body.Close()
	text := ""
	if resp.StatusCode >= 300 || req.Context().Value(showAnswer{}) != nil {
		data, _ := io.ReadAll(io.LimitReader(resp.Body, utf8.UTFMax*maxAnswer)) // a partial body is useful too
		text, _ = first(string(data), maxAnswer)
		text = strings.TrimSpace(text)
	}
	if err := refusal(resp, text, repeatable, time.Now()); err != nil {
		return "", err
	}
	return strings.TrimSuffix(resp.Status+": "+text, ": "), nil
}

// exchange sends a request and follows redirects on the same host, with the same method,
// headers and body. Any other redirect is returned as the response.
func (r *Reporter) exchange(req *http.Request) (*http.Response, error) {
	for n := 0; ; n++ {
		connected := false
		trace := &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { connected = true }}
		resp, err := r.http.RoundTrip(req.WithContext(httptrace.WithClientTrace(req.Context(), trace)))
		if err != nil {
			var certificate *tls.CertificateVerificationError
			if !connected && !errors.As(err, &certificate) {
				err = &temporary{err: err} // nothing was sent
			}
			return nil, err
		}
		next := redirect(req.URL, resp)
		if next == nil || n == maxRedirects || req.GetBody == nil {
			return resp, nil
		}
		resp.Body.Close()
		req = req.Clone(req.Context())
		req.URL = next
		if req.Body, err = req.GetBody(); err != nil {
			return nil, err
		}
	}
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

// newTransport returns the transport of webhooks and Sentry. Connections are not kept:
// reports are rare, and an idle connection that the server has closed meanwhile makes
// a failure of unknown effect.
func newTransport(roots *x509.CertPool) *http.Transport {
	return &http.Transport{
		Proxy:                  http.ProxyFromEnvironment,
		DialContext:            (&net.Dialer{Timeout: 10 * time.Second}).DialContext,
		TLSClientConfig:        &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12},
		TLSHandshakeTimeout:    10 * time.Second,
		DisableKeepAlives:      true,
		ForceAttemptHTTP2:      true,
		MaxResponseHeaderBytes: 64 << 10,
	}
}
