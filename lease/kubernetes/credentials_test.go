package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/lease"
	"github.com/yacron2/yacron2/lease/leasetest"
	"github.com/yacron2/yacron2/test/lib/realstore"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// write makes a file of a test and returns its path.
func write(t *testing.T, path, text string, mode os.FileMode) string {
	t.Helper()
	testutil.Must(t, os.WriteFile(path, []byte(text), mode))
	// An existing file keeps its mode.
	testutil.Must(t, os.Chmod(path, mode))
	return path
}

// kubeconfig writes one for the real server, with a user as a YAML flow mapping.
func (r *record) kubeconfig(t *testing.T, path, user string) string {
	t.Helper()
	return write(t, path, fmt.Sprintf(`apiVersion: v1
kind: Config
current-context: test
clusters: [{name: test, cluster: {server: %q, certificate-authority: %q}}]
users: [{name: test, user: %s}]
contexts: [{name: test, context: {cluster: test, user: test, namespace: %s}}]
`, r.Server.URL, r.Server.CAFile, user, r.Name), 0o600)
}

// start opens a store without a proxy.
func (r *record) start(t *testing.T, adapt func(*Config)) *node {
	t.Helper()
	cfg := r.config(leasetest.First(t))
	adapt(&cfg)
	return &node{Store: leasetest.Open(t, New, cfg), t: t}
}

// works exercises a hold from acquisition to release.
func (n *node) works(what string) {
	n.t.Helper()
	seen, err := n.Read(n.ctx())
	if err == nil {
		var hold lease.Hold
		hold, err = n.Acquire(n.ctx(), seen.Record)
		if err == nil {
			err = n.Release(n.ctx(), hold)
		}
	}
	assert.NoError(n.t, err, "using the Lease: %s", what)
}

// awaitAccess waits until the server knows of an account or a rule that is new.
func (n *node) awaitAccess() {
	n.t.Helper()
	testcluster.Eventually(n.t, "the server lets the node in", func() error {
		_, err := n.Read(n.ctx())
		return err
	})
}

func TestTokenOfAKubeconfig(t *testing.T) {
	r := newRecord(t, kube.Get(t))
	path := r.kubeconfig(t, filepath.Join(t.TempDir(), "kubeconfig"), "{token: "+r.token+"}")
	n := r.start(t, func(c *Config) { c.Kubeconfig = path })
	if n.cfg.LeaseNamespace != r.Name {
		t.Errorf("the namespace is %q, want that of the context, %q", n.cfg.LeaseNamespace, r.Name)
	}
	n.works("a token")

	// A rejected token is reloaded from its file before an error is returned.
	r.kubeconfig(t, path, "{token: not-a-token}")
	testutil.Must(t, n.Reload())
	_, refusal := n.Read(n.ctx())
	require.ErrorContains(t, refusal, "does not accept the credentials of this node", "reading with an invalid token")
	assert.NotContains(t, refusal.Error(), "not-a-token", "the error should not reveal the token")
	r.kubeconfig(t, path, "{token: "+r.token+"}")
	n.works("a token that was exchanged without a reload")

	// An unreadable file keeps the current credentials.
	write(t, path, "clusters: [", 0o600)
	if err := n.Reload(); err == nil || !strings.Contains(err.Error(), "keeping the current credentials") {
		t.Errorf("reloading a broken kubeconfig: %v", err)
	}
	n.works("a token whose file is broken")
}

