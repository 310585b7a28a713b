package lease

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"

	"github.com/yacron2/yacron2/internal/readfile"
)

// Credentials locates the certificates and the secret of a store's client.
type Credentials struct {
	// CA, Cert and Key are PEM files; "" for none. Without a CA the system's are trusted.
	CA, Cert, Key string
	// Secret is read at each Read; nil for none. SecretName is its key in the
	// configuration, for errors.
	Secret     func() (string, error)
	SecretName string
}

// Material is the content of the files and the secret at one time.
type Material struct {
	ca, cert, key []byte
	Secret        string
}

// Read reads the files and the secret. An error names the one that failed.
func (c Credentials) Read() (m Material, err error) {
	for _, f := range []struct {
		path string
		to   *[]byte
	}{{c.CA, &m.ca}, {c.Cert, &m.cert}, {c.Key, &m.key}} {
		if f.path == "" {
			continue
		}
		if *f.to, err = readfile.Regular(f.path, readfile.MaxCredential); err != nil {
			return Material{}, err
		}
	}
	if c.Secret != nil {
		if m.Secret, err = c.Secret(); err != nil {
			return Material{}, fmt.Errorf("%s: %w", c.SecretName, err)
		}
	}
	return m, nil
}

// Load is like Read, but also returns an error if the certificates are invalid.
func (c Credentials) Load() (Material, error) {
	m, err := c.Read()
	if err == nil {
		_, err = m.TLS()
	}
	return m, err
}

// Equal reports whether all files and the secret have the same content.
func (m Material) Equal(other Material) bool {
	return bytes.Equal(m.ca, other.ca) && bytes.Equal(m.cert, other.cert) && bytes.Equal(m.key, other.key) && m.Secret == other.Secret
}

// TLS returns the settings of a connection to the store.
func (m Material) TLS() (*tls.Config, error) {
	out := &tls.Config{MinVersion: tls.VersionTLS12}
	if m.ca != nil {
		out.RootCAs = x509.NewCertPool()
		if !out.RootCAs.AppendCertsFromPEM(m.ca) {
			return nil, errors.New("tls.ca contains no PEM certificate")
		}
	}
	if m.cert != nil || m.key != nil {
		pair, err := tls.X509KeyPair(m.cert, m.key)
		if err != nil {
			return nil, fmt.Errorf("tls.cert and tls.key: %w", err)
		}
		out.Certificates = []tls.Certificate{pair}
	}
	return out, nil
}
