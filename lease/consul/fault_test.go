package consul

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/consul/api"
	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/lease"
	"github.com/yacron2/yacron2/lease/leasetest"
	"github.com/yacron2/yacron2/store"
	"github.com/yacron2/yacron2/test/lib/realstore"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// After a session is invalidated, no node gets the key during the lock delay, and retries are rate
// limited.
func TestLockDelay(t *testing.T) {
	t.Parallel()
	d := newServer(t)
	const delay = 6 * time.Second
	c := leasetest.Start(t, d.record(t, testKey, delay), 3, nil)
	for range 2 {
		c.AwaitLeader()
		c.AwaitFirings()
		held := d.Holder(testKey)
		if asked := d.Session(held).LockDelay; asked != delay {
			t.Errorf("the session has a lock delay of %v, want %v", asked, delay)
		}
		writes, start := d.count(writesKey), time.Now()
		d.Destroy(held)
		testcluster.Eventually(t, "somebody has the key", func() error { return testcluster.Expect("held", d.Holder(testKey) != "", true) })
		took := time.Since(start)
		if took < delay {
			t.Errorf("it was locked again after %v, want %v at least", took, delay)
		}
		// Each node tries once per pause, and again after a watch event.
		tried := int(writes.Load())
		if most := 3 * (3 + int(took/Timing(MinTTL).Retry)); tried > most {
			t.Errorf("%d attempts to lock it in %v, want at most %d", tried, took, most)
		}
		_, all := c.AwaitLeader()
		t.Logf("locked after %v, known to all %v later", took, all)
	}
}

// A lock delay of 0 does not select Consul's default of 15 s.
func TestNoLockDelay(t *testing.T) {
	t.Parallel()
	d := newServer(t)
	leasetest.Acquire(t, d.open(t, nil))
	if asked := d.Session(d.Holder(testKey)).LockDelay; asked > 10*time.Millisecond {
		t.Errorf("the session has a lock delay of %v, want none", asked)
	}
}

// A session has no health checks: the check of its node may fail. It ends when the node is
// not registered any more, and with it the hold.
func TestNodeOfTheSession(t *testing.T) {
	t.Parallel()
	d := newServer(t)
	s := d.open(t, nil)
	hold := leasetest.Acquire(t, s)
	// The types of the client library have fields that Consul 1.7 rejects.
	register := func(check any) {
		_, err := d.Admin.Raw().Write("/v1/catalog/register", map[string]any{"Node": realstore.ConsulNode, "Address": "127.0.0.1", "Check": check}, nil, nil)
		testutil.Must(t, err)
	}
	checked, _, err := d.Admin.Session().Create(nil, nil)
	testutil.Must(t, err)
	register(map[string]string{"CheckID": "serfHealth", "Name": "Serf Health Status", "Status": api.HealthCritical})
	if d.Session(checked) != nil {
		t.Fatal("a session with the node's check has outlived its failure")
	}
	if _, err := s.Renew(leasetest.Context(t), hold); err != nil {
		t.Errorf("renewing while the check of the node fails: %v", err)
	}
	_, err = d.Admin.Catalog().Deregister(&api.CatalogDeregistration{Node: realstore.ConsulNode}, nil)
	testutil.Must(t, err)
	if _, err := s.Renew(leasetest.Context(t), hold); !errors.Is(err, lease.ErrLost) {
		t.Errorf("renewing after the node is gone: %v, want ErrLost", err)
	}
	register(nil)
	testcluster.Eventually(t, "the next hold", func() error {
		seen, err := s.Read(leasetest.Context(t))
		if err != nil {
			return err
		}
		next, err := s.Acquire(leasetest.Context(t), seen.Record)
		if err == nil && next.Token <= hold.Token {
			t.Errorf("the token went from %d to %d", hold.Token, next.Token)
		}
		return err
	})
}

