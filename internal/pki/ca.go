package pki

import (
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"os"
	"time"
)

// ErrNotCA means that a certificate may not sign others.
var ErrNotCA = errors.New("not a certificate authority")

// CAOptions holds the parameters of NewCA.
type CAOptions struct {
	CommonName          string    // required
	NotBefore, NotAfter time.Time // required
}

// CA is a certificate authority with its private key.
type CA struct {
	Pair
}

// NewCA creates a self-signed CA with a new key. It can sign only leaf certificates.
func NewCA(o CAOptions) (*CA, error) {
	if o.CommonName == "" {
		return nil, errors.New("a certificate authority needs a common name")
	}
	template := &x509.Certificate{
		Subject:               pkix.Name{CommonName: o.CommonName},
		NotBefore:             o.NotBefore,
		NotAfter:              o.NotAfter,
		KeyUsage:              x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
		BasicConstraintsValid: true,
		IsCA:                  true,
		MaxPathLenZero:        true,
	}
	pair, err := sign(template, nil)
	if err != nil {
		return nil, err
	}
	return &CA{Pair: *pair}, nil
}

// LoadCA reads a CA from PEM files, with any key type that crypto/x509 supports. An error names the
// file, and wraps ErrNotCA if the certificate may not sign.
func LoadCA(certFile, keyFile string) (*CA, error) {
	certPEM, err := os.ReadFile(certFile)
	if err != nil {
		return nil, fmt.Errorf("read the CA certificate: %w", err)
	}
	keyPEM, err := os.ReadFile(keyFile)
	if err != nil {
		return nil, fmt.Errorf("read the CA key: %w", err)
	}
	loaded, err := tls.X509KeyPair(certPEM, keyPEM)
	if err != nil {
		return nil, fmt.Errorf("%s with %s: %w", certFile, keyFile, err)
	}
	key, ok := loaded.PrivateKey.(crypto.Signer)
	if !ok {
		return nil, fmt.Errorf("%s: key type %T cannot sign", keyFile, loaded.PrivateKey)
	}
	if !loaded.Leaf.IsCA || loaded.Leaf.KeyUsage&x509.KeyUsageCertSign == 0 {
		return nil, fmt.Errorf("%s: %w", certFile, ErrNotCA)
	}
	return &CA{Pair: Pair{Certificate: loaded.Leaf, Key: key}}, nil
}

// Pool returns a pool that trusts this authority alone.
func (ca *CA) Pool() *x509.CertPool {
	pool := x509.NewCertPool()
	pool.AddCert(ca.Certificate)
	return pool
}
