package httpapi

import (
	"crypto/tls"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/yacron2/yacron2/internal/readfile"
)

// certificates holds the certificate of the https listeners and reloads it when its files change. While
// certificate and key do not match, as during a renewal, the old pair stays in use.
type certificates struct {
	mu                sync.Mutex
	certFile, keyFile string
	seen              [2]os.FileInfo // the files of current
	current           *tls.Certificate
}

func (c *certificates) setFiles(certFile, keyFile string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.certFile != certFile || c.keyFile != keyFile {
		c.certFile, c.keyFile, c.current = certFile, keyFile, nil
	}
}

// get is a tls.Config.GetCertificate.
func (c *certificates) get(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.certFile == "" || c.keyFile == "" {
		return nil, errors.New("https needs web.tls.cert and web.tls.key")
	}
	// Before the files are read: a change during the read is seen the next time.
	seen := [2]os.FileInfo{stat(c.certFile), stat(c.keyFile)}
	if c.current != nil && same(seen[0], c.seen[0]) && same(seen[1], c.seen[1]) {
		return c.current, nil
	}
	pair, err := readPair(c.certFile, c.keyFile)
	switch {
	case err == nil:
		c.current, c.seen = &pair, seen
	case c.current == nil:
		return nil, fmt.Errorf("web.tls: %w", err)
	}
	return c.current, nil
}

// stat returns nil on error.
func stat(name string) os.FileInfo {
	info, _ := os.Stat(name)
	return info
}

// same reports whether a file has not changed.
func same(a, b os.FileInfo) bool {
	return a != nil && b != nil && os.SameFile(a, b) && a.Size() == b.Size() && a.ModTime().Equal(b.ModTime())
}

func readPair(certFile, keyFile string) (tls.Certificate, error) {
	cert, err := readfile.Regular(certFile, readfile.MaxCredential)
	if err != nil {
		return tls.Certificate{}, err
	}
	key, err := readfile.Regular(keyFile, readfile.MaxCredential)
	if err != nil {
		return tls.Certificate{}, err
	}
	return tls.X509KeyPair(cert, key)
}

// CertificateExpiry returns the expiry time of the certificate currently served; zero if there is none.
func (s *Server) CertificateExpiry() time.Time {
	pair, err := s.certs.get(nil)
	if err != nil || pair.Leaf == nil {
		return time.Time{}
	}
	return pair.Leaf.NotAfter
}
