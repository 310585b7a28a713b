package gossip

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/internal/pki"
	"github.com/yacron2/yacron2/internal/readfile"
)

// The application protocols of the one listener.
const (
	protoGossip = "yacron2-gossip/1"
	protoHTTP   = "http/1.1"
)

// Changed files must stay the same for settleTime. They are read again up to settleTries times.
const (
	settleTime  = 50 * time.Millisecond
	settleTries = 10
)

// pemFiles is the content of the CA, certificate and key files, in this order.
type pemFiles [3]string

// material is one valid set of TLS files. It is immutable.
type material struct {
	files      pemFiles
	cert       tls.Certificate
	pool       *x509.CertPool
	poolExpiry pki.Expiry // the earliest expiry of the CAs
}

// credentials holds the last valid content of the three TLS files. Partly written or mismatched files
// never replace it.
type credentials struct {
	caFile, certFile, keyFile string
	pinned                    atomic.Pointer[Pinned] // if it is not nil, there are no files and no material

	mu      sync.Mutex // one refresh at a time
	newest  pemFiles   // valid or not; empty if unreadable
	current atomic.Pointer[material]
	problem atomicError // of the latest refresh
}

func (c *credentials) get() *material { return c.current.Load() }

// refresh reloads the files and reports whether they changed. If they are invalid, the old material stays
// in use; the error is returned once per content.
func (c *credentials) refresh() (changed bool, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	used, files, problem := c.get(), c.newest, c.problem.load()
	err = c.parse()
	c.problem.store(err)
	if err != nil && problem != nil && err.Error() == problem.Error() && c.newest == files {
		return false, nil
	}
	return c.get() != used, err
}

// load is like refresh, but returns the error even if it was already reported.
func (c *credentials) load() error {
	if c.pinned.Load() != nil {
		return nil
	}
	_, _ = c.refresh()
	return c.problem.load()
}

// parse reads the files and uses them if they are valid. mu is held.
func (c *credentials) parse() (err error) {
	c.newest, err = c.read()
	if err != nil {
		return err
	}
	if m := c.get(); m != nil && m.files == c.newest {
		return nil
	}
	m := &material{files: c.newest}
	m.cert, err = tls.X509KeyPair([]byte(m.files[1]), []byte(m.files[2]))
	if err != nil {
		return fmt.Errorf("%s with %s: %w", c.certFile, c.keyFile, err)
	}
	m.pool, m.poolExpiry, err = parsePool([]byte(m.files[0]))
	if err != nil {
		return fmt.Errorf("%s: %w", c.caFile, err)
	}
	c.current.Store(m)
	return nil
}

// read reads changed files until two consecutive reads match. A partly written bundle would look valid if
// it ended at a certificate boundary.
func (c *credentials) read() (pemFiles, error) {
	var files, before pemFiles
	for try := range 1 + settleTries {
		for i, path := range []string{c.caFile, c.certFile, c.keyFile} {
			data, err := readfile.Credential(path)
			if err != nil {
				return pemFiles{}, err
			}
			files[i] = string(data)
		}
		if m := c.get(); m == nil || files == m.files || try > 0 && files == before {
			return files, nil
		}
		before = files
		<-time.After(settleTime)
	}
	return pemFiles{}, fmt.Errorf("%s, %s or %s is still being written", c.caFile, c.certFile, c.keyFile)
}

// parsePool returns the CAs and their earliest expiry. Unlike x509.CertPool.AppendCertsFromPEM, it rejects
// a file that ends in a truncated block.
func parsePool(data []byte) (pool *x509.CertPool, ends pki.Expiry, err error) {
	pool = x509.NewCertPool()
	for {
		block, rest := pem.Decode(data)
		if block == nil {
			break
		}
		data = rest
		if block.Type != "CERTIFICATE" {
			continue
		}
		cert, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, pki.Expiry{}, err
		}
		pool.AddCert(cert)
		if ends.At.IsZero() || cert.NotAfter.Before(ends.At) {
			ends = pki.ExpiryOf(cert)
		}
	}
	for line := range bytes.Lines(data) {
		if uncommented, _, _ := bytes.Cut(line, []byte("#")); bytes.Contains(uncommented, []byte("-----BEGIN")) {
			return nil, pki.Expiry{}, errors.New("truncated PEM block")
		}
	}
	if ends.At.IsZero() {
		return nil, pki.Expiry{}, errors.New("no certificate in PEM format")
	}
	return pool, ends, nil
}