func TestClientCertificate(t *testing.T) {
	r := newRecord(t, kube.Get(t))
	dir := t.TempDir()
	cert, key := filepath.Join(dir, "tls.crt"), filepath.Join(dir, "tls.key")
	install := func(user string) {
		t.Helper()
		files := r.Server.ClientCertificate(t, user)
		for to, from := range map[string]string{cert: files.Cert, key: files.Key} {
			data, err := os.ReadFile(from)
			testutil.Must(t, err)
			write(t, to, string(data), 0o600)
		}
	}
	// In that namespace, the rules of an account take some time to be in force.
	user := "node-of-" + r.Name
	r.AllowUser(t, user, realstore.LeaderRules(leaseName)...)
	install("somebody else")
	path := r.kubeconfig(t, filepath.Join(dir, "kubeconfig"), "{client-certificate: tls.crt, client-key: tls.key}")
	n := r.start(t, func(c *Config) { c.Kubeconfig, c.ClientLibrary = path, "http" })
	_, refusal := n.Read(n.ctx())
	assert.ErrorContains(t, refusal, "does not allow this node to get the Lease", "reading with another user's certificate")
	assert.ErrorContains(t, refusal, `"somebody else"`, "the error should name the user")
	install(user)
	testutil.Must(t, n.Reload())
	n.awaitAccess()
	n.works("a client certificate")
	testutil.Must(t, os.Remove(key))
	if err := n.Reload(); err == nil || !strings.Contains(err.Error(), "tls.key") {
		t.Errorf("reloading without a key: %v", err)
	}
	n.works("a certificate whose file is gone")
}

// plugin writes a credential plugin: a program that prints the token in a file, waits as
// long as there is another file, and counts how often it was run.
func plugin(t *testing.T, dir string) (program string) {
	t.Helper()
	return write(t, filepath.Join(dir, "plugin"), `#!/bin/sh
cd "$1" || exit 1
echo run >> runs
while [ -e wait ]; do sleep 0.05; done
printf '{"apiVersion":"client.authentication.k8s.io/v1","kind":"ExecCredential","status":{"token":"%s"}}' "$(cat token)"
`, 0o700)
}

func TestCredentialPlugin(t *testing.T) {
	t.Parallel()
	r := newRecord(t, kube.Get(t))
	dir := t.TempDir()
	user := fmt.Sprintf("{exec: {apiVersion: client.authentication.k8s.io/v1, command: %q, args: [%q], interactiveMode: IfAvailable}}", plugin(t, dir), dir)
	path := r.kubeconfig(t, filepath.Join(dir, "kubeconfig"), user)
	write(t, filepath.Join(dir, "token"), r.token, 0o600)
	n := r.start(t, func(c *Config) { c.Kubeconfig = path })
	runs := func() int {
		t.Helper()
		data, err := os.ReadFile(filepath.Join(dir, "runs"))
		testutil.Must(t, err)
		return strings.Count(string(data), "run")
	}
	n.works("a plugin's token")
	n.works("a plugin's token again")
	if got := runs(); got != 1 {
		t.Errorf("the plugin ran %d times for one token", got)
	}

	// The account is recreated: its old token is rejected, and the plugin runs again.
	r.Server.Admin(t, http.MethodDelete, "/api/v1/namespaces/"+r.Name+"/serviceaccounts/agent", nil)
	r.Server.Admin(t, http.MethodPost, "/api/v1/namespaces/"+r.Name+"/serviceaccounts", map[string]any{
		"apiVersion": "v1", "kind": "ServiceAccount", "metadata": map[string]any{"name": "agent"}})
	write(t, filepath.Join(dir, "token"), r.Token(t, "agent"), 0o600)
	testcluster.Eventually(t, "the old token is refused", func() error {
		if runs() > 1 {
			return nil
		}
		if _, err := n.Read(n.ctx()); err != nil {
			return err
		}
		return errors.New("the plugin was not asked again")
	})
	n.awaitAccess()
	n.works("the token of a new account")
	if err := n.Reload(); err != nil {
		t.Error(err)
	}
}

