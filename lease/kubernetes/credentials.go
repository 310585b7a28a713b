package kubernetes

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/semaphore"
	utilnet "k8s.io/apimachinery/pkg/util/net"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
	"k8s.io/client-go/transport"

	"github.com/yacron2/yacron2/internal/readfile"
	"github.com/yacron2/yacron2/internal/version"
)

// podFiles is where a pod finds its credentials.
const podFiles = "/var/run/secrets/kubernetes.io/serviceaccount"

// credentials holds the address and credentials of an API server, as read at one time.
type credentials struct {
	config    *rest.Config
	base      *url.URL // the server's address, without an API path
	namespace string   // "" if the files do not name a namespace
	plugin    bool     // a program or a plugin gives the token or the certificate
	secret    bool     // there is a token, password or plugin, so TLS is required
	// digest detects changes of the files. It includes the token file, which the transport itself
	// reads only once a minute.
	digest string
}

func (c *Config) load() (*credentials, error) {
	read := files{}
	from := c.fromPod
	if c.Kubeconfig != "" {
		from = c.fromKubeconfig
	}
	loaded, err := from(&read)
	if err != nil {
		return nil, err
	}
	if err := loaded.inline(&read); err != nil {
		return nil, err
	}
	loaded.config.UserAgent = "yacron2/" + version.Version
	// With HTTP/1, a cancelled request closes its connection, so later requests do not reuse a dead
	// one.
	loaded.config.NextProtos = []string{"http/1.1"}
	loaded.config.Dial = (&net.Dialer{Timeout: c.ConnectTimeout, KeepAlive: 15 * time.Second}).DialContext
	loaded.base, err = baseURL(loaded.config.Host)
	if err != nil {
		return nil, err
	}
	if loaded.base.Scheme == "http" && loaded.secret {
		return nil, fmt.Errorf("the API server %s is not https: credentials would be sent unencrypted", loaded.base.Host)
	}
	loaded.digest = read.digest
	return loaded, nil
}

// files hashes everything that it reads, to detect changes.
type files struct{ digest string }

func (f *files) read(path string) ([]byte, error) {
	data, err := readfile.Credential(path)
	f.digest += fmt.Sprintf("%x", sha256.Sum256(data))
	return data, err
}

