package command

import (
	"context"
	"flag"

	"github.com/yacron2/yacron2/internal/pki"
)

// tlsCACreateCommand makes a certificate authority.
type tlsCACreateCommand struct {
	Meta
	certFlags
	commonName string
}

func (c *tlsCACreateCommand) flags(fs *flag.FlagSet) {
	fs.StringVar(&c.commonName, "name", "yacron2 cluster CA", "Common `NAME` of the CA.")
	c.addTo(fs, 3650)
}

func (c *tlsCACreateCommand) about() (synopsis, usage, text string) {
	return "Create a certificate authority (CA)", "[options]", `
Creates a CA for one cluster. Copy ca.pem to every node. Keep ca-key.pem safe
and off the nodes: anyone with this key can join the cluster.

Then create the node certificates with yacron2 tls cert create.`
}

func (c *tlsCACreateCommand) run(ctx context.Context) error {
	switch {
	case c.days < 1 || c.days > maxDays:
		return usagef("-days=%d: must be 1 to %d", c.days, maxDays)
	case c.commonName == "":
		return usagef("-name must not be empty")
	}
	notBefore, notAfter := c.validity(c.Now())
	ca, err := pki.NewCA(pki.CAOptions{CommonName: c.commonName, NotBefore: notBefore, NotAfter: notAfter})
	if err != nil {
		return err
	}
	certFile, keyFile, err := c.write(&ca.Pair, "ca")
	if err != nil {
		return err
	}
	pairs(c.Stdout, [][2]string{
		{"Wrote " + certFile, "the CA certificate, for every node"},
		{"Wrote " + keyFile, "its private key: keep it safe, no node needs it"},
	})
	c.printf("Valid until %s.\n\nNext, once for each node:\n\n  yacron2 tls cert create -ca %s -key %s -name NODE -dns HOST\n",
		notAfter.UTC().Format("2006-01-02"), certFile, keyFile)
	return nil
}
