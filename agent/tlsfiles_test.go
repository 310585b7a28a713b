package agent

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/tlscheck"
	"github.com/yacron2/yacron2/internal/pki"
)

// tlsFolder is a folder of test certificates. All were issued at epoch and are valid for a
// year.
type tlsFolder struct {
	t     *testing.T
	dir   string
	epoch time.Time
}

func (f tlsFolder) path(name string) string { return filepath.Join(f.dir, name) }

func (f tlsFolder) write(name string, data []byte) {
	f.t.Helper()
	if err := os.WriteFile(f.path(name), data, 0o600); err != nil {
		f.t.Fatal(err)
	}
}

// issue makes an authority, in NAME-ca.pem, and a certificate of it.
func (f tlsFolder) issue(name string) {
	f.t.Helper()
	ca, err := pki.NewCA(pki.CAOptions{CommonName: name + " CA", NotBefore: f.epoch, NotAfter: f.epoch.AddDate(1, 0, 0)})
	if err != nil {
		f.t.Fatal(err)
	}
	pair, err := ca.Issue(pki.CertOptions{CommonName: name, IPs: []net.IP{net.IPv4(127, 0, 0, 1)}, NotBefore: f.epoch, NotAfter: f.epoch.AddDate(1, 0, 0)})
	if err != nil {
		f.t.Fatal(err)
	}
	if err := pair.Write(f.path(name+".pem"), f.path(name+"-key.pem"), false); err != nil {
		f.t.Fatal(err)
	}
	f.write(name+"-ca.pem", ca.CertPEM())
}

func TestCheckTLS(t *testing.T) {
	f := tlsFolder{t, t.TempDir(), time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)}
	f.issue("ours")
	f.issue("theirs")
	whole, err := os.ReadFile(f.path("ours.pem"))
	if err != nil {
		t.Fatal(err)
	}
	f.write("half.pem", whole[:len(whole)/2])
	f.write("empty.pem", nil)
	if err := os.Mkdir(f.path("folder"), 0o700); err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		name          string
		use           config.TLSUse
		ca, cert, key string
		days          int // after the epoch
		want          []string
	}{
		{"good", config.TLSNode, "ours-ca.pem", "ours.pem", "ours-key.pem", 100, nil},
		{"a listener", config.TLSServer, "", "ours.pem", "ours-key.pem", 100, nil},
		{"a store of another authority", config.TLSStore, "theirs-ca.pem", "ours.pem", "ours-key.pem", 100, nil},
		{"nothing", config.TLSStore, "", "", "", 100, nil},
		{"missing", config.TLSNode, "x.pem", "y.pem", "z.pem", 100, []string{
			"ca: x.pem cannot be used: no such file", "cert: y.pem cannot be used: no such file", "key: z.pem cannot be used: no such file"}},
		{"half written", config.TLSNode, "ours-ca.pem", "half.pem", "empty.pem", 100, []string{
			"cert: half.pem cannot be used: truncated PEM block", "key: empty.pem cannot be used: no PEM certificate or private key"}},
		{"a folder", config.TLSServer, "", "folder", "ours-key.pem", 100, []string{"cert: folder cannot be used: it is a directory"}},
		{"another authority", config.TLSNode, "theirs-ca.pem", "ours.pem", "ours-key.pem", 100, []string{
			"cert: ours.pem cannot be verified with theirs-ca.pem: it is not signed by any of the CAs"}},
		{"another key", config.TLSServer, "", "ours.pem", "theirs-key.pem", 100, []string{"key: theirs-key.pem is not the private key of ours.pem"}},
		{"files exchanged", config.TLSServer, "", "ours-key.pem", "ours.pem", 100, []string{"cert: ours-key.pem has no certificate"}},
		{"soon expired", config.TLSServer, "", "ours.pem", "ours-key.pem", 360, []string{"cert: ours.pem expires soon, on 2027-01-01"}},
		{"expired", config.TLSNode, "ours-ca.pem", "ours.pem", "ours-key.pem", 370, []string{
			"ca: ours-ca.pem: no CA certificate is currently valid; the last one expired on 2027-01-01", "cert: ours.pem: it expired on 2027-01-01"}},
	} {
		path := func(name string) string {
			if name == "" {
				return ""
			}
			return f.path(name)
		}
		files := config.TLSFiles{CA: path(test.ca), Cert: path(test.cert), Key: path(test.key)}
		problems := tlscheck.Check(test.use, files, f.epoch.AddDate(0, 0, test.days))
		if !assert.Len(t, problems, len(test.want), "%s: want the problems %q", test.name, test.want) {
			continue
		}
		for i, p := range problems {
			got := p.Key + ": " + strings.ReplaceAll(p.Message, f.dir+string(filepath.Separator), "")
			assert.True(t, strings.HasPrefix(got, test.want[i]), "%s: problem %q should start with %q", test.name, got, test.want[i])
		}
	}
}

// The warnings name the line of the file's key, and do not reject the configuration.
func TestLoadWarnsOfTLSFiles(t *testing.T) {
	f := tlsFolder{t, t.TempDir(), time.Now().AddDate(0, -6, 0)}
	f.issue("ours")
	f.issue("theirs")
	tls := "{ca: " + f.path("theirs-ca.pem") + ",\n    cert: " + f.path("ours.pem") + ",\n    key: " + f.path("none.pem") + "}\n"
	_, own, _ := strings.Cut(tls, "\n") // a listener has no authority
	for key, text := range map[string]string{
		"cluster.tls":        "cluster:\n  listen: 127.0.0.1:1\n  peers: []\n  tls: " + tls,
		"cluster.etcd.tls":   "cluster:\n  backend: etcd\n  etcd:\n   endpoints: [\"https://127.0.0.1:1\"]\n   tls: " + tls,
		"cluster.consul.tls": "cluster:\n  backend: consul\n  consul:\n   address: https://127.0.0.1:1\n   tls: " + tls,
		"web.tls":            "web:\n  listen: [\"https://127.0.0.1:1\"]\n  authToken: {value: x}\n  tls: {\n" + own,
	} {
		file := f.path("config.yaml")
		f.write("config.yaml", []byte(text))
		cfg, diags := Load(Options{ConfigFiles: []string{file}})
		require.NotNil(t, cfg, "the configuration with %s should load: %v", key, diags)
		found := map[string]int{}
		for _, d := range diags.Warnings() {
			found[d.Key] = d.Line
		}
		last := strings.Count(text, "\n")
		assert.Equal(t, last, found[key+".key"], "line of the warning about %s.key, among %v", key, found)
		if key == "cluster.tls" {
			assert.Equal(t, last-1, found[key+".cert"], "line of the warning about %s.cert, among %v", key, found)
		}
	}
}
