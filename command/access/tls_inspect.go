package access

import (
	"cmp"
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/command/view"
	"github.com/yacron2/yacron2/internal/pki"
	"github.com/yacron2/yacron2/internal/readfile"
)

// certUses maps the values of -for.
var certUses = map[string]pki.Use{"node": pki.NodeUse, "https": pki.ServerUse}

// certChecks are the requirements that tls inspect checks.
type certChecks struct {
	use   pki.Use
	hosts []string
	days  int // of remaining validity
	now   time.Time
}

// TLSInspectCommand defines "yacron2 tls inspect".
func TLSInspectCommand(c *base.Command) base.Action {
	c.Describe("Show and check certificates", "[options] FILE...", `
Shows the subject, hosts, validity and usage of certificates and keys in PEM
files. Pass a node's CA, certificate and key together to check that they match.

A node certificate needs a host name or address, and both client and server
authentication. Use -for=https to check a certificate for the API instead.

Exit codes: 0 no problems, 1 a problem or an unreadable file, 2 invalid usage.`)
	var checks certChecks
	c.Flags.IntVar(&checks.days, "days", 0, "Also fail if a certificate expires within this many `DAYS`, 0 by default.")
	useName := c.Flags.String("for", "node", "Intended `USE` of the certificate: node (default) for a cluster, or https for the API.")
	c.Flags.List(&checks.hosts, "host", "`HOST` or address that the certificate must be valid for, as listed in cluster.peers. May be repeated.")
	c.FormatFlag()
	return func(context.Context) error {
		use, known := certUses[*useName]
		switch {
		case len(c.Args) == 0:
			return base.Usagef("at least one file is required")
		case !known:
			return base.Usagef("-for=%s: must be node or https", *useName)
		case checks.days < 0:
			return base.Usagef("-days=%d: must be 0 or more", checks.days)
		}
		checks.use, checks.now = use, c.Now()
		found := checks.inspect(c.Args)
		failed := slices.ContainsFunc(found, func(item Inspected) bool { return len(item.Problems) > 0 })
		return cmp.Or(c.Show(found, nil, func() { printInspected(c.Env, found) }), base.FailedIf(failed))
	}
}

// Inspected is one certificate or private key, and what is wrong with it.
type Inspected struct {
	File string `json:"file"`
	Kind string `json:"kind"` // certificate, authority, key, or none for a file that cannot be read
	Key  string `json:"key,omitempty"`

	// The remaining fields are omitted for private keys.
	Name        string         `json:"name,omitempty"`
	Issuer      string         `json:"issuer,omitempty"`
	Hosts       []string       `json:"hosts,omitempty"`
	NotBefore   api.Instant    `json:"not_before,omitzero"`
	NotAfter    api.Instant    `json:"not_after,omitzero"`
	EndsIn      *float64       `json:"ends_in,omitempty"` // seconds; negative once it has ended
	Usable      []string       `json:"usable,omitempty"`  // server, client, sign
	Fingerprint string         `json:"sha256,omitempty"`
	Serial      api.NullString `json:"serial,omitempty"`

	Problems []string `json:"problems"`
}

// The kinds of items in PEM files.
const (
	kindCertificate = "certificate"
	kindAuthority   = "authority"
	kindKey         = "key"
	kindNone        = "none"
)

// inspect reads the files and checks what they hold, alone and together.
func (c *certChecks) inspect(files []string) []Inspected {
	found := []Inspected{}
	bundles := make([]*pki.Bundle, len(files))
	all := &pki.Bundle{} // of all files
	var authorities []*x509.Certificate
	for i, file := range files {
		b, err := readBundle(file)
		if err != nil {
			found = append(found, Inspected{File: file, Kind: kindNone, Problems: []string{err.Error()}})
			continue
		}
		bundles[i] = b
		all.Certificates = append(all.Certificates, b.Certificates...)
		all.Keys = append(all.Keys, b.Keys...)
		for _, cert := range b.Certificates {
			// CA certificates that follow a leaf are its chain, not trusted roots.
			if cert.IsCA && (b.Leaf() == nil || cert.CheckSignatureFrom(cert) == nil) {
				authorities = append(authorities, cert)
			}
		}
	}
	for i, b := range bundles {
		if b == nil {
			continue
		}
		for _, cert := range b.Certificates {
			item := c.describe(cert)
			item.File = files[i]
			if cert == b.Leaf() && len(authorities) > 0 {
				item.Problems = append(item.Problems, pki.Verify(cert, b.Certificates[1:], authorities, c.use, c.now)...)
			}
			if cert == b.Leaf() && len(all.Keys) > 0 && !slices.ContainsFunc(all.Keys, func(key crypto.Signer) bool { return pki.SameKey(key.Public(), cert.PublicKey) }) {
				item.Problems = append(item.Problems, "no private key matches the certificate")
			}
			found = append(found, item)
		}
		for _, key := range b.Keys {
			item := Inspected{File: files[i], Kind: kindKey, Key: keyText(key.Public()), Problems: keyProblems(files[i])}
			if len(all.Certificates) > 0 && !slices.ContainsFunc(all.Certificates, func(cert *x509.Certificate) bool { return pki.SameKey(key.Public(), cert.PublicKey) }) {
				item.Problems = append(item.Problems, "no certificate matches the private key")
			}
			found = append(found, item)
		}
	}
	return found
}

