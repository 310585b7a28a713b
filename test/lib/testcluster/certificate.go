package testcluster

import (
	"net"
	"path/filepath"
	"testing"
	"time"

	"github.com/yacron2/yacron2/internal/pki"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// Validity of the test certificates, before and after now. It is long enough to avoid expiry warnings.
const (
	validBefore = 24 * time.Hour
	validAfter  = 90 * 24 * time.Hour
)

// NewCA returns a new certificate authority that no node trusts yet.
func NewCA(tb testing.TB) *pki.CA {
	tb.Helper()
	now := time.Now()
	ca, err := pki.NewCA(pki.CAOptions{CommonName: "yacron2 test", NotBefore: now.Add(-validBefore), NotAfter: now.Add(validAfter)})
	testutil.Must(tb, err)
	return ca
}

// GoodCertificate describes a currently valid certificate for a node at 127.0.0.1 or localhost.
func GoodCertificate(nodeName string) pki.CertOptions {
	now := time.Now()
	return pki.CertOptions{
		CommonName: nodeName,
		DNSNames:   []string{"localhost", nodeName},
		IPs:        []net.IP{net.IPv4(127, 0, 0, 1)},
		NotBefore:  now.Add(-validBefore),
		NotAfter:   now.Add(validAfter),
	}
}

// WriteCertificate gives the node a certificate issued by ca. It does not change the node's trusted CA.
func (n *Node) WriteCertificate(ca *pki.CA, o pki.CertOptions) {
	n.tb.Helper()
	pair, err := ca.Issue(o)
	testutil.Must(n.tb, err)
	testutil.Must(n.tb, pair.Write(n.CertFile(), n.KeyFile(), true))
}

// WriteCA makes ca the node's only trusted CA.
func (n *Node) WriteCA(ca *pki.CA) {
	n.tb.Helper()
	n.write(n.CAFile(), string(ca.CertPEM()))
}

// CAFile is the path of the node's trusted CA certificate.
func (n *Node) CAFile() string { return filepath.Join(n.tlsDir(), "ca.pem") }

// CertFile is the file of the node's certificate.
func (n *Node) CertFile() string { return filepath.Join(n.tlsDir(), "node.pem") }

// KeyFile is the file of the node's private key.
func (n *Node) KeyFile() string { return filepath.Join(n.tlsDir(), "node-key.pem") }

func (n *Node) tlsDir() string { return filepath.Join(n.dir, "tls") }
