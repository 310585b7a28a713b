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
	// CA, Cert and Key are optional paths of PEM files. If CA is empty, the system's authorities are trusted.
	CA, Cert, Key string
	// Secret is read at each Load; nil for none. SecretName is its key in the
	// configuration, for errors.
	Secret     func() (string, error)
	SecretName string
}

// Material is the content of the files and the secret at one time.
type Material struct {
	ca, cert, key []byte
	Secret        string
	TLS           *tls.Config // for connections to the store
}

// Load reads the files and the secret. An error says which of them is unreadable or invalid.
func (c Credentials) Load() (m Material, err error) {
	for _, f := range []struct {
		path string
		to   *[]byte
	}{{c.CA, &m.ca}, {c.Cert, &m.cert}, {c.Key, &m.key}} {
		if f.path == "" {
			continue
		}
		*f.to, err = readfile.Credential(f.path)
		if err != nil {
			return Material{}, err
		}
	}
	if c.Secret != nil {
		m.Secret, err = c.Secret()
		if err != nil {
			return Material{}, fmt.Errorf("%s: %w", c.SecretName, err)
		}
	}
	m.TLS = &tls.Config{MinVersion: tls.VersionTLS12}
	if m.ca != nil {
		m.TLS.RootCAs = x509.NewCertPool()
		if !m.TLS.RootCAs.AppendCertsFromPEM(m.ca) {
			return Material{}, errors.New("tls.ca contains no PEM certificate")
		}
	}
	if m.cert != nil || m.key != nil {
		pair, err := tls.X509KeyPair(m.cert, m.key)
		if err != nil {
			return Material{}, fmt.Errorf("tls.cert and tls.key: %w", err)
		}
		m.TLS.Certificates = []tls.Certificate{pair}
	}
	return m, nil
}

// Equal reports whether all files and the secret have the same content.
func (m Material) Equal(other Material) bool {
	sameFiles := bytes.Equal(m.ca, other.ca) && bytes.Equal(m.cert, other.cert) && bytes.Equal(m.key, other.key)
	return sameFiles && m.Secret == other.Secret
}