// fromPod reads the pod's service account.
func (c *Config) fromPod(read *files) (*credentials, error) {
	dir := cmp.Or(c.podFiles, podFiles)
	getenv := c.environ
	if getenv == nil {
		getenv = os.Getenv
	}
	host := c.APIServer
	if host == "" {
		name, port := getenv("KUBERNETES_SERVICE_HOST"), getenv("KUBERNETES_SERVICE_PORT")
		if name == "" || port == "" {
			return nil, errors.New("not running in a Kubernetes pod (KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT are not set): set cluster.kubernetes.kubeconfig")
		}
		host = "https://" + net.JoinHostPort(name, port)
	}
	token := filepath.Join(dir, "token")
	if data, err := readfile.Credential(token); err != nil {
		return nil, fmt.Errorf("the pod has no service account token (is automountServiceAccountToken off?): %w", err)
	} else if len(strings.TrimSpace(string(data))) == 0 {
		return nil, fmt.Errorf("the token of the pod's service account is empty: %s", token)
	}
	namespace, err := read.read(filepath.Join(dir, "namespace"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("the namespace of the pod: %w", err)
	}
	return &credentials{
		config:    &rest.Config{Host: host, BearerTokenFile: token, CAFile: filepath.Join(dir, "ca.crt")},
		namespace: strings.TrimSpace(string(namespace)),
		secret:    true,
	}, nil
}

func (c *Config) fromKubeconfig(read *files) (*credentials, error) {
	if _, err := read.read(c.Kubeconfig); err != nil {
		return nil, fmt.Errorf("kubeconfig: %w", err)
	}
	overrides := &clientcmd.ConfigOverrides{ClusterInfo: clientcmdapi.Cluster{Server: c.APIServer}}
	loader := clientcmd.NewNonInteractiveDeferredLoadingClientConfig(&clientcmd.ClientConfigLoadingRules{ExplicitPath: c.Kubeconfig}, overrides)
	config, configErr := loader.ClientConfig()
	namespace, _, namespaceErr := loader.Namespace()
	raw, rawErr := loader.RawConfig()
	if err := cmp.Or(configErr, namespaceErr, rawErr); err != nil {
		return nil, fmt.Errorf("kubeconfig %s: %w", c.Kubeconfig, err)
	}
	plugin := config.ExecProvider != nil || config.AuthProvider != nil
	if plugin && c.ClientLibrary == libraryHTTP {
		return nil, fmt.Errorf("kubeconfig %s uses a credential plugin, which clientLibrary: http does not allow; set clientLibrary to auto or library", c.Kubeconfig)
	}
	if p := config.ExecProvider; p != nil {
		if p.InteractiveMode == clientcmdapi.AlwaysExecInteractiveMode {
			return nil, fmt.Errorf("kubeconfig %s: the credential plugin %s requires interactive input", c.Kubeconfig, p.Command)
		}
		p.StdinUnavailable = true
	}
	return &credentials{config: config, namespace: namespace, plugin: plugin, secret: hasSecret(&raw)}, nil
}

// hasSecret reports whether the current user has a token, password or plugin. The client library
// silently ignores these if the server is not https.
func hasSecret(raw *clientcmdapi.Config) bool {
	at := raw.Contexts[raw.CurrentContext]
	if at == nil || raw.AuthInfos[at.AuthInfo] == nil {
		return false
	}
	u := raw.AuthInfos[at.AuthInfo]
	return u.Token != "" || u.TokenFile != "" || u.Password != "" || u.Exec != nil || u.AuthProvider != nil
}

// inline loads the certificate files into the configuration, so that changes are detected and
// applied together.
func (cr *credentials) inline(read *files) error {
	tls := &cr.config.TLSClientConfig
	for _, f := range []struct {
		what string
		path *string
		data *[]byte
	}{
		{"the API server's CA certificate", &tls.CAFile, &tls.CAData},
		{"the client certificate", &tls.CertFile, &tls.CertData},
		{"the key of the client certificate", &tls.KeyFile, &tls.KeyData},
	} {
		if *f.path == "" || len(*f.data) > 0 {
			continue
		}
		data, err := read.read(*f.path)
		if err != nil {
			return fmt.Errorf("%s: %w", f.what, err)
		}
		*f.data = data
		*f.path = ""
	}
	if path := cr.config.BearerTokenFile; path != "" {
		if _, err := read.read(path); err != nil {
			return fmt.Errorf("the token: %w", err)
		}
	}
	return nil
}

// baseURL reads an address as kubectl does.
func baseURL(host string) (*url.URL, error) {
	if !strings.Contains(host, "://") {
		host = "https://" + host
	}
	u, err := url.Parse(host)
	if err != nil {
		// The error text could contain a password.
		return nil, errors.New("the address of the API server is not a valid URL")
	}
	if u.Host == "" || !slices.Contains([]string{"http", "https"}, u.Scheme) {
		return nil, fmt.Errorf("the address of the API server, %s, must begin with https://", u.Redacted())
	}
	return u, nil
}

// dial returns a client for the credentials. It sends nothing.
func (c *Config) dial(cr *credentials) (*client, error) {
	config, err := cr.config.TransportConfig()
	if err != nil {
		return nil, fmt.Errorf("credentials: %w", err)
	}
	tlsConfig, err := transport.TLSConfigFor(config)
	if err != nil {
		return nil, fmt.Errorf("credentials: %w", err)
	}
	base := &http.Transport{
		Proxy:               config.Proxy,
		DialContext:         config.DialHolder.Dial, // with a plugin, closes connections when the certificate rotates
		TLSClientConfig:     tlsConfig,
		TLSHandshakeTimeout: c.ConnectTimeout,
		MaxIdleConnsPerHost: 2,
		IdleConnTimeout:     90 * time.Second,
		Protocols:           new(http.Protocols),
	}
	base.Protocols.SetHTTP1(true)
	if base.Proxy == nil {
		base.Proxy = utilnet.NewProxierWithNoProxyCIDR(http.ProxyFromEnvironment)
	}
	rt, err := transport.HTTPWrappersForConfig(config, base)
	if err != nil {
		return nil, fmt.Errorf("credentials: %w", err)
	}
	noRedirect := func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse } // an API server never sends one
	return &client{name: c.LeaseName, namespace: c.LeaseNamespace, credentials: cr, transport: base,
		http: &http.Client{Transport: rt, CheckRedirect: noRedirect}, slots: semaphore.NewWeighted(maxRequests)}, nil
}
