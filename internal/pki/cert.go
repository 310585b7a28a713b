// Package pki creates and checks the certificates of a private cluster: one CA and one ECDSA P-256 certificate
// per node, for mutual TLS. It never reads the clock; all times are arguments. Start with [NewCA] and [CA] for
// creating certificates, and with [Check] and [Verify] for validating them.
package pki

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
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
	pair, err := sign(&x509.Certificate{
		Subject:               pkix.Name{CommonName: o.CommonName},
		NotBefore:             o.NotBefore,
		NotAfter:              o.NotAfter,
		KeyUsage:              x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
		BasicConstraintsValid: true,
		IsCA:                  true,
		MaxPathLenZero:        true,
	}, nil)
	if err != nil {
		return nil, err
	}
	return &CA{Pair: *pair}, nil
}

// LoadCA reads a CA from PEM files, with any key type that crypto/x509 supports. read returns the text of a file. An error
// names the file, and wraps ErrNotCA if the certificate may not sign.
func LoadCA(certFile, keyFile string, read func(file string) ([]byte, error)) (*CA, error) {
	certPEM, err := read(certFile)
	if err != nil {
		return nil, fmt.Errorf("read the CA certificate: %w", err)
	}
	keyPEM, err := read(keyFile)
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
	if !loaded.Leaf.IsCA || !maySign(loaded.Leaf) {
		return nil, fmt.Errorf("%s: %w", certFile, ErrNotCA)
	}
	return &CA{Certificate: loaded.Leaf, Key: key}, nil
}

// Pool returns a pool that trusts this authority alone.
func (ca *CA) Pool() *x509.CertPool { return poolOf(ca.Certificate) }

func poolOf(certs ...*x509.Certificate) *x509.CertPool {
	pool := x509.NewCertPool()
	for _, cert := range certs {
		pool.AddCert(cert)
	}
	return pool
}

// CertOptions describes a node's certificate.
type CertOptions struct {
	CommonName          string    // for display; verification uses only DNSNames and IPs
	DNSNames            []string  // host names by which others reach the node
	IPs                 []net.IP  // addresses by which others reach the node
	NotBefore, NotAfter time.Time // required
}

// Pair is a certificate with its private key.
type Pair struct {
	Certificate *x509.Certificate
	Key         crypto.Signer
}

// Issue creates a node certificate with a new key, valid for server and client authentication.
func (ca *CA) Issue(o CertOptions) (*Pair, error) {
	if o.CommonName == "" && len(o.DNSNames) == 0 && len(o.IPs) == 0 {
		return nil, errors.New("a certificate needs a name")
	}
	return sign(&x509.Certificate{
		Subject:               pkix.Name{CommonName: o.CommonName},
		DNSNames:              o.DNSNames,
		IPAddresses:           o.IPs,
		NotBefore:             o.NotBefore,
		NotAfter:              o.NotAfter,
		KeyUsage:              x509.KeyUsageDigitalSignature,
		ExtKeyUsage:           []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
		BasicConstraintsValid: true,
	}, ca)
}

// sign creates a certificate with a new key and a random serial number. It is self-signed if ca is nil.
func sign(template *x509.Certificate, ca *CA) (*Pair, error) {
	switch {
	case template.NotBefore.IsZero() || template.NotAfter.IsZero():
		return nil, errors.New("a certificate needs a start and an expiry time")
	case !template.NotAfter.After(template.NotBefore):
		return nil, fmt.Errorf("a certificate valid from %s cannot expire at %s",
			template.NotBefore.Format(time.RFC3339), template.NotAfter.Format(time.RFC3339))
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("generate a key: %w", err)
	}
	parent, signer := template, crypto.Signer(key)
	if ca != nil {
		parent, signer = ca.Certificate, ca.Key
	}
	der, err := x509.CreateCertificate(rand.Reader, template, parent, key.Public(), signer)
	if err != nil {
		return nil, fmt.Errorf("sign the certificate: %w", err)
	}
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, fmt.Errorf("read back the signed certificate: %w", err)
	}
	return &Pair{Certificate: cert, Key: key}, nil
}

// TLS converts the pair for crypto/tls.
func (p *Pair) TLS() tls.Certificate {
	return tls.Certificate{
		Certificate: [][]byte{p.Certificate.Raw},
		PrivateKey:  p.Key,
		Leaf:        p.Certificate,
	}
}

// CertPEM returns the certificate as a PEM block.
func (p *Pair) CertPEM() []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: p.Certificate.Raw})
}

// KeyPEM returns the private key as a PKCS #8 PEM block.
func (p *Pair) KeyPEM() ([]byte, error) {
	der, err := x509.MarshalPKCS8PrivateKey(p.Key)
	if err != nil {
		return nil, fmt.Errorf("encode the key: %w", err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), nil
}
