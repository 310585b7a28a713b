package consul

import (
	"crypto/rand"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/consul/api"

	"github.com/yacron2/yacron2/lease/leasetest"
	"github.com/yacron2/yacron2/test/lib/realstore"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

const (
	testKey = "yacron2/leader"
	// lasting is a TTL that outlasts a test on a busy machine.
	lasting = 50 * time.Second
	// policy is the one that the manual asks for.
	policy = `key_prefix "yacron2/leader" { policy = "write" } session_prefix "" { policy = "write" }`
)

// server is a real Consul with ACLs.
type server struct {
	*realstore.Consul
	proxy      *realstore.HTTPProxy
	url, token string        // of the stores
	ttl        time.Duration // of their sessions; 0: MinTTL
}

func newServer(t *testing.T) *server {
	t.Helper()
	c := realstore.StartConsul(t, realstore.ConsulOptions{Policy: policy})
	return (&server{Consul: c}).withProxy(t)
}

// withProxy returns the same Consul behind a new proxy.
func (c *server) withProxy(t *testing.T) *server {
	proxy := realstore.NewHTTPProxy(t, c.URL, nil)
	return &server{Consul: c.Consul, proxy: proxy, url: proxy.URL(), token: realstore.ConsulToken}
}

// earlyServer is a newServer whose sessions end after their TTL, which is as early as Consul's manual allows.
func earlyServer(t *testing.T) *server {
	t.Helper()
	c := newServer(t)
	c.proxy.SetFault(halveTTL)
	return c
}

// halveTTL changes the request for a session. The server ends sessions after twice their TTL.
func halveTTL(_ http.ResponseWriter, r *http.Request) bool {
	if r.URL.Path == "/v1/session/create" {
		body, _ := io.ReadAll(r.Body)
		half := strings.NewReplacer(`"10s"`, `"05s"`, `"20s"`, `"10s"`, `"50s"`, `"25s"`).Replace(string(body))
		if half == string(body) {
			panic("no known TTL in " + half)
		}
		r.Body = io.NopCloser(strings.NewReader(half))
	}
	return false
}

// refusal returns an outage in which the proxy answers every request.
func (c *server) refusal(status int, kind, text string) leasetest.Outage {
	return leasetest.Outage{End: func() { c.proxy.SetFault(nil) }, Begin: func() {
		c.proxy.SetFault(func(w http.ResponseWriter, _ *http.Request) bool {
			w.Header().Set("Content-Type", kind)
			w.WriteHeader(status)
			io.WriteString(w, text)
			return true
		})
	}}
}

// count counts the matching requests from now on.
func (c *server) count(match func(*http.Request) bool) *atomic.Int64 {
	var n atomic.Int64
	c.proxy.SetFault(func(_ http.ResponseWriter, r *http.Request) bool {
		if match(r) {
			n.Add(1)
		}
		return false
	})
	return &n
}

func writesKey(r *http.Request) bool {
	return r.Method == http.MethodPut && strings.HasPrefix(r.URL.Path, "/v1/kv/")
}

func (c *server) config(p leasetest.Process) Config {
	return Config{Identity: p.Identity, Address: c.url, Token: func() (string, error) { return c.token, nil },
		ElectionKey: testKey, TTL: max(c.ttl, MinTTL), ConnectTimeout: 10 * time.Second, Logger: p.Logger}
}

// open returns a store for testKey. adapt may be nil.
func (c *server) open(t *testing.T, adapt func(*Config)) *Store {
	t.Helper()
	cfg := c.config(leasetest.First(t))
	if adapt != nil {
		adapt(&cfg)
	}
	return leasetest.Open(t, New, cfg)
}

// setup creates a new record.
func (c *server) setup(t *testing.T) *leasetest.Setup {
	return c.record(t, testKey+"-test-"+rand.Text(), 0)
}

// withTTL returns the same server for stores with another TTL.
func (c *server) withTTL(ttl time.Duration) *server {
	other := *c
	other.ttl = ttl
	return &other
}

// record describes the record at a key, whose keys are removed when the test ends.
func (c *server) record(t *testing.T, key string, lockDelay time.Duration) *leasetest.Setup {
	kv := c.Admin.KV()
	t.Cleanup(func() {
		_, err := kv.DeleteTree(key, nil)
		testutil.Must(t, err)
	})
	return &leasetest.Setup{
		Backend: "consul",
		Timing:  Timing(max(c.ttl, MinTTL)),
		Open: func(tb testing.TB, p leasetest.Process) leasetest.Client {
			cfg, link := c.config(p), realstore.NewProxy(tb, c.url)
			cfg.Address, cfg.ElectionKey, cfg.LockDelay = link.URL(), key, lockDelay
			store, err := New(cfg)
			testutil.Must(tb, err)
			return leasetest.Client{Store: store, Links: []*realstore.Proxy{link}}
		},
		Delete: func(tb testing.TB) {
			_, err := kv.Delete(key, nil)
			testutil.Must(tb, err)
		},
		Revoke: func(tb testing.TB) {
			pair, _, err := kv.Get(key, nil)
			if pair != nil && pair.Session != "" { // else its holder gave it back at the same moment
				_, err = c.Admin.Session().Destroy(pair.Session, nil)
			}
			testutil.Must(tb, err)
		},
		Kill: c.Kill, Start: c.Start, Pause: c.Pause, Resume: c.Resume,
		Outages: []leasetest.Outage{
			{Begin: c.LoseLeader, End: c.RegainLeader},
			{Begin: func() { c.SetPolicy("") }, End: func() { c.SetPolicy(policy) }},
			c.refusal(http.StatusTooManyRequests, "text/plain", "rate limit exceeded, try again later or against a different server"),
			c.refusal(http.StatusOK, "text/html", "<html><body>Sign in to go on</body></html>"),
		},
	}
}

func (c *server) put(t *testing.T, key, value string) {
	t.Helper()
	_, err := c.Admin.KV().Put(&api.KVPair{Key: key, Value: []byte(value)}, nil)
	testutil.Must(t, err)
}