// A hanging plugin does not block callers or accumulate processes.
func TestCredentialPluginThatHangs(t *testing.T) {
	r := newRecord(t, kube.Get(t))
	dir := t.TempDir()
	user := fmt.Sprintf("{exec: {apiVersion: client.authentication.k8s.io/v1, command: %q, args: [%q], interactiveMode: Never}}", plugin(t, dir), dir)
	path := r.kubeconfig(t, filepath.Join(dir, "kubeconfig"), user)
	write(t, filepath.Join(dir, "token"), r.token, 0o600)
	hanging := write(t, filepath.Join(dir, "wait"), "", 0o600)
	n := r.start(t, func(c *Config) { c.Kubeconfig = path })
	for range 2 * maxRequests {
		_, err := n.Read(limited(t, 100*time.Millisecond))
		if !errors.Is(err, context.DeadlineExceeded) || !strings.Contains(err.Error(), "the kubeconfig's credential plugin timed out") {
			t.Fatalf("reading while the plugin hangs: %v", err)
		}
	}
	testutil.Must(t, os.Remove(hanging))
	n.works("once the plugin answers")
	data, err := os.ReadFile(filepath.Join(dir, "runs"))
	if err != nil || strings.Count(string(data), "run") != 1 {
		t.Errorf("the plugin ran %q, %v", data, err)
	}
}

// pod lays out what Kubernetes gives a pod, and returns what differs in the configuration.
func (r *record) pod(t *testing.T, dir string) func(*Config) {
	t.Helper()
	ca, err := os.ReadFile(r.Server.CAFile)
	testutil.Must(t, err)
	write(t, filepath.Join(dir, "ca.crt"), string(ca), 0o600)
	write(t, filepath.Join(dir, "namespace"), r.Name+"\n", 0o600)
	write(t, filepath.Join(dir, "token"), r.token+"\n", 0o600)
	host, port, err := net.SplitHostPort(strings.TrimPrefix(r.Server.URL, "https://"))
	testutil.Must(t, err)
	return func(c *Config) {
		c.podFiles = dir
		c.environ = func(name string) string {
			return map[string]string{"KUBERNETES_SERVICE_HOST": host, "KUBERNETES_SERVICE_PORT": port}[name]
		}
	}
}

func TestPod(t *testing.T) {
	t.Parallel()
	r := newRecord(t, kube.Get(t))
	dir := t.TempDir()
	n := r.start(t, r.pod(t, dir))
	if n.cfg.LeaseNamespace != r.Name {
		t.Errorf("the namespace is %q, want the pod's, %q", n.cfg.LeaseNamespace, r.Name)
	}
	n.works("a pod's token")

	// The token is exchanged, and the old one is refused.
	r.Server.Admin(t, http.MethodDelete, "/api/v1/namespaces/"+r.Name+"/serviceaccounts/agent", nil)
	testcluster.Eventually(t, "the old token is refused", func() error {
		if _, err := n.Read(n.ctx()); err == nil || !strings.Contains(err.Error(), "does not accept the credentials") {
			return fmt.Errorf("reading: %w", err)
		}
		return nil
	})
	r.Server.Admin(t, http.MethodPost, "/api/v1/namespaces/"+r.Name+"/serviceaccounts", map[string]any{
		"apiVersion": "v1", "kind": "ServiceAccount", "metadata": map[string]any{"name": "agent"}})
	r.token = r.Token(t, "agent")
	write(t, filepath.Join(dir, "token"), r.token, 0o600)
	n.awaitAccess()
	n.works("a token that was rotated")

	// Another authority than the server's.
	other := write(t, filepath.Join(dir, "ca.crt"), string(testcluster.NewCA(t).CertPEM()), 0o600)
	testutil.Must(t, n.Reload())
	if _, err := n.Read(n.ctx()); err == nil || !strings.Contains(err.Error(), "certificate signed by unknown authority") {
		t.Errorf("a server that is not trusted: %v", err)
	}
	ca, err := os.ReadFile(r.Server.CAFile)
	testutil.Must(t, err)
	write(t, other, string(ca), 0o600)
	n.works("an authority that was exchanged without a reload")

	// The address may be another one.
	port := r.pod(t, dir)
	elsewhere := r.start(t, func(c *Config) {
		port(c)
		c.environ = func(string) string { return "" }
		c.APIServer = r.Server.URL
	})
	elsewhere.works("a pod that is told the address")
}