// serverConfig returns the TLS configuration of the listener. Each handshake uses the current
// material, so rotation needs no restart. Resumption is disabled because it would skip the check
// against the current CA.
func (c *credentials) serverConfig(verify func(tls.ConnectionState) error) *tls.Config {
	if p := c.pinned.Load(); p != nil {
		return p.serverConfig()
	}
	return &tls.Config{MinVersion: tls.VersionTLS13, GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
		m := c.get()
		return &tls.Config{
			MinVersion:             tls.VersionTLS13,
			Certificates:           []tls.Certificate{m.cert},
			ClientAuth:             tls.RequireAndVerifyClientCert,
			ClientCAs:              m.pool,
			NextProtos:             []string{protoGossip, protoHTTP},
			SessionTicketsDisabled: true,
			VerifyConnection:       verify,
		}, nil
	}}
}

// clientConfig returns the TLS configuration of one dial to the configured peer at host.
func (c *credentials) clientConfig(host string) *tls.Config {
	if p := c.pinned.Load(); p != nil {
		return p.clientConfig(host)
	}
	m := c.get()
	return &tls.Config{
		MinVersion: tls.VersionTLS13,
		// With the Certificates field, Go would send no certificate to a peer that trusts a different CA. The peer
		// would then report a missing certificate instead of the real problem.
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &m.cert, nil },
		RootCAs:              m.pool,
		ServerName:           serverName(host),
		NextProtos:           []string{protoGossip},
	}
}

// own returns this node's certificate.
func (c *credentials) own() []byte {
	if p := c.pinned.Load(); p != nil {
		return p.Certificate.Certificate[0]
	}
	return c.get().cert.Certificate[0]
}

// names reports whether a verified certificate belongs to the configured peer at host.
func (c *credentials) names(leaf *x509.Certificate, host string) bool {
	if p := c.pinned.Load(); p != nil {
		return p.verify(leaf, host) == nil
	}
	return leaf.VerifyHostname(serverName(host)) == nil
}

// verify checks the certificates of the configured peer at host again, or those of a client if host is "".
func (c *credentials) verify(chain []*x509.Certificate, host string) error {
	switch p := c.pinned.Load(); {
	case p != nil:
		return p.verify(chain[0], host)
	case host == "":
		return verifyChain(chain, c.get().pool, "", x509.ExtKeyUsageClientAuth)
	}
	return verifyChain(chain, c.get().pool, serverName(host), x509.ExtKeyUsageServerAuth)
}

// ReloadCertificates checks the certificate files now and renews the sessions if they changed. If the
// files are unusable, it changes nothing and returns an error.
func (m *Manager) ReloadCertificates() error {
	if m.creds.get() == nil {
		return nil // Start will read them, or there are none
	}
	changed, err := m.creds.refresh()
	if err != nil {
		return fmt.Errorf("cluster certificates: %w", err)
	}
	if changed {
		m.log.Info("the cluster certificates have changed; renewing all sessions")
		for _, l := range m.links() {
			notify.Send(l.renew)
		}
	}
	return nil
}

// CertificateExpiry returns the expiry of this node's current certificate and the earliest expiry of its
// trusted CAs. Both are zero before Start, and with Config.Pinned.
func (m *Manager) CertificateExpiry() (own, authority pki.Expiry) {
	if c := m.creds.get(); c != nil && c.cert.Leaf != nil {
		return pki.ExpiryOf(c.cert.Leaf), c.poolExpiry
	}
	return pki.Expiry{}, pki.Expiry{}
}
