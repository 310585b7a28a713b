package realstore

import (
	"fmt"
	"os/exec"
	"testing"

	"github.com/hashicorp/consul/api"

	"github.com/yacron2/yacron2/test/testcluster"
)

// Consul is a single Consul server on loopback. It keeps its data when it is killed.
type Consul struct {
	// URL is the address of its HTTP API.
	URL string

	tb     testing.TB
	server *process
}

// StartConsul runs the program consul from the PATH until the test ends, and waits until it accepts
// sessions. Without that program the test is skipped.
func StartConsul(tb testing.TB) *Consul {
	tb.Helper()
	program, err := exec.LookPath("consul")
	if err != nil {
		tb.Skip("no consul in the PATH")
	}
	dir, ports := tb.TempDir(), testcluster.FreePorts(tb, 3)
	c := &Consul{URL: fmt.Sprintf("http://127.0.0.1:%d", ports[0]), tb: tb}
	c.server = newProcess("consul", dir, program, "agent", "-server", "-bootstrap", "-node=test", "-bind=127.0.0.1", "-data-dir="+dir,
		"-hcl", fmt.Sprintf("ports { http = %d, server = %d, serf_lan = %d, serf_wan = -1, dns = -1 }", ports[0], ports[1], ports[2]),
		"-hcl", "performance { raft_multiplier = 1 }", "-hcl", "disable_update_check = true")
	tb.Cleanup(c.Kill)
	c.Start()
	return c
}

// Start starts the server again after Kill, and waits until it accepts sessions.
func (c *Consul) Start() {
	c.tb.Helper()
	c.must(c.server.start())
	testcluster.EventuallyWithin(c.tb, startLimit, "consul", func() error {
		_, err := c.server.current()
		c.must(err)
		_, _, err = c.sessions().CreateNoChecks(nil, nil)
		return err
	})
	c.server.raisePriority()
}

func (c *Consul) sessions() *api.Session {
	c.tb.Helper()
	config := api.DefaultNonPooledConfig()
	config.Address = c.URL
	client, err := api.NewClient(config)
	c.must(err)
	return client.Session()
}

// Destroy ends a session.
func (c *Consul) Destroy(session string) {
	c.tb.Helper()
	_, err := c.sessions().Destroy(session, nil)
	c.must(err)
}

// Kill ends the server by SIGKILL.
func (c *Consul) Kill() { c.server.kill() }

// Pause freezes the server.
func (c *Consul) Pause() { c.must(c.server.pause()) }

// Resume continues the server after Pause.
func (c *Consul) Resume() { c.must(c.server.resume()) }

func (c *Consul) must(err error) {
	c.tb.Helper()
	if err != nil {
		c.tb.Fatal(err)
	}
}