// describe returns the fields of a certificate and its problems.
func (c *certChecks) describe(cert *x509.Certificate) Inspected {
	sum := sha256.Sum256(cert.Raw)
	item := Inspected{
		Kind: kindCertificate, Key: keyText(cert.PublicKey), Name: pki.Name(cert), Issuer: cmp.Or(cert.Issuer.CommonName, cert.Issuer.String()),
		NotBefore: api.At(cert.NotBefore), NotAfter: api.At(cert.NotAfter), EndsIn: new(cert.NotAfter.Sub(c.now).Seconds()),
		Fingerprint: hex.EncodeToString(sum[:]), Serial: api.NullString(cert.SerialNumber.Text(16)),
		Problems: append([]string{}, pki.Check(cert, c.use, c.now)...), Hosts: certHosts(cert),
	}
	if left := cert.NotAfter.Sub(c.now); left > 0 && left.Hours() < 24*float64(c.days) {
		item.Problems = append(item.Problems, "it expires in "+view.LeftText(left))
	}
	if cert.IsCA {
		item.Kind = kindAuthority
		if cert.KeyUsage == 0 || cert.KeyUsage&x509.KeyUsageCertSign != 0 {
			item.Usable = append(item.Usable, "sign")
		}
		return item
	}
	if pki.Allows(cert, x509.ExtKeyUsageServerAuth) {
		item.Usable = append(item.Usable, "server")
	}
	if pki.Allows(cert, x509.ExtKeyUsageClientAuth) {
		item.Usable = append(item.Usable, "client")
	}
	for _, host := range c.hosts {
		if cert.VerifyHostname(host) != nil {
			item.Problems = append(item.Problems, "it is not valid for the host "+host)
		}
	}
	return item
}

// printInspected prints the certificates and keys, and then their problems.
func printInspected(e base.Env, found []Inspected) {
	for i, item := range found {
		if item.Kind != kindNone {
			e.Printf("%s%s\n", render.If(i > 0, "\n"), render.Plain(item.File))
			render.Pairs(e.Stdout, item.rows(e.Now()))
		}
	}
	for _, item := range found {
		for _, problem := range item.Problems {
			e.Errorf("%s: %s", item.File, problem)
		}
	}
}

func (item *Inspected) rows(now time.Time) [][2]string {
	if item.Kind == kindKey {
		return [][2]string{{"  Private key", item.Key}}
	}
	end := "expired"
	if *item.EndsIn > 0 {
		end = "expires in " + view.LeftText(item.NotAfter.Sub(now))
	}
	rows := [][2]string{{"  Authority", item.Name}, {"  Issued by", item.Issuer}}
	if item.Kind == kindCertificate {
		rows[0][0] = "  Certificate"
		rows = append(rows, [2]string{"  Hosts", cmp.Or(strings.Join(item.Hosts, ", "), "none")})
	}
	return append(rows, [][2]string{
		{"  Valid", render.Instant(item.NotBefore) + " to " + render.Instant(item.NotAfter) + ", " + end},
		{"  Good for", cmp.Or(usableTexts[strings.Join(item.Usable, " ")], "neither a node nor an https listener")},
		{"  Key", item.Key},
		{"  SHA-256", item.Fingerprint},
	}...)
}

// usableTexts says what a certificate can be used for.
var usableTexts = map[string]string{
	"sign":          "signing certificates",
	"server client": "a node of a cluster, an https listener",
	"server":        "an https listener",
	"client":        "clients only",
}

func readBundle(file string) (*pki.Bundle, error) {
	f, err := os.Open(file)
	if err != nil {
		return nil, errors.Unwrap(err)
	}
	defer func() { _ = f.Close() }()
	data, err := io.ReadAll(io.LimitReader(f, readfile.MaxCredential+1))
	switch {
	case err != nil:
		return nil, errors.Unwrap(err)
	case len(data) > readfile.MaxCredential:
		return nil, fmt.Errorf("file is larger than the limit of %d bytes", readfile.MaxCredential)
	}
	return pki.ParseBundle(readfile.UTF8(data))
}

// keyProblems reports a private key that other users can read.
func keyProblems(file string) []string {
	if info, err := os.Stat(file); err == nil && info.Mode().IsRegular() && info.Mode().Perm()&0o004 != 0 {
		return []string{fmt.Sprintf("the private key is world-readable: chmod 600 %s", file)}
	}
	return []string{}
}

// keyText names the kind of a public key.
func keyText(key crypto.PublicKey) string {
	switch key := key.(type) {
	case *ecdsa.PublicKey:
		return "ECDSA " + key.Curve.Params().Name
	case *rsa.PublicKey:
		return fmt.Sprintf("RSA %d", key.N.BitLen())
	case ed25519.PublicKey:
		return "Ed25519"
	}
	return fmt.Sprintf("%T", key)
}