// Errors name the rule that the Role lacks.
func TestMissingRights(t *testing.T) {
	r := newRecord(t, kube.Get(t))
	n := r.connect(t, "node-a", nil)
	rule := func(v string) string {
		return "does not allow this node to " + v + " the Lease " + r.Name + "/" + leaseName +
			": its account needs a Role in the namespace " + r.Name + " with a rule for apiGroups [coordination.k8s.io], resources [leases], "
	}
	byName := "verbs [get, update], resourceNames [" + leaseName + "]"
	seen, err := n.Read(n.ctx())
	testutil.Must(t, err)

	r.SetRules(t, "agent", r.token, realstore.Rule{Verbs: []string{"get"}, Names: []string{leaseName}})
	if _, err := n.Acquire(n.ctx(), seen.Record); err == nil || !strings.Contains(err.Error(), rule("update")+byName) {
		t.Errorf("without the right to update: %v", err)
	}
	r.remove(t)
	seen, err = n.Read(n.ctx())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := n.Acquire(n.ctx(), seen.Record); err == nil || !strings.Contains(err.Error(), rule("create")+"verbs [create] and no resourceNames") {
		t.Errorf("without the right to create: %v", err)
	}
	r.SetRules(t, "agent", r.token, realstore.Rule{Verbs: []string{"create"}})
	if _, err := n.Read(n.ctx()); err == nil || !strings.Contains(err.Error(), rule("get")+byName) {
		t.Errorf("without the right to get: %v", err)
	}
}

