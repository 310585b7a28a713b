package realstore

import (
	"bytes"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"log"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"sync"
	"testing"
	"time"

	"github.com/yacron2/yacron2/internal/pki"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// HTTPProxy is a Proxy that parses HTTP, so that it can count requests and respond instead of the
// store. It terminates TLS with its own certificate, so tokens work but client certificates do not.
type HTTPProxy struct {
	*Proxy

	forward http.Handler

	mu       sync.Mutex // guards what follows
	fault    Fault
	requests map[string]int
}

// Fault responds instead of the store and returns true, or returns false to forward the request. It
// must return when the request's context ends.
type Fault func(w http.ResponseWriter, r *http.Request) bool

// NewHTTPProxy puts a proxy in front of the store at a URL. For HTTPS, ca verifies the store's
// certificate and issues the proxy's.
func NewHTTPProxy(tb testing.TB, store string, ca *pki.CA) *HTTPProxy {
	tb.Helper()
	target, err := url.Parse(store)
	testutil.Must(tb, err)
	transport := &http.Transport{ForceAttemptHTTP2: true, MaxIdleConnsPerHost: 32}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	testutil.Must(tb, err)
	p := &HTTPProxy{requests: map[string]int{}}
	server := &http.Server{Handler: p, ErrorLog: log.New(io.Discard, "", 0), ReadHeaderTimeout: callLimit}
	if target.Scheme == "https" {
		transport.TLSClientConfig = &tls.Config{RootCAs: ca.Pool()}
		server.TLSConfig = &tls.Config{Certificates: []tls.Certificate{issue(tb, ca, "proxy").TLS()}}
	}
	p.forward = &httputil.ReverseProxy{
		Rewrite:       func(r *httputil.ProxyRequest) { r.SetURL(target) },
		Transport:     transport,
		ErrorLog:      server.ErrorLog,
		FlushInterval: -1, // forward watch events immediately
		// Abort the connection, as the client would see it without the proxy.
		ErrorHandler: func(http.ResponseWriter, *http.Request, error) { panic(http.ErrAbortHandler) },
	}
	var wg sync.WaitGroup
	wg.Go(func() {
		if server.TLSConfig != nil {
			_ = server.ServeTLS(l, "", "") // ends by Close
		} else {
			_ = server.Serve(l) // likewise
		}
	})
	tb.Cleanup(func() {
		server.Close()
		wg.Wait()
		transport.CloseIdleConnections()
	})
	p.Proxy = NewProxy(tb, target.Scheme+"://"+l.Addr().String())
	return p
}

// ServeHTTP counts a request, and forwards it unless the fault responds.
func (p *HTTPProxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	// The server detects a disconnected client only after the body was read. It also closes the body when
	// the response begins, which would break a forwarded request that has not yet seen the end of it.
	body, err := io.ReadAll(r.Body)
	if err != nil {
		panic(http.ErrAbortHandler)
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	p.mu.Lock()
	p.requests[r.Method]++
	fault := p.fault
	p.mu.Unlock()
	if fault != nil && fault(w, r) {
		return
	}
	p.forward.ServeHTTP(w, r)
}

// Requests returns the number of requests by method, including those that a fault handled.
func (p *HTTPProxy) Requests() map[string]int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return maps.Clone(p.requests)
}

// SetFault applies a fault to all later requests; nil removes it.
func (p *HTTPProxy) SetFault(f Fault) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.fault = f
}

// Answer returns a fault that responds to the first n matching requests with a status and a body, or
// to all if n is negative.
func Answer(n int, match func(*http.Request) bool, status int, body string) Fault {
	left := counter(n)
	return func(w http.ResponseWriter, r *http.Request) bool {
		if !match(r) || !left() {
			return false
		}
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body) // the client may have gone
		return true
	}
}

// Conflicts returns a fault that rejects n Kubernetes updates as if their resource version were stale.
func Conflicts(n int) Fault {
	return Answer(n, func(r *http.Request) bool { return r.Method == http.MethodPut || r.Method == http.MethodPatch },
		http.StatusConflict, kubernetesStatus(http.StatusConflict, "Conflict",
			"the object has been modified; please apply your changes to the latest version and try again"))
}

// kubernetesStatus returns the body of a Kubernetes error response.
func kubernetesStatus(code int, reason, message string) string {
	return fmt.Sprintf(`{"kind":"Status","apiVersion":"v1","metadata":{},"status":"Failure","message":%q,"reason":%q,"code":%d}`,
		message, reason, code)
}

// Stall returns a fault that delays every request. Cancelled requests are not forwarded.
func Stall(d time.Duration) Fault {
	return func(_ http.ResponseWriter, r *http.Request) bool {
		timer := time.NewTimer(d)
		defer timer.Stop()
		select {
		case <-timer.C:
			return false
		case <-r.Context().Done():
			panic(http.ErrAbortHandler)
		}
	}
}

// LoseAnswers returns a fault that forwards n matching requests and then closes the connection
// instead of responding.
func (p *HTTPProxy) LoseAnswers(n int, match func(*http.Request) bool) Fault {
	left := counter(n)
	return func(_ http.ResponseWriter, r *http.Request) bool {
		if !match(r) || !left() {
			return false
		}
		p.forward.ServeHTTP(httptest.NewRecorder(), r.WithContext(context.WithoutCancel(r.Context())))
		panic(http.ErrAbortHandler)
	}
}

// counter returns a function that returns true n times, for ever if n is negative.
func counter(n int) func() bool {
	var mu sync.Mutex
	return func() bool {
		mu.Lock()
		defer mu.Unlock()
		if n == 0 {
			return false
		}
		n--
		return true
	}
}
