package pki

import (
	"bytes"
	"crypto"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"
)

// ErrEncryptedKey means that a private key needs a passphrase, which an agent cannot prompt for.
var ErrEncryptedKey = errors.New("the private key is encrypted: the agent cannot read it")

// Bundle is what one PEM file holds, in the order of the file.
type Bundle struct {
	Certificates []*x509.Certificate
	Keys         []crypto.Signer
}

// ParseBundle parses a PEM file. Unlike the standard library, it skips only parameters and
// comments: a truncated, corrupt or unknown block is an error.
func ParseBundle(data []byte) (*Bundle, error) {
	b := &Bundle{}
	skipped := 0 // blocks that begin, and that pem.Decode does not return
	for line := range bytes.Lines(data) {
		if uncommented, _, _ := bytes.Cut(line, []byte("#")); bytes.Contains(uncommented, []byte("-----BEGIN")) {
			skipped++
		}
	}
	for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
		if err := b.add(block); err != nil {
			return nil, err
		}
		skipped--
	}
	switch {
	case skipped > 0:
		return nil, errors.New("truncated PEM block")
	case len(b.Certificates)+len(b.Keys) == 0:
		return nil, errors.New("no PEM certificate or private key found")
	}
	return b, nil
}

func (b *Bundle) add(block *pem.Block) error {
	switch {
	case block.Type == "CERTIFICATE":
		cert, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return fmt.Errorf("invalid certificate: %w", err)
		}
		b.Certificates = append(b.Certificates, cert)
	case strings.HasSuffix(block.Type, " PARAMETERS"):
	case block.Type == "ENCRYPTED PRIVATE KEY", block.Headers["DEK-Info"] != "":
		return ErrEncryptedKey
	case strings.HasSuffix(block.Type, "PRIVATE KEY"):
		key, err := parseKey(block)
		if err != nil {
			return fmt.Errorf("invalid private key: %w", err)
		}
		b.Keys = append(b.Keys, key)
	default:
		return fmt.Errorf("a block of type %q is neither a certificate nor a private key", block.Type)
	}
	return nil
}

func parseKey(block *pem.Block) (crypto.Signer, error) {
	var (
		key any
		err error
	)
	switch block.Type {
	case "RSA PRIVATE KEY":
		key, err = x509.ParsePKCS1PrivateKey(block.Bytes)
	case "EC PRIVATE KEY":
		key, err = x509.ParseECPrivateKey(block.Bytes)
	default:
		key, err = x509.ParsePKCS8PrivateKey(block.Bytes)
	}
	if err != nil {
		return nil, err
	}
	signer, ok := key.(crypto.Signer)
	if !ok {
		return nil, fmt.Errorf("key type %T cannot sign", key)
	}
	return signer, nil
}

// Leaf returns the first certificate, or nil if there is none or it is a CA.
func (b *Bundle) Leaf() *x509.Certificate {
	if len(b.Certificates) == 0 || b.Certificates[0].IsCA {
		return nil
	}
	return b.Certificates[0]
}

// SameKey reports whether two public keys are the same.
func SameKey(a, b crypto.PublicKey) bool {
	key, ok := a.(interface{ Equal(crypto.PublicKey) bool })
	return ok && key.Equal(b)
}