// Rejections have clear messages and are not treated as a lost hold.
func TestErrorMessages(t *testing.T) {
	t.Parallel()
	// Consul 1.7 has no rate limits, and the other answers come from proxies.
	answer := func(status int, kind, text string) func(*testing.T, *server) {
		return func(_ *testing.T, d *server) { d.refusal(status, kind, text).Begin() }
	}
	for _, test := range []struct {
		name, want string
		begin      func(*testing.T, *server)
	}{
		{"no rights", `its policy needs key_prefix "yacron2/leader" and session_prefix "" with write: `, func(_ *testing.T, d *server) { d.SetPolicy("") }},
		{"no token any more", "rejected this node's token", func(t *testing.T, d *server) {
			token, _, err := d.Admin.ACL().TokenReadSelf(&api.QueryOptions{Token: d.token})
			testutil.Must(t, err)
			_, err = d.Admin.ACL().TokenDelete(token.AccessorID, nil)
			testutil.Must(t, err)
		}},
		{"no leader", "has no cluster leader", func(_ *testing.T, d *server) { d.LoseLeader() }},
		{"rate limit", "is rate limiting requests", answer(http.StatusTooManyRequests, "text/plain", "rate limit exceeded, try again later")},
		{"rate limit of a leader", "is rate limiting requests",
			answer(http.StatusServiceUnavailable, "text/plain", "rate limit exceeded for operation that can only be performed by the leader")},
		{"gateway", "502", answer(http.StatusBadGateway, "text/html", "<html>\n<h1>502 Bad Gateway</h1>\n"+strings.Repeat("<br>", 5000))},
		{"elsewhere", "302", answer(http.StatusFound, "text/html", "")},
		{"a page", "the address is not a Consul agent", answer(http.StatusOK, "text/html", "<html>Sign in, won't you? true</html>")},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			d := newServer(t)
			s := d.open(t, nil)
			hold := leasetest.Acquire(t, s)
			test.begin(t, d)
			for name, do := range map[string]func() error{
				"read":   func() error { _, err := s.Read(leasetest.Context(t)); return err },
				"renew":  func() error { _, err := s.Renew(leasetest.Context(t), hold); return err },
				"update": func() error { return write(t, s, hold) },
				"reboot": func() error { _, err := s.ClaimReboot(leasetest.Context(t), hold, "v1:x", []string{"job"}); return err },
				"watch":  func() error { return s.Watch(leasetest.Context(t), func() {}) },
				"free":   func() error { return s.Release(leasetest.Context(t), hold) },
			} {
				err := do()
				if !assert.Error(t, err, "call %q", name) {
					continue
				}
				assert.NotErrorIs(t, err, lease.ErrLost, "call %q", name)
				assert.NotErrorIs(t, err, lease.ErrHeld, "call %q", name)
				text := err.Error()
				assert.LessOrEqual(t, len(text), 600, "length of the error of %q: %s", name, text)
				assert.NotRegexp(t, `[\r\n]`, text, "the error of %q should be one line", name)
				assert.NotContains(t, text, "cannot be reached", "error of %q", name)
				// The library omits the status of transactions, and the body of renewals.
				if !strings.Contains(text, "refused a request") {
					assert.Contains(t, text, test.want, "error of %q", name)
				}
			}
		})
	}
}

// A missing permission on any key is not treated as a lost hold.
func TestPolicyThatIsTooNarrow(t *testing.T) {
	t.Parallel()
	d := newServer(t)
	s := d.open(t, nil)
	hold := leasetest.Acquire(t, s)
	for _, key := range []string{testKey, testKey + "-state/head", testKey + "/floor"} {
		d.SetPolicy(policy + ` key "` + key + `" { policy = "deny" }`)
		err := write(t, s, hold)
		assert.ErrorContains(t, err, "its policy needs key_prefix", "writing without a right on %s", key)
		assert.NotErrorIs(t, err, lease.ErrLost, "writing without a right on %s", key)
	}
	d.SetPolicy(policy)
	if err := write(t, s, hold); err != nil {
		t.Errorf("with all rights: %v", err)
	}
}

// write updates a state under the hold.
func write(t *testing.T, s *Store, hold lease.Hold) error {
	t.Helper()
	return s.Update(leasetest.Context(t), &hold, []string{"job"}, func(string, store.Read) ([]byte, error) { return []byte("state"), nil })[0]
}

