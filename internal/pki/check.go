package pki

import (
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"time"
)

// Use is what a certificate is meant for.
type Use int

// The uses.
const (
	// NodeUse is a cluster node, which is both server and client.
	NodeUse Use = iota
	// ServerUse is a server only, such as an https listener.
	ServerUse
	// ClientUse is a client only, such as that of a lease store. It needs no host name.
	ClientUse
)

// usages returns the required extended key usages.
func (u Use) usages() []x509.ExtKeyUsage {
	switch u {
	case ServerUse:
		return []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}
	case ClientUse:
		return []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}
	}
	return []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}
}

// Check describes the problems of a certificate without verifying its chain: validity period, names
// and key usage. For a CA it checks the validity period and the permission to sign.
func Check(cert *x509.Certificate, use Use, now time.Time) []string {
	var problems []string
	bad := func(format string, args ...any) { problems = append(problems, fmt.Sprintf(format, args...)) }
	switch {
	case now.After(cert.NotAfter):
		bad("it expired on %s", cert.NotAfter.UTC().Format(time.RFC3339))
	case now.Before(cert.NotBefore):
		bad("it is not valid before %s", cert.NotBefore.UTC().Format(time.RFC3339))
	}
	if cert.IsCA {
		if !maySign(cert) {
			bad("it is a CA certificate, but its key usage does not allow it to sign certificates")
		}
		return problems
	}
	if use != ClientUse && len(cert.DNSNames)+len(cert.IPAddresses) == 0 {
		bad("it has no subject alternative names: clients ignore the common name")
	}
	for _, usage := range use.usages() {
		if !Allows(cert, usage) {
			bad("its extended key usage does not allow %s authentication", endName(usage))
		}
	}
	return problems
}

// maySign reports whether the key usages of a CA allow it to sign certificates. Having none allows all.
func maySign(ca *x509.Certificate) bool {
	return ca.KeyUsage == 0 || ca.KeyUsage&x509.KeyUsageCertSign != 0
}

// Allows reports whether a certificate permits an extended key usage.
func Allows(cert *x509.Certificate, usage x509.ExtKeyUsage) bool {
	if len(cert.ExtKeyUsage)+len(cert.UnknownExtKeyUsage) == 0 {
		return true // not restricted
	}
	return slices.Contains(cert.ExtKeyUsage, usage) || slices.Contains(cert.ExtKeyUsage, x509.ExtKeyUsageAny)
}

func endName(usage x509.ExtKeyUsage) string {
	if usage == x509.ExtKeyUsageClientAuth {
		return "client"
	}
	return "server"
}

// Verify describes why a certificate with the intermediates in chain does not verify against
// authorities. It omits the problems that Check reports.
func Verify(cert *x509.Certificate, chain, authorities []*x509.Certificate, use Use, now time.Time) []string {
	// Check covers the certificate's own validity period and usage, so ignore them here.
	at := now
	if at.After(cert.NotAfter) {
		at = cert.NotAfter
	}
	if at.Before(cert.NotBefore) {
		at = cert.NotBefore
	}
	verify := func(usages ...x509.ExtKeyUsage) error {
		_, err := cert.Verify(x509.VerifyOptions{Roots: poolOf(authorities...), Intermediates: poolOf(chain...), CurrentTime: at, KeyUsages: usages})
		return err
	}
	err := verify(x509.ExtKeyUsageAny)
	if err == nil {
		for _, usage := range use.usages() {
			if Allows(cert, usage) && verify(usage) != nil {
				return []string{fmt.Sprintf("a CA in its chain does not allow %s authentication", endName(usage))}
			}
		}
		return nil
	}
	for _, c := range slices.Concat(chain, authorities) {
		if cert.CheckSignatureFrom(c) == nil && (now.After(c.NotAfter) || now.Before(c.NotBefore)) {
			return []string{fmt.Sprintf("its CA %s is expired or not yet valid", Name(c))}
		}
	}
	if errors.As(err, new(x509.UnknownAuthorityError)) {
		return []string{"it is not signed by any of the CAs"}
	}
	return []string{"verification failed: " + err.Error()}
}

// Name returns a display name: the common name, else the first alternative name, else the serial
// number.
func Name(cert *x509.Certificate) string {
	switch {
	case cert.Subject.CommonName != "":
		return cert.Subject.CommonName
	case len(cert.DNSNames) > 0:
		return cert.DNSNames[0]
	case len(cert.IPAddresses) > 0:
		return cert.IPAddresses[0].String()
	}
	return "number " + cert.SerialNumber.Text(16)
}
