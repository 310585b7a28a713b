package command

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/yacron2/yacron2/internal/pki"
)

// tlsCertCreateCommand makes a node's certificate.
type tlsCertCreateCommand struct {
	Meta
	certFlags
	caFile, keyFile string
	node            string
	dns             []string
	ips             []net.IP
}

func (c *tlsCertCreateCommand) flags(fs *flag.FlagSet) {
	fs.StringVar(&c.caFile, "ca", "ca.pem", "`FILE` with the CA certificate, ca.pem by default.")
	fs.StringVar(&c.keyFile, "key", "ca-key.pem", "`FILE` with the CA's private key, ca-key.pem by default.")
	fs.StringVar(&c.node, "name", "", "`NODE` that gets the certificate: its nodeName, and the name of the files. Required.")
	fs.Func("dns", "`HOST` by which other nodes reach this one, as listed in their peers. May be repeated. If there is neither -dns nor -ip, the node's name.", c.addDNS)
	fs.Func("ip", "`ADDRESS` by which other nodes reach this one, where their peers name an address. May be repeated.", c.addIP)
	c.addTo(fs, 365)
}

var (
	nodeNamePattern = regexp.MustCompile(`^[A-Za-z0-9_][A-Za-z0-9._-]*$`)
	dnsNamePattern  = regexp.MustCompile(`^(\*\.)?[A-Za-z0-9_]([A-Za-z0-9_-]*[A-Za-z0-9_])?(\.[A-Za-z0-9_]([A-Za-z0-9_-]*[A-Za-z0-9_])?)*$`)
)

func (c *tlsCertCreateCommand) addDNS(value string) error {
	for name := range strings.SplitSeq(value, ",") {
		switch {
		case net.ParseIP(name) != nil:
			return fmt.Errorf("%s is an IP address: use -ip=%s", name, name)
		case len(name) > 253 || !dnsNamePattern.MatchString(name):
			return errors.New("must be a host name without a port")
		}
		c.dns = append(c.dns, name)
	}
	return nil
}

func (c *tlsCertCreateCommand) addIP(value string) error {
	for text := range strings.SplitSeq(value, ",") {
		ip := net.ParseIP(text)
		if ip == nil {
			return errors.New("must be an IPv4 or IPv6 address without a port")
		}
		c.ips = append(c.ips, ip)
	}
	return nil
}

func (c *tlsCertCreateCommand) about() (synopsis, usage, text string) {
	return "Create a node certificate", "-name NODE [options]", `
Creates NODE.pem and NODE-key.pem, signed by the CA from yacron2 tls ca create.
The certificate is valid for both client and server authentication.

-dns or -ip must match the host that the other nodes list in cluster.peers.`
}

func (c *tlsCertCreateCommand) run(ctx context.Context) error {
	switch {
	case c.days < 1 || c.days > maxDays:
		return usagef("-days=%d: must be 1 to %d", c.days, maxDays)
	case c.node == "":
		return usagef("-name is required: the node's nodeName")
	case len(c.node) > 128 || !nodeNamePattern.MatchString(c.node):
		return usagef("-name=%s: use letters, digits, dots, dashes and underscores only", c.node)
	case len(c.dns) == 0 && len(c.ips) == 0 && !dnsNamePattern.MatchString(c.node):
		return usagef("-name=%s is not a host name: specify one with -dns or -ip", c.node)
	case len(c.dns) == 0 && len(c.ips) == 0:
		c.dns = []string{c.node}
	}
	ca, err := pki.LoadCA(c.caFile, c.keyFile)
	if err != nil {
		return err
	}
	notBefore, notAfter := c.validity(c.Now())
	if end := ca.Certificate.NotAfter; notAfter.After(end) {
		return fmt.Errorf("the CA expires on %s: use a smaller -days", end.UTC().Format("2006-01-02"))
	}
	pair, err := ca.Issue(pki.CertOptions{CommonName: c.node, DNSNames: c.dns, IPs: c.ips, NotBefore: notBefore, NotAfter: notAfter})
	if err != nil {
		return err
	}
	certFile, keyFile, err := c.write(pair, c.node)
	if err != nil {
		return err
	}
	pairs(c.Stdout, [][2]string{
		{"Wrote " + certFile, "for " + strings.Join(certHosts(pair.Certificate), ", ")},
		{"Wrote " + keyFile, "its private key, for this node only"},
	})
	c.printf("Valid until %s.\n\nIn this node's configuration:\n\ncluster:\n  nodeName: %s\n  tls:\n    ca: %s\n    cert: %s\n    key: %s\n",
		notAfter.UTC().Format("2006-01-02"), c.node, absolute(c.caFile), absolute(certFile), absolute(keyFile))
	return nil
}

// absolute returns the path as the configuration needs it, wherever the agent starts.
func absolute(path string) string {
	if abs, err := filepath.Abs(path); err == nil {
		return abs
	}
	return path
}
