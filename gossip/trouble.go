package gossip

import (
	"fmt"
	"sync/atomic"
	"time"
)

// Troubles describes local problems that an operator must fix because they prevent, or soon will
// prevent, this running node from taking part in the cluster.
func (m *Manager) Troubles() []string {
	var list []string
	if err := m.voter.failure.load(); err != nil {
		list = append(list, fmt.Sprintf("cannot store votes, so this node refuses all claims: %v", err))
	}
	if err := m.creds.problem.load(); err != nil {
		list = append(list, fmt.Sprintf("the certificate files are invalid; still using the previous ones: %v", err))
	}
	switch ends, _ := m.CertificateExpiry(); {
	case ends.IsZero() || time.Until(ends) >= expiryWarning:
	case time.Until(ends) <= 0:
		list = append(list, "this node's certificate expired at "+ends.UTC().Format(time.RFC3339)+": no peer accepts it")
	default:
		list = append(list, "this node's certificate expires at "+ends.UTC().Format(time.RFC3339))
	}
	return list
}

// atomicError holds an error that can be read without a lock. The zero value holds nil.
type atomicError struct{ p atomic.Pointer[error] }

func (a *atomicError) store(err error) { a.p.Store(&err) }

func (a *atomicError) load() error {
	if err := a.p.Load(); err != nil {
		return *err
	}
	return nil
}
