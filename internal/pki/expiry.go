package pki

import (
	"crypto/x509"
	"time"
)

// RenewBefore is how long before its expiry a long-lived certificate is due for renewal.
const RenewBefore = 14 * 24 * time.Hour

// Expiry says when a certificate expires, and from when that is worth a warning. It is zero without a certificate.
type Expiry struct{ At, RenewAt time.Time }

// ExpiryOf returns the expiry of a certificate. A short-lived one is due only in the last third of its lifetime, or it
// would always be.
func ExpiryOf(cert *x509.Certificate) Expiry {
	lifetime := cert.NotAfter.Sub(cert.NotBefore)
	return Expiry{At: cert.NotAfter, RenewAt: cert.NotAfter.Add(-min(RenewBefore, lifetime/3))}
}

// Due reports whether the certificate should have been renewed by now.
func (e Expiry) Due(now time.Time) bool { return !e.At.IsZero() && now.After(e.RenewAt) }
