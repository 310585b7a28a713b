package api

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"
	"sync"
	"time"
)

// DefaultAddress is where a client looks for an agent by default.
const DefaultAddress = "http://127.0.0.1:8080"

// CommandLine is the UserAgent prefix of the yacron2 CLI.
const CommandLine = "yacron2/"

const (
	dialTimeout     = 5 * time.Second
	responseTimeout = time.Minute      // for the response headers; an agent may be frozen
	applyTimeout    = 11 * time.Minute // a node on a slow link may download a version until its signature expires
	maxResponseSize = 256 << 20        // far more than ten thousand jobs need
	maxErrorSize    = 64 << 10
)

// ClientConfig holds an agent's address and the credentials for it.
type ClientConfig struct {
	// Address is http://HOST:PORT, https://HOST:PORT or unix:///PATH; HOST:PORT alone means http. HTTP(S)
	// addresses may include a reverse proxy's path prefix. "" means DefaultAddress.
	Address string
	// Token is sent as bearer token, unless it is empty.
	Token string
	// UserAgent names the calling program in the agent's log; "" for none.
	UserAgent string
	// CAFile is a PEM file of CAs that replace the system roots for https; "" uses the system roots.
	CAFile string
	// CAPEM is the text of such a file. If it is set, CAFile is not read.
	CAPEM string
}

// Client talks to one agent. It is safe for concurrent use.
type Client struct {
	address string // as configured, for messages
	base    string // URL without a final slash
	token   string
	program string // for the header User-Agent
	http    *http.Client
	version *versionCheck // see WithVersionCheck

	allNodes bool   // see AllNodes
	node     string // see OnNode
}

// NewClient returns a client for the agent of cfg, without contacting it.
func NewClient(cfg ClientConfig) (*Client, error) {
	address := cmp.Or(cfg.Address, DefaultAddress)
	full := address
	if !strings.Contains(full, "://") {
		full = "http://" + full
	}
	u, err := url.Parse(full)
	if err != nil {
		return nil, fmt.Errorf("address %q: %w", address, errors.Unwrap(err))
	}
	dialer := &net.Dialer{Timeout: dialTimeout}
	transport := &http.Transport{
		Proxy:                 http.ProxyFromEnvironment,
		DialContext:           dialer.DialContext,
		TLSHandshakeTimeout:   dialTimeout,
		ResponseHeaderTimeout: responseTimeout,
		ForceAttemptHTTP2:     true,
	}
	c := &Client{address: address, token: cfg.Token, program: cfg.UserAgent, http: &http.Client{Transport: transport}}
	switch u.Scheme {
	case "unix":
		if u.Host != "" || !strings.HasPrefix(u.Path, "/") {
			return nil, fmt.Errorf("address %q: a socket needs an absolute path, as in unix:///run/yacron2.sock", address)
		}
		transport.Proxy = nil
		transport.DisableCompression = true
		transport.DialContext = func(ctx context.Context, _, _ string) (net.Conn, error) {
			return dialer.DialContext(ctx, "unix", u.Path)
		}
		c.base = "http://localhost"
	case "http", "https":
		switch {
		case u.Hostname() == "":
			return nil, fmt.Errorf("address %q: the host is missing", address)
		case u.RawQuery != "" || u.Fragment != "" || u.User != nil:
			return nil, fmt.Errorf("address %q: only a scheme, a host, a port and a path may be given", address)
		}
		c.base = strings.TrimRight(u.String(), "/")
	default:
		return nil, fmt.Errorf("address %q: scheme %q is not supported: use http, https or unix", address, u.Scheme)
	}
	if cfg.CAFile != "" || cfg.CAPEM != "" {
		pool, err := loadPool(cfg)
		if err != nil {
			return nil, err
		}
		transport.TLSClientConfig = &tls.Config{RootCAs: pool, MinVersion: tls.VersionTLS12}
	}
	return c, nil
}

