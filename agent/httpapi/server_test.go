package httpapi

import (
	"crypto/tls"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/internal/pki"
)

// A renewed certificate is served without a reload, and the old one until the new key is there too.
func TestCertificateRenewal(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	from, to := time.Now().Add(-time.Hour), time.Now().Add(time.Hour)
	ca, err := pki.NewCA(pki.CAOptions{CommonName: "test", NotBefore: from, NotAfter: to})
	must(err)
	options := pki.CertOptions{CommonName: "web", IPs: []net.IP{net.IPv4(127, 0, 0, 1)}, NotBefore: from, NotAfter: to}
	first, err := ca.Issue(options)
	must(err)
	second, err := ca.Issue(options)
	must(err)

	dir := t.TempDir()
	web := &config.Web{
		Listen:   []config.Listener{{Scheme: "https", Address: "127.0.0.1:0"}},
		CertFile: filepath.Join(dir, "web.pem"), KeyFile: filepath.Join(dir, "web-key.pem"),
	}
	must(first.Write(web.CertFile, web.KeyFile, false))
	settings, err := NewSettings(web, "")
	must(err)
	s := NewServer(hclog.NewNullLogger(), http.NotFoundHandler())
	must(s.Apply(settings))
	s.Start()
	defer func() { must(s.Stop(t.Context())) }()
	serves := func(when string, want *pki.Pair) {
		t.Helper()
		conn, err := tls.Dial("tcp", s.Addresses()[0], &tls.Config{RootCAs: ca.Pool(), MinVersion: tls.VersionTLS12})
		must(err)
		defer conn.Close()
		if !conn.ConnectionState().PeerCertificates[0].Equal(want.Certificate) {
			t.Errorf("%s: the wrong certificate is served", when)
		}
	}

	serves("at the start", first)
	must(os.WriteFile(web.CertFile, second.CertPEM(), 0o600))
	serves("with the old key", first)
	must(second.Write(web.CertFile, web.KeyFile, true))
	serves("after the renewal", second)
	must(os.Remove(web.KeyFile))
	serves("without a key file", second)
}
