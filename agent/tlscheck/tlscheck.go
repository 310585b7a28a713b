// Package tlscheck validates certificate, key and CA files when the configuration is loaded, before a
// connection depends on them. Start with [Check]. [Expiry] reads the expiry dates.
package tlscheck

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/internal/pki"
	"github.com/yacron2/yacron2/internal/readfile"
)

// checker collects the problems of one section's TLS files.
type checker struct {
	now      time.Time
	problems []config.TLSProblem
}

// Check returns the problems of one section's files; see config.Sources.CheckTLS.
func Check(use config.TLSUse, files config.TLSFiles, now time.Time) []config.TLSProblem {
	c := &checker{now: now}
	authorities := c.read("ca", files.CA)
	own := c.read("cert", files.Cert)
	key := c.read("key", files.Key)
	if authorities != nil {
		c.authorities(files.CA, authorities.Certificates)
	}
	if own != nil && len(own.Certificates) == 0 {
		c.add("cert", "%s has no certificate", files.Cert)
		own = nil
	}
	if own == nil {
		return c.problems
	}
	cert := own.Certificates[0]
	for _, problem := range pki.Check(cert, pkiUse(use), now) {
		c.add("cert", "%s: %s", files.Cert, problem)
	}
	if now.Before(cert.NotAfter) && pki.ExpiryOf(cert).Due(now) {
		c.add("cert", "%s expires soon, on %s", files.Cert, cert.NotAfter.UTC().Format(time.RFC3339))
	}
	if use == config.TLSNode && authorities != nil {
		for _, problem := range pki.Verify(cert, own.Certificates[1:], authorities.Certificates, pki.NodeUse, now) {
			c.add("cert", "%s cannot be verified with %s: %s", files.Cert, files.CA, problem)
		}
	}
	if key != nil && (len(key.Keys) == 0 || !pki.SameKey(key.Keys[0].Public(), cert.PublicKey)) {
		c.add("key", "%s is not the private key of %s", files.Key, files.Cert)
	}
	return c.problems
}

func pkiUse(use config.TLSUse) pki.Use {
	switch use {
	case config.TLSServer:
		return pki.ServerUse
	case config.TLSStore:
		return pki.ClientUse
	}
	return pki.NodeUse
}

func (c *checker) add(key, format string, args ...any) {
	c.problems = append(c.problems, config.TLSProblem{Key: key, Message: fmt.Sprintf(format, args...)})
}

// read parses a PEM file. It returns nil if path is empty or the file is unusable.
func (c *checker) read(key, path string) *pki.Bundle {
	if path == "" {
		return nil
	}
	bundle, err := readBundle(path)
	if err == nil {
		return bundle
	}
	problem := config.TLSProblem{Key: key}
	if cause, ok := errors.AsType[*fs.PathError](err); ok {
		err = cause.Err
	}
	problem.Message = fmt.Sprintf("%s cannot be used: %v", path, err)
	if errors.Is(err, fs.ErrNotExist) {
		problem.Hint = "the file has to exist on the machine that runs the agent"
	}
	c.problems = append(c.problems, problem)
	return nil
}

// Expiry returns when the first certificate of certFile and the earliest one of caFile expire. Each is zero
// if its file is unusable.
func Expiry(certFile, caFile string) (own, authority pki.Expiry) {
	if b, err := readBundle(certFile); err == nil && len(b.Certificates) > 0 {
		own = pki.ExpiryOf(b.Certificates[0])
	}
	if b, err := readBundle(caFile); err == nil && len(b.Certificates) > 0 {
		authority = pki.ExpiryOf(slices.MinFunc(b.Certificates, byExpiry))
	}
	return own, authority
}

// AuthorityID returns a short hash of the key of the oldest certificate in a CA file, or "" if it cannot be read.
func AuthorityID(caFile string) string {
	b, err := readBundle(caFile)
	if err != nil || len(b.Certificates) == 0 {
		return ""
	}
	oldest := slices.MinFunc(b.Certificates, func(a, b *x509.Certificate) int {
		return cmp.Or(a.NotBefore.Compare(b.NotBefore), bytes.Compare(a.Raw, b.Raw))
	})
	sum := sha256.Sum256(oldest.RawSubjectPublicKeyInfo)
	return "ca-" + hex.EncodeToString(sum[:12])
}

func readBundle(path string) (*pki.Bundle, error) {
	data, err := readfile.Credential(path)
	if err != nil {
		return nil, err
	}
	return pki.ParseBundle(data)
}

// authorities reports a CA file without a valid certificate. Expired ones are allowed next to a valid
// one.
func (c *checker) authorities(path string, list []*x509.Certificate) {
	valid := func(cert *x509.Certificate) bool { return !c.now.Before(cert.NotBefore) && !c.now.After(cert.NotAfter) }
	switch {
	case len(list) == 0:
		c.add("ca", "%s has no certificate", path)
	case !slices.ContainsFunc(list, valid):
		last := slices.MaxFunc(list, byExpiry)
		why, at := "expired on", last.NotAfter
		if c.now.Before(last.NotBefore) {
			why, at = "is not valid before", last.NotBefore
		}
		c.add("ca", "%s: no CA certificate is currently valid; the last one %s %s", path, why, at.UTC().Format(time.RFC3339))
	}
}

func byExpiry(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }
