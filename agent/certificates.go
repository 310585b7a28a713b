package agent

import (
	"crypto/x509"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
)

// certificates lists the expiry of the node certificate, the earliest CA and the web certificate. It
// reports the certificates in use, and reads the files only while the cluster is not running.
func (a *Agent) certificates() []api.Certificate {
	var own, authority time.Time
	if b, ok := a.coordination.running().(*gossipBackend); ok {
		own, authority = b.CertificateExpiry()
	}
	if c := a.config.Load().Cluster; own.IsZero() && c != nil && c.Gossip != nil {
		if list := certificatesIn(c.Gossip.CertFile); len(list) > 0 {
			own = list[0].NotAfter
		}
		if list := certificatesIn(c.Gossip.CAFile); len(list) > 0 {
			authority = slices.MinFunc(list, byExpiry).NotAfter
		}
	}
	var list []api.Certificate
	for _, e := range []struct {
		use string
		at  time.Time
	}{{"cluster", own}, {"cluster_ca", authority}, {"web", a.web.CertificateExpiry()}} {
		if !e.at.IsZero() {
			list = append(list, api.Certificate{Use: e.use, Expires: api.At(e.at)})
		}
	}
	return list
}

// certificatesIn returns the certificates of a file, none if it cannot be read.
func certificatesIn(file string) []*x509.Certificate {
	bundle, err := readBundle(file)
	if err != nil {
		return nil
	}
	return bundle.Certificates
}