// An expired session does not prevent a new one, even if destroying it fails.
func TestSessionIsGone(t *testing.T) {
	t.Parallel()
	d := newServer(t)
	// Older servers with ACLs answer like this.
	d.proxy.SetFault(realstore.Answer(-1, func(r *http.Request) bool { return strings.HasPrefix(r.URL.Path, "/v1/session/destroy/") },
		http.StatusInternalServerError, "rpc error making call: Unknown session"))
	s := d.open(t, nil)
	hold := leasetest.Acquire(t, s)
	d.Destroy(d.Holder(testKey))
	if _, err := s.Renew(leasetest.Context(t), hold); !errors.Is(err, lease.ErrLost) {
		t.Errorf("renewing a session that is gone: %v, want ErrLost", err)
	}
	testcluster.Eventually(t, "the key is locked again", func() error {
		seen, err := s.Read(leasetest.Context(t))
		if err == nil {
			_, err = s.Acquire(leasetest.Context(t), seen.Record)
		}
		return err
	})
	if all, _, err := d.Admin.Session().List(nil); len(all) != 1 {
		t.Errorf("there are %d sessions: %v", len(all), err)
	}
}

// The response to the lock request is lost, and half of the TTL passes. The recovered hold must last
// for its full duration.
func TestAnswerToTheLockIsLost(t *testing.T) {
	t.Parallel()
	d := newServer(t)
	lose := d.proxy.LoseAnswers(1, writesKey)
	d.proxy.SetFault(func(w http.ResponseWriter, r *http.Request) bool { return halveTTL(w, r) || lose(w, r) })
	s := d.open(t, nil)
	seen, err := s.Read(leasetest.Context(t))
	testutil.Must(t, err)
	half := time.After(MinTTL / 2)
	if hold, err := s.Acquire(leasetest.Context(t), seen.Record); err == nil {
		t.Fatalf("acquired without an answer: %+v", hold)
	}
	session := d.Holder(testKey)
	if session == "" {
		t.Fatal("nobody has locked the key")
	}
	<-half
	seen, err = s.Read(leasetest.Context(t))
	if err != nil || !seen.Record.Own {
		t.Fatalf("the record reads %+v, %v", seen.Record, err)
	}
	sent := time.Now()
	hold, err := s.Acquire(leasetest.Context(t), seen.Record)
	if err != nil || d.Holder(testKey) != session {
		t.Fatalf("acquiring what it has: %+v, %v", hold, err)
	}
	<-time.After(time.Until(sent.Add(hold.Duration - 200*time.Millisecond)))
	// Unless the machine was too slow to look in time.
	if held := d.Holder(testKey); held != session && time.Since(sent) < hold.Duration {
		t.Errorf("%v after it was granted for %v, %q holds it", time.Since(sent), hold.Duration, held)
	}
	// An expired session cannot be recovered.
	s.sessionUsed = false
	d.Destroy(session)
	if hold, err := s.Acquire(leasetest.Context(t), seen.Record); !errors.Is(err, lease.ErrHeld) {
		t.Errorf("acquiring with a session that is gone: %+v, %v", hold, err)
	}
}

// The CONSUL_ environment variables have no effect.
func TestEnvironmentIsIgnored(t *testing.T) {
	d := newServer(t)
	other := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(other.Close)
	for name, value := range map[string]string{
		"CONSUL_HTTP_TOKEN": d.token, "CONSUL_HTTP_TOKEN_FILE": "/nowhere/token", "CONSUL_HTTP_ADDR": other.URL,
		"CONSUL_HTTP_SSL": "true", "CONSUL_HTTP_AUTH": "user:password", "CONSUL_NAMESPACE": "theirs", "CONSUL_PARTITION": "theirs",
	} {
		t.Setenv(name, value)
	}
	leasetest.Acquire(t, d.open(t, nil))
	s := d.open(t, func(c *Config) { c.Token = nil })
	if _, err := s.Read(leasetest.Context(t)); err == nil || !strings.Contains(err.Error(), "Permission denied") {
		t.Errorf("without a token: %v", err)
	}
	s = d.open(t, func(c *Config) { c.Namespace = "ours" })
	if _, err := s.Read(leasetest.Context(t)); err == nil || !strings.Contains(err.Error(), "Enterprise") {
		t.Errorf("with a namespace on a server that has none: %v", err)
	}
}

// The address may be that of a proxy that serves Consul below a path.
func TestAddressWithAPath(t *testing.T) {
	t.Parallel()
	d := newServer(t)
	proxy := httptest.NewServer(http.StripPrefix("/consul", d.proxy))
	t.Cleanup(proxy.Close)
	for _, address := range []string{proxy.URL + "/consul", proxy.URL + "/consul/"} {
		s := d.open(t, func(c *Config) { c.Address = address })
		hold := leasetest.Acquire(t, s)
		assert.NoError(t, s.Release(leasetest.Context(t), hold), "releasing through %s", address)
	}
}
