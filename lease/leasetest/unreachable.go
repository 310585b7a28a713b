package leasetest

import (
	"context"
	"crypto/tls"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/lease"
	"github.com/yacron2/yacron2/test/lib/realstore"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// RunUnreachable checks that a store which cannot be reached is reported with the cause.
// open returns the client of a store at a URL, which trusts the authority in the file ca.
func RunUnreachable(t *testing.T, open func(t *testing.T, url, ca string) lease.Store) {
	t.Helper()
	served := realstore.NewCertificates(t)
	files := served.Server(t) // for 127.0.0.1 alone
	pair, err := tls.LoadX509KeyPair(files.Cert, files.Key)
	testutil.Must(t, err)
	server := httptest.NewUnstartedServer(http.NotFoundHandler())
	server.Config.ErrorLog = log.New(io.Discard, "", 0) // of handshakes that must fail
	server.EnableHTTP2 = true
	server.TLS = &tls.Config{Certificates: []tls.Certificate{pair}, MinVersion: tls.VersionTLS12}
	server.StartTLS()
	t.Cleanup(server.Close)
	port := ":" + strconv.Itoa(server.Listener.Addr().(*net.TCPAddr).Port)
	closed := ":" + strconv.Itoa(testcluster.FreePorts(t, 1)[0])
	tooLong := strings.Repeat("x", 64) // a label that no name server is asked for

	for _, test := range []struct{ name, url, ca, want string }{
		{"name not in certificate", "https://localhost" + port, files.CA, "localhost"},
		{"unknown authority", "https://127.0.0.1" + port, realstore.NewCertificates(t).Server(t).CA, "certificate signed by unknown authority"},
		{"connection refused", "https://127.0.0.1" + closed, files.CA, "connection refused"},
		{"unknown host", "https://" + tooLong + ".invalid" + port, files.CA, "no such host"},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			store := open(t, test.url, test.ca)
			defer store.Close()
			testcluster.Eventually(t, "the cause is reported", func() error {
				ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
				defer cancel()
				_, err := store.Read(ctx)
				if err == nil {
					t.Fatal("it could be read")
				}
				if text := err.Error(); strings.Contains(text, test.want) && (test.name != "name not in certificate" || strings.Contains(text, "x509")) {
					t.Log(text)
					return nil
				}
				return err
			})
		})
	}
}
