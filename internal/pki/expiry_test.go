package pki

import (
	"crypto/x509"
	"testing"
	"time"
)

func TestRenewalDependsOnTheLifetime(t *testing.T) {
	day := func(n int) time.Time { return time.Date(2026, 1, 1+n, 0, 0, 0, 0, time.UTC) }
	for lifetime, firstDue := range map[int]int{7: 5, 365: 352} {
		expiry := ExpiryOf(&x509.Certificate{NotBefore: day(0), NotAfter: day(lifetime)})
		if expiry.Due(day(firstDue-1)) || !expiry.Due(day(firstDue)) {
			t.Errorf("a certificate for %d days is due at %s", lifetime, expiry.RenewAt)
		}
	}
}
