package agentsim

import (
	"errors"
	"io/fs"
	"os"
	"time"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/scheduler/run"
	"github.com/yacron2/yacron2/scheduler/run/cgroup"
)

// Obstacle implements agent.Machine. Working directories are below the directory of the node.
func (m *machine) Obstacle(spec run.Spec) string {
	if spec.Dir != "" {
		spec.Dir = m.file(spec.Dir)
	}
	return run.Obstacle(spec)
}

// awaitThaw returns when the machine is not frozen.
func (m *machine) awaitThaw() {
	for m.frozen.Load() && m.alive.Err() == nil {
		sleep(time.Second)
	}
}

// Host implements agent.Machine.
func (m *machine) Host() config.Host { return host{node: m.node} }

// outageFile makes all lookups of accounts time out while it exists in the directory of a node.
const outageFile = "etc/outage"

// host has an account for each file in the node's directory "accounts". They all have the IDs of the test.
type host struct {
	config.System
	node *node
}

func (host) Root() bool     { return true }
func (host) CronRuns() bool { return false }

func (host) CheckLimits(cgroup.Limits) error { return nil }

func (host) ReadFile(string) ([]byte, error) { return nil, fs.ErrNotExist }

func (h host) LookupUser(name string, _ config.LookupScope) (config.Account, error) {
	if _, err := os.Stat(h.node.file(outageFile)); err == nil {
		return config.Account{}, config.ErrNoAnswer
	}
	if _, err := os.Stat(h.node.file("accounts/" + name)); err != nil {
		return config.Account{}, errors.New("no such account")
	}
	return config.Account{UID: new(uint32(os.Geteuid())), GID: new(uint32(os.Getegid())), Login: name, Home: "/"}, nil
}
