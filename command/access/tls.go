package access

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/lazyregexp"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/pki"
	"github.com/yacron2/yacron2/internal/safefile"
	"github.com/yacron2/yacron2/internal/shell"
)

// certFlags are the options that both kinds of certificate have.
type certFlags struct {
	days  int
	dir   string
	force bool
}

// newCertFlags adds the options of certFlags. days is the default validity period.
func newCertFlags(flags base.FlagSet, days int) *certFlags {
	f := &certFlags{}
	flags.IntVar(&f.days, "days", days, fmt.Sprintf("Validity in `DAYS` from now, %d by default.", days))
	flags.StringVar(&f.dir, "dir", ".", "`DIR` to write to, created if missing; the current one by default.")
	flags.BoolVar(&f.force, "force", false, "Overwrite files that exist.")
	return f
}

const (
	maxDays   = 100 * 365 // of validity
	clockSkew = time.Hour // certificates are backdated, because other nodes' clocks may be behind
)

// validity returns both ends of the validity that begins now.
func (c *certFlags) validity(now time.Time) (notBefore, notAfter time.Time, err error) {
	if c.days < 1 || c.days > maxDays {
		err = base.Usagef("-days=%d: must be 1 to %d", c.days, maxDays)
	}
	return now.Add(-clockSkew), now.AddDate(0, 0, c.days), err
}

// paths returns the files of a certificate and its key: BASE.pem and BASE-key.pem in the folder.
func (c *certFlags) paths(stem string) (certFile, keyFile string) {
	return filepath.Join(c.dir, stem+".pem"), filepath.Join(c.dir, stem+"-key.pem")
}

// write saves the certificate and its key under the names that paths returns, and returns both file names.
func (c *certFlags) write(pair *pki.Pair, stem string) (certFile, keyFile string, err error) {
	if err := safefile.MkdirAll(c.dir, 0o755); err != nil { // certificates are for all to read, keys are files for their owner alone
		return "", "", err
	}
	certFile, keyFile = c.paths(stem)
	err = pair.Write(certFile, keyFile, c.force)
	if exists, ok := errors.AsType[*fs.PathError](err); ok && errors.Is(err, fs.ErrExist) {
		err = fmt.Errorf("%s already exists: use -force to overwrite it", exists.Path)
	}
	return certFile, keyFile, err
}

// TLSCACreateCommand defines "yacron2 tls ca create".
func TLSCACreateCommand(c *base.Command) base.Action {
	c.Describe("Create a certificate authority (CA)", "[options]", `
Creates a CA for one cluster. Copy ca.pem to every node. Keep ca-key.pem safe
and off the nodes: anyone with this key can join the cluster.

Then create the node certificates with yacron2 tls cert create.`)
	name := c.Flags.String("name", "yacron2 cluster CA", "Common `NAME` of the CA.")
	options := newCertFlags(c.Flags, 3650)
	return func(context.Context) error {
		notBefore, notAfter, err := options.validity(c.Now())
		switch {
		case err != nil:
			return err
		case *name == "":
			return base.Usagef("-name must not be empty")
		}
		ca, err := pki.NewCA(pki.CAOptions{CommonName: *name, NotBefore: notBefore, NotAfter: notAfter})
		if err != nil {
			return err
		}
		certFile, keyFile, err := options.write(&ca.Pair, "ca")
		if err != nil {
			return err
		}
		render.Pairs(c.Stdout, [][2]string{
			{"Wrote " + certFile, "the CA certificate, for every node"},
			{"Wrote " + keyFile, "its private key: keep it safe, no node needs it"},
		})
		c.Printf("Valid until %s.\n\nNext, once for each node:\n\n  yacron2 tls cert create%s -name NODE -dns HOST\n",
			notAfter.UTC().Format(time.DateOnly), render.If(options.dir != ".", " -dir "+shell.Join(options.dir)))
		return nil
	}
}

var (
	nodeNamePattern = lazyregexp.New(`^[A-Za-z0-9_][A-Za-z0-9._-]*$`)
	dnsNamePattern  = lazyregexp.New(`^(\*\.)?[A-Za-z0-9_]([A-Za-z0-9_-]*[A-Za-z0-9_])?(\.[A-Za-z0-9_]([A-Za-z0-9_-]*[A-Za-z0-9_])?)*$`)
)