func loadPool(cfg ClientConfig) (*x509.CertPool, error) {
	data := []byte(cfg.CAPEM)
	if len(data) == 0 {
		var err error
		if data, err = os.ReadFile(cfg.CAFile); err != nil {
			return nil, fmt.Errorf("CA file: %w", err)
		}
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(data) {
		return nil, fmt.Errorf("CA file %s contains no PEM certificate", cfg.CAFile)
	}
	return pool, nil
}

// WithConnectionCheck returns a client that passes each new connection to check before it sends anything. If check
// returns an error, the request fails with an *UnreachableError that wraps it.
func (c *Client) WithConnectionCheck(check func(context.Context, net.Conn) error) *Client {
	return c.withTransport(func(transport *http.Transport) {
		dial := transport.DialContext
		transport.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := dial(ctx, network, address)
			if err != nil {
				return nil, err
			}
			if err := check(ctx, conn); err != nil {
				_ = conn.Close() // nothing was written
				return nil, err
			}
			return conn, nil
		}
	})
}

// WithDialer returns a client that gets all its connections from dial, for example through a tunnel. name replaces the
// address in errors and in the result of Address.
func (c *Client) WithDialer(name string, dial func(context.Context) (net.Conn, error)) *Client {
	changed := c.withTransport(func(transport *http.Transport) {
		transport.Proxy = nil
		transport.DialContext = func(ctx context.Context, _, _ string) (net.Conn, error) { return dial(ctx) }
	})
	changed.address = name
	return changed
}

// Address returns the address as it was configured.
func (c *Client) Address() string { return c.address }

// Close drops idle connections.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// RoundTrip sends a request to the agent, so that the client can be the transport of a reverse proxy. Only the path and
// the query of the request's URL are used. A request without the header Authorization gets the client's token.
func (c *Client) RoundTrip(r *http.Request) (*http.Response, error) {
	target, err := url.Parse(c.base + r.URL.RequestURI())
	if err != nil {
		return nil, err
	}
	r = r.Clone(r.Context())
	r.URL, r.Host = target, ""
	if c.token != "" && r.Header.Get("Authorization") == "" {
		r.Header.Set("Authorization", "Bearer "+c.token)
	}
	return c.http.Transport.RoundTrip(r)
}

// JobSetID returns the id of the agent's job set.
func (c *Client) JobSetID(ctx context.Context) (JobSetID, error) {
	return get[JobSetID](ctx, c, "/job-set-id")
}

// Status returns the state of each job in configuration order.
func (c *Client) Status(ctx context.Context) ([]JobStatus, error) {
	return get[[]JobStatus](ctx, c, "/status")
}

// Jobs returns all jobs in configuration order.
func (c *Client) Jobs(ctx context.Context) ([]Job, error) {
	return get[[]Job](ctx, c, c.scoped("/jobs"))
}

// JobQuery selects jobs. Fields with their zero value do not filter the result.
type JobQuery struct {
	Name  string // exactly this name
	Match string // a pattern, in which * matches any text
	Host  string // omits the Local jobs and crontab entries of all other hosts

	Labels Labels // only the jobs that have all these labels

	// Brief allows the agent to leave Job.History empty, which is most of the response.
	Brief bool
}

// QueryJobs returns some of the jobs in configuration order.
func (c *Client) QueryJobs(ctx context.Context, q JobQuery) ([]Job, error) {
	s := Selection{Labels: q.Labels}
	return get[[]Job](ctx, c, c.scoped(s.addTo(withQuery("/jobs", "name", q.Name, "match", q.Match, "host", q.Host, "brief", flagParam(q.Brief)))))
}

// Job returns one job.
func (c *Client) Job(ctx context.Context, job string) (Job, error) {
	return get[Job](ctx, c, c.scoped(jobPath(job, "")))
}

