package realstore

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/consul/api"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// ConsulOptions describe a Consul server. The zero value allows every request.
type ConsulOptions struct {
	// Policy turns ACLs on, and holds the rules of ConsulToken. Everything else is denied.
	Policy string
}

// ConsulToken is the token that has the rights of ConsulOptions.Policy.
const ConsulToken = "00000000-0000-4000-8000-00000000000a"

// ConsulNode is the server's name in the catalog.
const ConsulNode = "test"

const (
	consulAdmin = "00000000-0000-4000-8000-00000000000b" // a token
	consulID    = "00000000-0000-4000-8000-00000000000c" // in Raft
)

// Consul is a single Consul server on loopback. It keeps its data when it is killed. It accepts sessions with a
// TTL from 5 s, and ends them after twice their TTL.
type Consul struct {
	// URL is the address of its HTTP API.
	URL string
	// Admin is a client with all rights.
	Admin *api.Client

	tb     testing.TB
	server *process
	dir    string
	voters []string // Raft addresses: its own, and one at which nothing listens
	policy *api.ACLPolicy
}

// StartConsul runs the program consul from the PATH until the test ends, and waits until it accepts
// sessions. Without that program the test is skipped, or fails on a CI machine. It makes a test a long one.
func StartConsul(tb testing.TB, o ConsulOptions) *Consul {
	tb.Helper()
	testutil.Long(tb, "a session of Consul lasts ten seconds at least")
	program, err := exec.LookPath("consul")
	if err != nil {
		testutil.Missing(tb, "consul in the PATH")
	}
	dir, ports := memoryDir(tb), testutil.FreePorts(tb, 4)
	c := &Consul{URL: "http://" + loopback(ports[0]), tb: tb, dir: dir, voters: []string{loopback(ports[1]), loopback(ports[3])}}
	// With -dev it would start sooner, but take five times as much CPU time while idle.
	argv := []string{program, "agent", "-server", "-bootstrap", "-data-dir=" + dir, "-node=" + ConsulNode, "-node-id=" + consulID, "-bind=127.0.0.1",
		"-hcl", fmt.Sprintf("ports { http = %d, server = %d, serf_lan = %d, serf_wan = -1, dns = -1 }", ports[0], ports[1], ports[2]),
		"-hcl", `disable_update_check = true, session_ttl_min = "5s", performance { raft_multiplier = 1 }, limits { http_max_conns_per_client = 1000 }`}
	if o.Policy != "" {
		argv = append(argv, "-hcl", fmt.Sprintf(`acl { enabled = true, default_policy = "deny", tokens { master = %q, agent = %[1]q } }`, consulAdmin))
	}
	c.server = newProcess("consul", dir, argv...)
	config := api.DefaultNonPooledConfig()
	config.Address, config.Token = c.URL, consulAdmin
	c.Admin, err = api.NewClient(config)
	testutil.Must(tb, err)
	tb.Cleanup(func() {
		c.Kill()
		if tb.Failed() {
			tb.Logf("log of consul:\n%s", c.server.logTail(30))
		}
	})
	c.Start()
	if o.Policy != "" {
		c.await(func() (err error) { // ACLs start a moment after sessions
			c.policy, _, err = c.Admin.ACL().PolicyCreate(&api.ACLPolicy{Name: "yacron2", Rules: o.Policy}, nil)
			return err
		})
		_, _, err = c.Admin.ACL().TokenCreate(&api.ACLToken{SecretID: ConsulToken, Policies: []*api.ACLTokenPolicyLink{{ID: c.policy.ID}}}, nil)
		testutil.Must(c.tb, err)
	}
	return c
}

// Start starts the server again after Kill, and waits until it accepts sessions.
func (c *Consul) Start() {
	c.tb.Helper()
	testutil.Must(c.tb, c.server.start())
	c.await(func() error {
		id, _, err := c.Admin.Session().Create(nil, nil) // it needs the node and its check in the catalog
		if err == nil {
			_, err = c.Admin.Session().Destroy(id, nil)
		}
		return err
	})
}

func (c *Consul) await(ready func() error) {
	c.tb.Helper()
	testcluster.EventuallyWithin(c.tb, startLimit, "consul", func() error {
		_, err := c.server.current()
		testutil.Must(c.tb, err)
		return ready()
	})
	c.server.raisePriority()
}

// LoseLeader restarts the server as one of two voters, of which the other does not exist.
func (c *Consul) LoseLeader() {
	c.tb.Helper()
	c.stopWithVoters(fmt.Sprintf(`{"id": %q, "address": %q}, {"id": "absent", "address": %q}`, consulID, c.voters[0], c.voters[1]))
	// By default, the server holds each request for 7 s before it says that there is no leader.
	c.server.argv = append(c.server.argv, "-hcl", `performance { rpc_hold_timeout = "100ms" }`)
	testutil.Must(c.tb, c.server.start())
	c.await(func() error {
		_, _, err := c.Admin.KV().Get("any", nil)
		return testcluster.Expect(fmt.Sprintf("no leader (%v)", err), strings.Contains(fmt.Sprint(err), "No cluster leader"), true)
	})
}

// RegainLeader ends LoseLeader. The TTL of each session starts again.
func (c *Consul) RegainLeader() {
	c.tb.Helper()
	c.stopWithVoters(fmt.Sprintf(`{"id": %q, "address": %q}`, consulID, c.voters[0]))
	c.Start()
}

// memoryDir returns a temporary directory that is in memory if possible. Consul has no option to skip its syncs, and
// on a disk that compilers keep busy, one of them can outlast a session.
func memoryDir(tb testing.TB) string {
	dir, err := os.MkdirTemp("/dev/shm", "yacron2-")
	if err != nil {
		return tb.TempDir()
	}
	tb.Cleanup(func() { testutil.Must(tb, os.RemoveAll(dir)) })
	return dir
}

// stopWithVoters kills the server and replaces its Raft configuration, as in Consul's outage recovery.
func (c *Consul) stopWithVoters(voters string) {
	c.tb.Helper()
	c.Kill()
	testutil.Must(c.tb, os.WriteFile(filepath.Join(c.dir, "raft", "peers.json"), []byte("["+voters+"]"), 0o600))
}

// SetPolicy replaces the rules of ConsulToken.
func (c *Consul) SetPolicy(rules string) {
	c.tb.Helper()
	c.policy.Rules = rules
	_, _, err := c.Admin.ACL().PolicyUpdate(c.policy, nil)
	testutil.Must(c.tb, err)
}

// Holder returns the session that holds a key, "" if none does.
func (c *Consul) Holder(key string) string {
	c.tb.Helper()
	pair, _, err := c.Admin.KV().Get(key, nil)
	testutil.Must(c.tb, err)
	if pair == nil {
		return ""
	}
	return pair.Session
}

// Session returns a session, or nil if it has ended.
func (c *Consul) Session(id string) *api.SessionEntry {
	c.tb.Helper()
	entry, _, err := c.Admin.Session().Info(id, nil)
	testutil.Must(c.tb, err)
	return entry
}

// Destroy ends a session.
func (c *Consul) Destroy(session string) {
	c.tb.Helper()
	_, err := c.Admin.Session().Destroy(session, nil)
	testutil.Must(c.tb, err)
}

// Kill ends the server by SIGKILL.
func (c *Consul) Kill() { c.server.kill() }

// Pause freezes the server.
func (c *Consul) Pause() { testutil.Must(c.tb, c.server.pause()) }

// Resume continues the server after Pause.
func (c *Consul) Resume() { testutil.Must(c.tb, c.server.resume()) }