// TLSCertCreateCommand defines "yacron2 tls cert create".
func TLSCertCreateCommand(c *base.Command) base.Action {
	c.Describe("Create a node certificate", "-name NODE [options]", `
Creates NODE.pem and NODE-key.pem, signed by the CA from yacron2 tls ca create.
The certificate is valid for both client and server authentication.

-dns or -ip must match the host that the other nodes list in cluster.peers.`)
	var cert pki.CertOptions
	caFile := c.Flags.String("ca", "ca.pem", "`FILE` with the CA certificate. By default ca.pem in -dir, or else in the current directory.")
	caKeyFile := c.Flags.String("key", "ca-key.pem", "`FILE` with the CA's private key. By default ca-key.pem in -dir, or else in the current directory.")
	c.Flags.StringVar(&cert.CommonName, "name", "", "Name of the `NODE` that gets the certificate, as in cluster.nodeName. Also used for the file names. Required.")
	c.Flags.Commas("dns", "`HOST` name of this node, as the other nodes list it in cluster.peers. May be repeated. Without -dns and -ip, the node's name is used.", func(name string) error {
		switch {
		case net.ParseIP(name) != nil:
			return fmt.Errorf("%s is an IP address: use -ip=%s", name, name)
		case len(name) > 253 || !dnsNamePattern().MatchString(name):
			return errors.New("must be a host name without a port")
		}
		cert.DNSNames = append(cert.DNSNames, name)
		return nil
	})
	c.Flags.Commas("ip", "IP `ADDRESS` of this node, if the other nodes list it by address in cluster.peers. May be repeated.", func(text string) error {
		ip := net.ParseIP(text)
		if ip == nil {
			return errors.New("must be an IPv4 or IPv6 address without a port")
		}
		cert.IPs = append(cert.IPs, ip)
		return nil
	})
	useName := c.Flags.String("for", "node", "Intended `USE` of the certificate, which selects the sample configuration to print: node (default) for a cluster, or https for the API.")
	options := newCertFlags(c.Flags, 365)
	return func(context.Context) (err error) {
		use, known := certUses[*useName]
		if !known {
			return base.Usagef("-for=%s: must be node or https", *useName)
		}
		node, hosts := cert.CommonName, len(cert.DNSNames)+len(cert.IPs)
		switch cert.NotBefore, cert.NotAfter, err = options.validity(c.Now()); {
		case err != nil:
			return err
		case node == "":
			return base.Usagef("-name is required: the node's nodeName")
		case len(node) > 128 || !nodeNamePattern().MatchString(node):
			return base.Usagef("-name=%s: use letters, digits, dots, dashes and underscores only", node)
		case hosts == 0 && !dnsNamePattern().MatchString(node):
			return base.Usagef("-name=%s is not a host name: specify one with -dns or -ip", node)
		case hosts == 0:
			cert.DNSNames = []string{node}
		}
		// A directory for a node may have a copy of ca.pem, but never the key.
		if _, err := os.Stat(filepath.Join(options.dir, *caKeyFile)); err == nil && !c.Flags.Given("ca") && !c.Flags.Given("key") {
			*caFile, *caKeyFile = filepath.Join(options.dir, *caFile), filepath.Join(options.dir, *caKeyFile)
		}
		ca, err := pki.LoadCA(*caFile, *caKeyFile, base.ReadPEM)
		if err != nil {
			return err
		}
		if certFile, keyFile := options.paths(node); sameFile(certFile, *caFile, *caKeyFile) || sameFile(keyFile, *caFile, *caKeyFile) {
			return base.Failf("-name=%s would replace the files of the CA", node).WithHint("choose another -name or -dir")
		}
		if end := ca.Certificate.NotAfter; cert.NotAfter.After(end) {
			return fmt.Errorf("the CA expires on %s: use a smaller -days", end.UTC().Format(time.DateOnly))
		}
		pair, err := ca.Issue(cert)
		if err != nil {
			return err
		}
		certFile, keyFile, err := options.write(pair, node)
		if err != nil {
			return err
		}
		render.Pairs(c.Stdout, [][2]string{
			{"Wrote " + certFile, "for " + strings.Join(certHosts(pair.Certificate), ", ")},
			{"Wrote " + keyFile, "its private key, for this node only"},
		})
		c.Printf("Valid until %s.\n\nIn this node's configuration:\n\n", cert.NotAfter.UTC().Format(time.DateOnly))
		if use == pki.ServerUse {
			c.Printf("web:\n  tls:\n")
		} else {
			c.Printf("cluster:\n  nodeName: %s\n  tls:\n    ca: %s\n", node, absolute(*caFile))
		}
		c.Printf("    cert: %s\n    key: %s\n", absolute(certFile), absolute(keyFile))
		return nil
	}
}

// sameFile reports whether a path leads to one of some existing files.
func sameFile(path string, files ...string) bool {
	info, _ := os.Stat(path) // nil is no file
	return slices.ContainsFunc(files, func(file string) bool {
		other, _ := os.Stat(file)
		return os.SameFile(info, other)
	})
}

// certHosts returns the names and addresses for which a certificate is valid.
func certHosts(cert *x509.Certificate) []string {
	return slices.Concat(cert.DNSNames, lists.Map(cert.IPAddresses, net.IP.String))
}

// absolute returns the path as the configuration needs it, wherever the agent starts.
func absolute(path string) string {
	if abs, err := filepath.Abs(path); err == nil {
		return abs
	}
	return path
}
