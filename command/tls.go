package command

import (
	"crypto/x509"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/yacron2/yacron2/internal/pki"
)

// certFlags are the options that both kinds of certificate have.
type certFlags struct {
	days  int
	dir   string
	force bool
}

// addTo adds the options, with that many days by default.
func (c *certFlags) addTo(fs *flag.FlagSet, days int) {
	fs.IntVar(&c.days, "days", days, fmt.Sprintf("Validity in `DAYS` from now, %d by default.", days))
	fs.StringVar(&c.dir, "dir", ".", "`DIR` to write to, created if missing; the current one by default.")
	fs.BoolVar(&c.force, "force", false, "Overwrite files that exist.")
}

// maxDays is the longest validity that can be asked for.
const maxDays = 100 * 365

// clockSkew is how far certificates are backdated, because other nodes' clocks may be behind.
const clockSkew = time.Hour

// validity returns both ends of the validity that begins now.
func (c *certFlags) validity(now time.Time) (notBefore, notAfter time.Time) {
	return now.Add(-clockSkew), now.AddDate(0, 0, c.days)
}

// write puts pair into the folder as BASE.pem and BASE-key.pem and returns the two
// paths.
func (c *certFlags) write(pair *pki.Pair, base string) (certFile, keyFile string, err error) {
	if err := os.MkdirAll(c.dir, 0o755); err != nil { //nolint:gosec // certificates are for all to read, keys are files for their owner alone
		return "", "", err
	}
	certFile, keyFile = filepath.Join(c.dir, base+".pem"), filepath.Join(c.dir, base+"-key.pem")
	err = pair.Write(certFile, keyFile, c.force)
	if exists, ok := errors.AsType[*fs.PathError](err); ok && errors.Is(err, fs.ErrExist) {
		err = fmt.Errorf("%s already exists: use -force to overwrite it", exists.Path)
	}
	return certFile, keyFile, err
}

// certHosts returns the names and addresses for which a certificate is valid.
func certHosts(cert *x509.Certificate) []string {
	hosts := slices.Clone(cert.DNSNames)
	for _, ip := range cert.IPAddresses {
		hosts = append(hosts, ip.String())
	}
	return hosts
}
