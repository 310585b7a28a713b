package realstore

import (
	"path/filepath"
	"strconv"
	"sync/atomic"
	"testing"

	"github.com/yacron2/yacron2/internal/pki"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// Certificates is a CA for a store and its clients.
type Certificates struct {
	CA  *pki.CA
	dir string
	n   atomic.Int64 // written so far
}

// Files are the paths of a certificate, its key, and the certificate of the authority.
type Files struct {
	Cert, Key, CA string
}

// NewCertificates creates a CA with its files in the test's temporary directory.
func NewCertificates(tb testing.TB) *Certificates {
	tb.Helper()
	return newCertificates(tb, tb.TempDir())
}

func newCertificates(tb testing.TB, dir string) *Certificates {
	tb.Helper()
	c := &Certificates{CA: testcluster.NewCA(tb), dir: dir}
	testutil.Must(tb, c.CA.Write(c.caFile(), filepath.Join(dir, "ca-key.pem"), false))
	return c
}

func (c *Certificates) caFile() string { return filepath.Join(c.dir, "ca.pem") }

// Server issues a certificate for 127.0.0.1.
func (c *Certificates) Server(tb testing.TB) Files {
	tb.Helper()
	return c.Client(tb, "store")
}

// Client issues a certificate for a client, whose name is its common name.
func (c *Certificates) Client(tb testing.TB, name string) Files {
	tb.Helper()
	path := filepath.Join(c.dir, strconv.FormatInt(c.n.Add(1), 10))
	files := Files{Cert: path + ".pem", Key: path + "-key.pem", CA: c.caFile()}
	testutil.Must(tb, issue(tb, c.CA, name).Write(files.Cert, files.Key, false))
	return files
}

// issue returns a certificate that is valid for 127.0.0.1 alone.
func issue(tb testing.TB, ca *pki.CA, name string) *pki.Pair {
	tb.Helper()
	o := testcluster.GoodCertificate(name)
	o.DNSNames = nil
	pair, err := ca.Issue(o)
	testutil.Must(tb, err)
	return pair
}
