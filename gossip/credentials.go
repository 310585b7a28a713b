package gossip

import (
	"bytes"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/yacron2/yacron2/internal/readfile"
)

// The application protocols of the one listener.
const (
	protoGossip = "yacron2-gossip/1"
	protoHTTP   = "http/1.1"
)

// material is one set of TLS files as read at one moment. It is immutable.
type material struct {
	cert tls.Certificate
	pool *x509.CertPool
	sum  [sha256.Size]byte // over the three files
	// poolExpiry is the earliest expiry of the CAs.
	poolExpiry time.Time
}

// credentials holds the last valid content of the three TLS files. Partly written or mismatched files
// never replace it.
type credentials struct {
	caFile, certFile, keyFile string

	mu      sync.Mutex // one refresh at a time
	badSum  [sha256.Size]byte
	current atomic.Pointer[material]
	problem atomic.Pointer[error] // why the files as they are can't be used; nil: they are in use
}

// load reads the files for the first time.
func (c *credentials) load() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	files, err := c.read()
	if err != nil {
		return err
	}
	m, err := files.parse()
	if err != nil {
		return err
	}
	c.current.Store(m)
	return nil
}

func (c *credentials) get() *material { return c.current.Load() }

// expiry returns the expiry of this node's certificate and the earliest expiry of its trusted CAs. Both
// are zero if nothing is loaded.
func (c *credentials) expiry() (own, authority time.Time) {
	m := c.get()
	if m == nil || m.cert.Leaf == nil {
		return time.Time{}, time.Time{}
	}
	return m.cert.Leaf.NotAfter, m.poolExpiry
}

// refresh reloads the files and reports whether they changed. If they are invalid, the old material stays
// in use; the error is returned once per content.
func (c *credentials) refresh() (changed bool, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	changed, first, problem := c.reload()
	if problem == nil {
		c.problem.Store(nil)
		return changed, nil
	}
	c.problem.Store(&problem)
	if !first {
		return changed, nil
	}
	return changed, problem
}

// lastError returns the error of the latest reload, if any.
func (c *credentials) lastError() error {
	if err := c.problem.Load(); err != nil {
		return *err
	}
	return nil
}

// reload does the work of refresh. first is false for an error that was
// returned before. mu is held.
func (c *credentials) reload() (changed, first bool, err error) {
	files, err := c.read()
	if err != nil {
		// Unreadable files have no content, so deduplicate by the error message.
		return false, c.isNewFailure(sha256.Sum256([]byte(err.Error()))), err
	}
	sum := files.sum()
	if sum == c.get().sum {
		c.badSum = [sha256.Size]byte{}
		return false, false, nil
	}
	m, err := files.parse()
	if err != nil {
		return false, c.isNewFailure(sum), err
	}
	c.badSum = [sha256.Size]byte{}
	c.current.Store(m)
	return true, true, nil
}

// isNewFailure records a failure and reports whether it differs from the previous one.
func (c *credentials) isNewFailure(sum [sha256.Size]byte) bool {
	if c.badSum == sum {
		return false
	}
	c.badSum = sum
	return true
}

// pemFiles is the content of the three files.
type pemFiles struct {
	paths         *credentials
	ca, cert, key []byte
}

// read reads the files until two consecutive reads match. A partly written bundle would look valid if it
// ended at a certificate boundary.
func (c *credentials) read() (*pemFiles, error) {
	read := func() (*pemFiles, error) {
		f := &pemFiles{paths: c}
		for _, x := range []struct {
			path string
			into *[]byte
		}{{c.caFile, &f.ca}, {c.certFile, &f.cert}, {c.keyFile, &f.key}} {
			var err error
			if *x.into, err = readfile.Regular(x.path, readfile.MaxCredential); err != nil {
				return nil, err
			}
		}
		return f, nil
	}
	files, err := read()
	if err != nil {
		return nil, err
	}
	if m := c.get(); m == nil || files.sum() == m.sum {
		return files, nil // first load, or unchanged
	}
	ticker := time.NewTicker(settleTime)
	defer ticker.Stop()
	for range settleTries {
		<-ticker.C
		next, err := read()
		if err != nil {
			return nil, err
		}
		if next.sum() == files.sum() {
			return files, nil
		}
		files = next
	}
	return nil, fmt.Errorf("%s, %s or %s is still being written", c.caFile, c.certFile, c.keyFile)
}

// Changed files must stay the same for settleTime; this often they may change before
// that is an error.
const (
	settleTime  = 50 * time.Millisecond
	settleTries = 10
)

// sum returns a digest of all three files.
func (f *pemFiles) sum() [sha256.Size]byte {
	h := sha256.New()
	for _, b := range [][]byte{f.ca, f.cert, f.key} {
		fmt.Fprintf(h, "%d:", len(b))
		h.Write(b)
	}
	return [sha256.Size]byte(h.Sum(nil))
}

// parse checks the files as far as that is possible without a peer.
func (f *pemFiles) parse() (*material, error) {
	cert, err := tls.X509KeyPair(f.cert, f.key)
	if err != nil {
		return nil, fmt.Errorf("%s with %s: %w", f.paths.certFile, f.paths.keyFile, err)
	}
	pool, ends, err := parsePool(f.ca)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", f.paths.caFile, err)
	}
	return &material{cert: cert, pool: pool, sum: f.sum(), poolExpiry: ends}, nil
}

// parsePool returns the CAs and their earliest expiry. Unlike x509.CertPool.AppendCertsFromPEM, it rejects
// a truncated block.
func parsePool(data []byte) (pool *x509.CertPool, ends time.Time, err error) {
	pool = x509.NewCertPool()
	n := 0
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
			return nil, time.Time{}, err
		}
		pool.AddCert(cert)
		if n == 0 || cert.NotAfter.Before(ends) {
			ends = cert.NotAfter
		}
		n++
	}
	if bytes.Contains(data, []byte("-----BEGIN")) {
		return nil, time.Time{}, fmt.Errorf("a PEM block is not whole")
	}
	if n == 0 {
		return nil, time.Time{}, fmt.Errorf("no certificate in PEM form")
	}
	return pool, ends, nil
}

// serverConfig returns the TLS configuration of the listener. It asks for the material
// anew at every handshake, so that a rotation needs no restart. Sessions are not
// resumed: a resumed one would skip the check against the current CA.
func (c *credentials) serverConfig(verify func(tls.ConnectionState) error) *tls.Config {
	base := func(m *material) *tls.Config {
		return &tls.Config{
			MinVersion:             tls.VersionTLS13,
			Certificates:           []tls.Certificate{m.cert},
			ClientAuth:             tls.RequireAndVerifyClientCert,
			ClientCAs:              m.pool,
			NextProtos:             []string{protoGossip, protoHTTP},
			SessionTicketsDisabled: true,
			VerifyConnection:       verify,
		}
	}
	config := base(c.get())
	config.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) { return base(c.get()), nil }
	return config
}

// clientConfig returns the TLS configuration of one dial to a peer whose certificate
// must name server.
func (c *credentials) clientConfig(server string) *tls.Config {
	m := c.get()
	return &tls.Config{
		MinVersion: tls.VersionTLS13,
		// Not Certificates: those are withheld from a peer that trusts another CA,
		// which could then only complain that there is none.
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &m.cert, nil },
		RootCAs:              m.pool,
		ServerName:           server,
		NextProtos:           []string{protoGossip},
	}
}