// Runs returns the retained runs of one job.
func (c *Client) Runs(ctx context.Context, job string) (Runs, error) {
	return get[Runs](ctx, c, c.scoped(jobPath(job, "runs")))
}

// Start runs one job now on the connected agent. There is no error if its concurrency policy prevents the run;
// see StartRun.
func (c *Client) Start(ctx context.Context, job string) error {
	return c.act(ctx, jobPath(job, "start"), nil)
}

// Cancel ends the running instances of one job on the connected agent, and returns when they have ended. After
// a minute it returns an error, and the cancellation goes on.
func (c *Client) Cancel(ctx context.Context, job string) error {
	return c.act(ctx, jobPath(job, "cancel"), nil)
}

// Cluster returns the cluster as the agent sees it.
func (c *Client) Cluster(ctx context.Context) (Cluster, error) {
	return get[Cluster](ctx, c, "/cluster")
}

// Fleet returns the jobs of all nodes as far as the agent has received them.
func (c *Client) Fleet(ctx context.Context) (Fleet, error) {
	return get[Fleet](ctx, c, "/fleet")
}

// ScopeCluster is the value of the scope parameter in requests that cover all nodes. The response
// repeats it in the header HeaderScope.
const (
	ScopeCluster = "cluster"
	HeaderScope  = "Yacron2-Scope"
)

// ErrNodeOnly meant that the agent does not support cluster scope.
//
// Deprecated: All supported agents have cluster scope, so no method returns this error.
var ErrNodeOnly = errors.New("the agent is too old to return data for all nodes of the cluster")

// AllNodes returns a client whose Jobs, QueryJobs, Job, Runs, Why, Logs and Events cover all nodes of the cluster instead
// of only the connected agent. Without a cluster there is no difference.
func (c *Client) AllNodes() *Client {
	all := *c
	all.allNodes = true
	return &all
}

// OnNode returns a client that directs requests about a single job to the given node, unless the request names
// a different node. If that node has a local job with the requested name, the local job is selected.
func (c *Client) OnNode(node string) *Client {
	on := *c
	on.node = node
	return &on
}

// addNode adds the node selected with OnNode to the URL of a request about a job.
func (c *Client) addNode(u *url.URL, path string) {
	query := u.Query()
	if c.node != "" && strings.HasPrefix(path, "/jobs/") && !query.Has("node") {
		query.Set("node", c.node)
		u.RawQuery = query.Encode()
	}
}

// scoped adds the parameter scope to a path if the client asks about all nodes.
func (c *Client) scoped(path string) string {
	switch {
	case !c.allNodes:
		return path
	case strings.Contains(path, "?"):
		return path + "&scope=" + ScopeCluster
	}
	return path + "?scope=" + ScopeCluster
}

// withoutTimeout returns a client that waits for a response as long as the context allows. The caller must close it.
func (c *Client) withoutTimeout() *Client {
	return c.withTransport(func(transport *http.Transport) { transport.ResponseHeaderTimeout = 0 })
}

// withTransport returns a client with a changed copy of the transport, which has its own connections.
func (c *Client) withTransport(change func(*http.Transport)) *Client {
	transport := c.http.Transport.(*http.Transport).Clone()
	change(transport)
	httpClient := *c.http
	httpClient.Transport = transport
	changed := *c
	changed.http = &httpClient
	return &changed
}

// whileResponsive returns a context for a request without a timeout. The context ends if the agent stops answering other
// requests.
func (c *Client) whileResponsive(ctx context.Context) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	var prober sync.WaitGroup
	prober.Go(func() {
		for {
			select {
			case <-ctx.Done():
				return
			case <-time.After(c.http.Transport.(*http.Transport).ResponseHeaderTimeout / 2):
			}
			_, err := c.Version(ctx)
			if _, gone := errors.AsType[*UnreachableError](err); gone {
				cancel(err)
			}
		}
	})
	return ctx, func() {
		cancel(nil)
		prober.Wait()
	}
}