func TestStartErrors(t *testing.T) {
	dir := t.TempDir()
	path := func(name string) string { return filepath.Join(dir, name) }
	config := func(name, cluster, user string) string {
		return write(t, path(name), fmt.Sprintf(`apiVersion: v1
kind: Config
current-context: c
clusters: [{name: c, cluster: {%s}}]
users: [{name: u, user: {%s}}]
contexts: [{name: c, context: {cluster: c, user: u}}]
`, cluster, user), 0o600)
	}
	const https = "server: 'https://127.0.0.1:1'"
	const execs = "exec: {apiVersion: client.authentication.k8s.io/v1, command: /none, interactiveMode: "
	valid := config("valid", https, "token: S3CRET")
	empty := filepath.Join(dir, "empty")
	pod := filepath.Join(dir, "pod")
	for _, d := range []string{empty, pod} {
		testutil.Must(t, os.Mkdir(d, 0o700))
	}
	write(t, filepath.Join(pod, "token"), "S3CRET", 0o600)
	write(t, filepath.Join(pod, "ca.crt"), string(testcluster.NewCA(t).CertPEM()), 0o600)
	inPod := func(string) string { return "1" }

	for name, row := range map[string]struct {
		adapt func(*Config)
		want  string
	}{
		"no pod":              {func(c *Config) { c.Kubeconfig, c.environ = "", func(string) string { return "" } }, "not running in a Kubernetes pod"},
		"no token":            {func(c *Config) { c.Kubeconfig, c.podFiles, c.environ = "", empty, inPod }, "the pod has no service account token"},
		"no namespace":        {func(c *Config) { c.Kubeconfig, c.podFiles, c.environ = "", pod, inPod }, "set cluster.kubernetes.leaseNamespace"},
		"no kubeconfig":       {func(c *Config) { c.Kubeconfig = path("none") }, "no such file"},
		"no YAML":             {func(c *Config) { c.Kubeconfig = write(t, path("a"), "a: [", 0o600) }, "kubeconfig"},
		"a number as a token": {func(c *Config) { c.Kubeconfig = config("b", https, "token: 31337000") }, "kubeconfig"},
		"empty":               {func(c *Config) { c.Kubeconfig = write(t, path("c"), "", 0o600) }, "kubeconfig"},
		"no such context":     {func(c *Config) { c.Kubeconfig = write(t, path("d"), "current-context: x", 0o600) }, "kubeconfig"},
		"no authority":        {func(c *Config) { c.Kubeconfig = config("e", https+", certificate-authority: missing", "token: S3CRET") }, "missing"},
		"broken authority":    {func(c *Config) { c.Kubeconfig = config("f", https+", certificate-authority: valid", "token: S3CRET") }, "unable to parse bytes as PEM block"},
		"no key": {func(c *Config) {
			c.Kubeconfig = config("g", https, "client-certificate: pod/ca.crt, client-key: missing")
		}, "missing"},
		"token in the clear": {func(c *Config) { c.Kubeconfig = config("h", "server: 'http://127.0.0.1:1'", "token: S3CRET") }, "is not https"},
		"password in the clear": {func(c *Config) {
			c.Kubeconfig = config("i", "server: 'http://127.0.0.1:1'", "username: u, password: S3CRET")
		}, "is not https"},
		"plugin with http": {func(c *Config) {
			c.Kubeconfig, c.ClientLibrary = config("j", https, execs+"Never}"), "http"
		}, "which clientLibrary: http does not allow"},
		"plugin that asks":    {func(c *Config) { c.Kubeconfig = config("k", https, execs+"Always}") }, "requires interactive input"},
		"plugin of old":       {func(c *Config) { c.Kubeconfig = config("l", https, "auth-provider: {name: gcp}") }, "gcp"},
		"address of a proxy":  {func(c *Config) { c.Kubeconfig = config("m", "server: 'ftp://u:S3CRET@h'", "token: t") }, "must begin with https://"},
		"no address":          {func(c *Config) { c.Kubeconfig = config("n", "server: 'https://u:S3CRET@h:bad'", "token: t") }, "the address of the API server"},
		"library":             {func(c *Config) { c.ClientLibrary = "python" }, "auto, http or library"},
		"name":                {func(c *Config) { c.LeaseName = "Leader" }, "invalid Lease name"},
		"namespace":           {func(c *Config) { c.LeaseNamespace = "a.b" }, "invalid namespace"},
		"times":               {func(c *Config) { c.Duration = 3 * time.Second }, "must be above"},
		"clear address":       {func(c *Config) { c.APIServer = "http://h" }, "must begin with https://"},
		"no identity":         {func(c *Config) { c.Identity = lease.Identity{} }, "a node name and an instance ID are required"},
		"connect timeout":     {func(c *Config) { c.ConnectTimeout = -1 }, "connect timeout"},
		"no authority in pod": {func(c *Config) { c.Kubeconfig, c.podFiles, c.environ = "", removed(t, pod, "ca.crt"), inPod }, "CA certificate"},
	} {
		t.Run(name, func(t *testing.T) {
			c := Config{Identity: lease.Identity{NodeName: "n", InstanceID: "i"}, LeaseName: leaseName, Kubeconfig: valid,
				Duration: shortDuration, RenewDeadline: shortDeadline, RetryPeriod: shortRetry}
			row.adapt(&c)
			s, err := New(c)
			if err == nil {
				_ = s.Close()
				t.Fatal("it starts")
			}
			if !strings.Contains(err.Error(), row.want) {
				t.Errorf("%v; want it to say %q", err, row.want)
			}
			for _, secret := range []string{"S3CRET", "31337000"} {
				if strings.Contains(err.Error(), secret) {
					t.Errorf("the error shows a secret: %v", err)
				}
			}
		})
	}
}

// removed returns a copy of a folder without one of its files.
func removed(t *testing.T, dir, name string) string {
	t.Helper()
	to := filepath.Join(t.TempDir(), "copy")
	testutil.Must(t, errors.Join(os.CopyFS(to, os.DirFS(dir)), os.Remove(filepath.Join(to, name))))
	return to
}
