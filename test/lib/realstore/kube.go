package realstore

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"testing"

	"github.com/yacron2/yacron2/internal/pki"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// APIServer is a kube-apiserver with an etcd of its own, with RBAC, tokens and client
// certificates.
type APIServer struct {
	URL string // https
	// CA issued the server and client certificates. CAFile is the path of its certificate.
	CA     *pki.CA
	CAFile string

	certificates *Certificates
	etcd, server *process
	client       *http.Client
}

// adminToken is the token of the harness. The server listens only on loopback, and only during the
// tests.
const adminToken = "harness"

// StartAPIServer starts a server for one test that kills or freezes it; other tests use a
// SharedAPIServer. The log is printed if the test fails. With -short the test is skipped.
func StartAPIServer(tb testing.TB) *APIServer {
	tb.Helper()
	testutil.Long(tb, "each start of an API server takes seconds of CPU time")
	s := newAPIServer(tb, tb.TempDir())
	tb.Cleanup(func() {
		s.close()
		if tb.Failed() {
			tb.Logf("log of kube-apiserver:\n%s", s.server.logTail(100))
		}
	})
	s.Start(tb)
	s.AwaitReady(tb)
	return s
}

// SharedAPIServer is one server for all tests of a package. The zero value starts it on first use;
// TestMain closes it.
type SharedAPIServer struct {
	mu     sync.Mutex
	server *APIServer
	dir    string
	ready  bool
}

// Get returns the server.
func (s *SharedAPIServer) Get(tb testing.TB) *APIServer {
	tb.Helper()
	kubePrograms(tb) // each test must report them as missing
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.dir == "" {
		var err error
		s.dir, err = os.MkdirTemp("", "yacron2-kube-")
		testutil.Must(tb, err)
		s.server = newAPIServer(tb, s.dir)
		s.server.Start(tb)
		s.server.AwaitReady(tb)
		s.ready = true
	}
	if !s.ready {
		tb.Fatal("the API server failed to start in an earlier test")
	}
	return s.server
}

// Close ends the server, if there is one.
func (s *SharedAPIServer) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.server != nil {
		s.server.close()
	}
	return os.RemoveAll(s.dir)
}

// newAPIServer prepares a server with its files in dir, without starting it.
func newAPIServer(tb testing.TB, dir string) *APIServer {
	tb.Helper()
	etcd, kube := kubePrograms(tb)
	ports := testcluster.FreePorts(tb, 3)
	c := newCertificates(tb, dir)
	files, tokens := c.Server(tb), filepath.Join(dir, "tokens.csv")
	testutil.Must(tb, os.WriteFile(tokens, []byte(adminToken+",harness,1,system:masters\n"), 0o600))
	client, peer, url := "http://"+loopback(ports[0]), "http://"+loopback(ports[1]), "https://"+loopback(ports[2])
	s := &APIServer{URL: url, CA: c.CA, CAFile: files.CA, certificates: c}
	s.etcd = newProcess("etcd", dir, etcd, "--data-dir", filepath.Join(dir, "data"), "--unsafe-no-fsync",
		"--listen-client-urls", client, "--advertise-client-urls", client, "--listen-peer-urls", peer,
		"--initial-advertise-peer-urls", peer, "--initial-cluster", "default="+peer)
	s.server = newProcess("kube-apiserver", dir, kube, "--etcd-servers="+client,
		"--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", "--secure-port="+strconv.Itoa(ports[2]),
		"--service-cluster-ip-range=10.0.0.0/24", "--endpoint-reconciler-type=none",
		"--authorization-mode=RBAC", "--token-auth-file="+tokens, "--client-ca-file="+files.CA,
		"--tls-cert-file="+files.Cert, "--tls-private-key-file="+files.Key,
		"--service-account-issuer="+url+"/", "--service-account-key-file="+files.Cert,
		"--service-account-signing-key-file="+files.Key,
		// No controller runs that would create default service accounts.
		"--disable-admission-plugins=ServiceAccount")
	s.client = &http.Client{Timeout: callLimit,
		Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: c.CA.Pool()}, MaxIdleConnsPerHost: 16, IdleConnTimeout: callLimit}}
	return s
}

func (s *APIServer) close() {
	s.Kill()
	s.etcd.kill()
}

// Start starts a server that was killed, on the same data, and does not wait.
func (s *APIServer) Start(tb testing.TB) {
	tb.Helper()
	if _, err := s.etcd.current(); err != nil {
		testutil.Must(tb, s.etcd.start())
	}
	testutil.Must(tb, s.server.start())
}

// AwaitReady waits until the server can be used, as after Start.
func (s *APIServer) AwaitReady(tb testing.TB) {
	tb.Helper()
	testcluster.EventuallyWithin(tb, startLimit, "kube-apiserver", func() error {
		_, err := s.server.current()
		testutil.Must(tb, err)
		code, answer, err := s.request(tb.Context(), adminToken, http.MethodGet, "/readyz", nil)
		if err != nil || code != http.StatusOK {
			return fmt.Errorf("%d %s %w\n%s", code, answer, err, s.server.logTail(20))
		}
		return nil
	})
	s.etcd.raisePriority()
	s.server.raisePriority()
}

// Kill ends the server by SIGKILL; its etcd stays.
func (s *APIServer) Kill() {
	s.server.kill()
	s.client.CloseIdleConnections()
}

// Pause freezes the server: it keeps its connections and answers nothing.
func (s *APIServer) Pause(tb testing.TB) { tb.Helper(); testutil.Must(tb, s.server.pause()) }

// Resume ends a Pause.
func (s *APIServer) Resume(tb testing.TB) { tb.Helper(); testutil.Must(tb, s.server.resume()) }

// ClientCertificate issues a certificate whose common name is the user's name.
func (s *APIServer) ClientCertificate(tb testing.TB, user string) Files {
	tb.Helper()
	return s.certificates.Client(tb, user)
}

// Request sends an object (nil for none) with a token ("" for anonymous) and returns the response.
func (s *APIServer) Request(tb testing.TB, token, method, path string, object any) (code int, answer []byte) {
	tb.Helper()
	code, answer, err := s.request(tb.Context(), token, method, path, object)
	testutil.Must(tb, err)
	return code, answer
}

// Admin sends an object with the admin token. An error status fails the test.
func (s *APIServer) Admin(tb testing.TB, method, path string, object any) []byte {
	tb.Helper()
	code, answer := s.Request(tb, adminToken, method, path, object)
	if code >= http.StatusMultipleChoices {
		tb.Fatalf("%s %s returned status %d, want success: %s", method, path, code, answer)
	}
	return answer
}

func (s *APIServer) request(ctx context.Context, token, method, path string, object any) (int, []byte, error) {
	var body io.Reader
	if object != nil {
		data, err := json.Marshal(object)
		if err != nil {
			return 0, nil, err
		}
		body = bytes.NewReader(data)
	}
	r, err := http.NewRequestWithContext(ctx, method, s.URL+path, body)
	if err != nil {
		return 0, nil, err
	}
	r.Header.Set("Content-Type", "application/json")
	if token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}
	answer, err := s.client.Do(r)
	if err != nil {
		return 0, nil, err
	}
	defer answer.Body.Close()
	data, err := io.ReadAll(answer.Body)
	return answer.StatusCode, data, err
}
