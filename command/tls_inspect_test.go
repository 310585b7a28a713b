package command

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/command/access"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/internal/pki"
)

// inspectedFiles makes an authority and two nodes' certificates.
func inspectedFiles(t *testing.T) (dir string, path func(string) string) {
	t.Helper()
	dir = createCA(t)
	createCert(t, dir, "-name=a", "-dns=a.example", "-ip=127.0.0.1", "-days=30").expect(t, base.ExitOK, []string{"Wrote"}, nil)
	createCert(t, dir, "-name=b").expect(t, base.ExitOK, []string{"Wrote"}, nil)
	return dir, func(name string) string { return filepath.Join(dir, name) }
}

func TestTLSInspect(t *testing.T) {
	_, path := inspectedFiles(t)
	r := run(t, nil, "tls", "inspect", path("ca.pem"), path("a.pem"), path("a-key.pem"), "-host=a.example", "-host=127.0.0.1")
	r.expect(t, base.ExitOK, []string{
		path("ca.pem") + "\n  Authority  yacron2 cluster CA\n  Issued by  yacron2 cluster CA\n  Valid      2026-03-01 11:00:00Z to 2036-02-27 12:00:00Z, expires in 3650 days\n" +
			"  Good for   signing certificates\n  Key        ECDSA P-256\n  SHA-256    ",
		"\n\n" + path("a.pem") + "\n  Certificate  a\n  Issued by    yacron2 cluster CA\n  Hosts        a.example, 127.0.0.1\n" +
			"  Valid        2026-03-01 11:00:00Z to 2026-03-31 12:00:00Z, expires in 30 days\n  Good for     a node of a cluster, an https listener\n",
		"\n\n" + path("a-key.pem") + "\n  Private key  ECDSA P-256\n",
	}, nil)

	r = run(t, nil, "tls", "inspect", "-format=json", path("ca.pem"), path("a.pem"), path("a-key.pem"))
	r.expect(t, base.ExitOK, []string{"["}, nil)
	var found []access.Inspected
	r.decode(t, &found)
	require.Len(t, found, 3, "inspected items")
	ca, cert, key := found[0], found[1], found[2]

	assert.Equal(t, "authority", ca.Kind, "kind of ca.pem")

	assert.Equal(t, "certificate", cert.Kind, "kind of a.pem")
	assert.Equal(t, "a", cert.Name, "name in the certificate")
	assert.Equal(t, []string{"a.example", "127.0.0.1"}, cert.Hosts, "hosts in the certificate")
	assert.Equal(t, []string{"server", "client"}, cert.Usable, "uses of the certificate")
	require.NotNil(t, cert.EndsIn, "expiry of the certificate")
	assert.Equal(t, (30 * 24 * time.Hour).Seconds(), *cert.EndsIn, "seconds until the certificate expires")
	assert.Len(t, cert.Fingerprint, 64, "fingerprint")
	assert.NotNil(t, cert.Problems, "problems should be a list, not null")
	assert.Empty(t, cert.Problems, "problems of the certificate")

	assert.Equal(t, "key", key.Kind, "kind of a-key.pem")
	assert.Nil(t, key.EndsIn, "a key should not expire")
}

func TestTLSInspectProblems(t *testing.T) {
	dir, path := inspectedFiles(t)
	other := createCA(t)
	if err := os.WriteFile(path("half.pem"), []byte("-----BEGIN CERTIFICATE-----\nMIIB"), 0o600); err != nil {
		t.Fatal(err)
	}
	// Old, without a host, and with a key that everybody may read.
	ca, err := pki.LoadCA(path("ca.pem"), path("ca-key.pem"), base.ReadPEM)
	if err != nil {
		t.Fatal(err)
	}
	old, err := ca.Issue(pki.CertOptions{CommonName: "old", NotBefore: noon.AddDate(0, 0, -9), NotAfter: noon.AddDate(0, 0, -1)})
	if err != nil {
		t.Fatal(err)
	}
	if err := old.Write(path("old.pem"), path("old-key.pem"), false); err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(path("old-key.pem"), 0o604); err != nil {
		t.Fatal(err)
	}
	for want, args := range map[string][]string{
		path("none.pem") + ": no such file or directory\n":                     {path("none.pem")},
		dir + ": is a directory\n":                                             {dir},
		path("half.pem") + ": truncated PEM block\n":                           {path("half.pem")},
		path("a.pem") + ": it is not valid for the host b.example\n":           {path("a.pem"), "-host=b.example"},
		path("a.pem") + ": it expires in 30 days\n":                            {path("a.pem"), "-days=31"},
		path("a.pem") + ": it expires in 30 days":                              {path("a.pem"), "-days=200000"}, // more than a time.Duration holds
		path("a.pem") + ": it is not signed by any of the CAs\n":               {path("a.pem"), filepath.Join(other, "ca.pem")},
		path("a.pem") + ": no private key matches the certificate\n":           {path("a.pem"), path("b-key.pem")},
		path("b-key.pem") + ": no certificate matches the private key\n":       {path("a.pem"), path("b-key.pem")},
		path("old.pem") + ": it expired on 2026-02-28T12:00:00Z\n":             {path("ca.pem"), path("old.pem")},
		path("old.pem") + ": it has no subject alternative names":              {path("old.pem"), "-for=https"},
		path("old-key.pem") + ": the private key is world-readable: chmod 600": {path("old-key.pem")},
	} {
		r := run(t, nil, append([]string{"tls", "inspect"}, args...)...)
		if r.code != base.ExitFailed || !strings.Contains(r.err, "error: "+want) {
			t.Errorf("%q: exit code %d, %q; want %q", args, r.code, r.err, want)
		}
		r = run(t, nil, append([]string{"tls", "inspect", "-format=json"}, args...)...)
		r.expect(t, base.ExitFailed, []string{`"problems": [`}, nil)
	}
	run(t, nil, "tls", "inspect", path("a.pem"), "-days=30").expect(t, base.ExitOK, []string{"expires in 30 days"}, nil)
	// One bad file does not hide the results of the others.
	run(t, nil, "tls", "inspect", path("none.pem"), path("a.pem")).expect(t, base.ExitFailed, []string{"Certificate  a\n"}, []string{"none.pem"})
}

func TestTLSInspectMisuse(t *testing.T) {
	run(t, nil, "tls", "inspect").expect(t, base.ExitMisuse, nil, []string{"at least one file is required"})
	run(t, nil, "tls", "inspect", "-for=mail", "a").expect(t, base.ExitMisuse, nil, []string{"-for=mail: must be node or https"})
	run(t, nil, "tls", "inspect", "-days=-1", "a").expect(t, base.ExitMisuse, nil, []string{"-days=-1: must be 0 or more"})
}
