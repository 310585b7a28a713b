package gossip

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/lists"
)

// verifyChain verifies a peer's certificates, leaf first. An empty host skips the name check.
func verifyChain(chain []*x509.Certificate, pool *x509.CertPool, host string, usage x509.ExtKeyUsage) error {
	between := x509.NewCertPool()
	for _, c := range chain[1:] {
		between.AddCert(c)
	}
	_, err := chain[0].Verify(x509.VerifyOptions{Roots: pool, Intermediates: between, DNSName: host, KeyUsages: []x509.ExtKeyUsage{usage}})
	return err
}

// trustError is a failed authentication: the peer's certificate is invalid, the peer has refused this node's
// certificate, or the peer claims the identity of another node.
type trustError struct{ text string }

func (e *trustError) Error() string { return e.text }

// failureOf classifies a dial, hello or session error.
func failureOf(err error) election.Failure {
	if text := trustText(err, time.Now()); text != "" {
		return election.Failure{Untrusted: true, Text: sanitize(text)}
	}
	var timeout net.Error
	switch {
	case errors.Is(err, errTooOld):
		return election.Failure{TooOld: true, Text: errTooOld.Error()}
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return election.Failure{Text: "the peer closed the connection"}
	case errors.Is(err, context.DeadlineExceeded) && !errors.As(err, new(*net.OpError)):
		return election.Failure{Text: "timed out: no answer"}
	case errors.As(err, &timeout) && timeout.Timeout():
		return election.Failure{Text: sanitize("timed out: " + err.Error())}
	}
	return election.Failure{Text: sanitize(err.Error())}
}

// trustText describes a failed authentication; "" for other errors.
func trustText(err error, now time.Time) string {
	var (
		trust     *trustError
		op        *net.OpError
		authority x509.UnknownAuthorityError
		name      x509.HostnameError
		invalid   x509.CertificateInvalidError
		other     *tls.CertificateVerificationError
	)
	switch {
	case errors.As(err, &trust):
		return trust.text
	case errors.As(err, &name):
		return fmt.Sprintf("its certificate is not valid for the host %s; it names %s", name.Host, names(name.Certificate))
	case errors.As(err, &authority):
		return "its certificate is not signed by a CA that this node trusts"
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired && now.Before(invalid.Cert.NotBefore):
		return "its certificate is not valid before " + invalid.Cert.NotBefore.UTC().Format(time.RFC3339)
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		return "its certificate expired at " + invalid.Cert.NotAfter.UTC().Format(time.RFC3339)
	case errors.As(err, &invalid), errors.As(err, &other):
		return "its certificate does not verify: " + err.Error()
	case errors.As(err, &op) && op.Op == "remote error" && op.Err != nil:
		// In TLS 1.3, the peer's alert arrives after this end has completed the handshake.
		if alert := strings.TrimPrefix(op.Err.Error(), "tls: "); strings.Contains(alert, "certificate") || alert == "access denied" {
			return "the peer refused this node's certificate: " + alert
		}
	}
	return ""
}

// names lists what a certificate is valid for.
func names(c *x509.Certificate) string {
	if c == nil {
		return "nothing"
	}
	list := slices.Concat(c.DNSNames, lists.Map(c.IPAddresses, net.IP.String))
	return cmp.Or(strings.Join(list, ", "), "nothing")
}
