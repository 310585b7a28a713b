//go:build unix

package command

import (
	"bytes"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/registry"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/status"
)

// machine has the places in which commands look for an agent.
type machine struct {
	base.Env
	t   *testing.T
	dir string
	env map[string]string
}

func newMachine(t *testing.T) *machine {
	m := &machine{t: t, dir: t.TempDir(), env: make(map[string]string)}
	m.Env = testEnv(m.env, nil, nil)
	m.Account.Socket, m.Account.Registry = m.path("account"), registry.Dir(m.path("registry"))
	m.Socket, m.TCPAddress = m.path("packaged"), nobody
	return m
}

func (m *machine) path(name string) string { return filepath.Join(m.dir, name) }

func (m *machine) run(args ...string) result {
	var out, err bytes.Buffer
	m.Stdout, m.Stderr = &out, &err
	return result{Run(args, m.Env), out.String(), err.String()}
}

// serveName starts an agent on a socket that refuses every request with the socket's name, and returns its address.
func (m *machine) serveName(name string) string {
	m.t.Helper()
	listener, err := net.Listen("unix", m.path(name))
	require.NoError(m.t, err)
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "reached "+name, http.StatusInternalServerError)
	})}
	go server.Serve(listener)
	m.t.Cleanup(func() { server.Close() })
	return "unix://" + m.path(name)
}

func (m *machine) register(agent registry.Agent) {
	m.t.Helper()
	entry := m.Account.Registry.NewEntry()
	agent.PID, agent.Config = 7, []string{"/jobs.yaml"}
	require.NoError(m.t, entry.Write(agent))
	m.t.Cleanup(entry.Remove)
}

// Agents of version 0.12 do not register.
func TestCommandsFindUnregisteredAgents(t *testing.T) {
	m := newMachine(t)
	m.run("reload").expect(t, base.ExitFailed, nil, []string{"cannot reach an agent at " + nobody, m.Account.Socket})
	assert.NotContains(t, m.run("reload", "-address", nobody).err, m.Account.Socket, "hints with -address")

	own := m.serveName("account")
	m.run("reload").expect(t, base.ExitFailed, nil, []string{"reached account"})

	packaged := m.serveName("packaged")
	m.run("job", "list").expect(t, base.ExitFailed, nil, []string{"warning: 2 agents are running", "-address " + packaged, "reached account"})
	m.run("reload").expect(t, base.ExitMisuse, nil, []string{"choose one with -address", "-address " + own, "-address " + packaged})
	m.run("reload", "-address", own).expect(t, base.ExitFailed, nil, []string{"reached account"})

	if os.Geteuid() == 0 {
		require.NoError(t, os.Chown(m.Account.Socket, 1, 1))
		m.run("reload").expect(t, base.ExitFailed, nil, []string{"reached packaged"})
	}
	require.NoError(t, os.Remove(m.Account.Socket))
	m.run("reload").expect(t, base.ExitFailed, nil, []string{"reached packaged"})
}

func TestCommandsFindRegisteredAgents(t *testing.T) {
	m := newMachine(t)
	first := m.serveName("first")
	m.register(registry.Agent{IsPrivate: true, Addresses: []string{first}})
	m.register(registry.Agent{IsStarting: true})
	m.run("reload").expect(t, base.ExitFailed, nil, []string{"reached first"})

	second := m.serveName("second")
	m.register(registry.Agent{IsPrivate: true, Addresses: []string{second}})
	m.run("reload").expect(t, base.ExitMisuse, nil, []string{"2 agents are running", "-address " + first + " (process 7 with /jobs.yaml)", second})
	m.env[base.EnvAddress] = second
	m.run("reload").expect(t, base.ExitFailed, nil, []string{"reached second"})
}

func TestAgentWithSeveralPathsCountsOnce(t *testing.T) {
	m := newMachine(t)
	m.serveName("packaged")
	require.NoError(t, os.Symlink(m.dir, m.path("link")))
	m.register(registry.Agent{Addresses: []string{nobody, "unix://" + m.path("link/packaged")}})
	m.run("reload").expect(t, base.ExitFailed, nil, []string{"reached packaged"})
}

func TestUnreachableAgentHintsAtRegisteredListeners(t *testing.T) {
	m := newMachine(t)
	elsewhere := m.serveName("elsewhere")
	m.register(registry.Agent{Addresses: []string{elsewhere}})
	m.run("reload").expect(t, base.ExitFailed, nil, []string{"cannot reach an agent", "this agent is running: -address " + elsewhere})
}

func TestStatusNamesTheOtherAgents(t *testing.T) {
	m := newMachine(t)
	m.TCPAddress = serve(t, map[string]any{"/cluster": api.Cluster{}, "/ready": api.Health{OK: true}, "/config/status": api.ConfigStatus{}})
	m.register(registry.Agent{Addresses: []string{m.TCPAddress}})
	assert.NotContains(t, m.run("status").out, "another agent", "status of the only agent")

	m.register(registry.Agent{})
	const note = "another agent is running, which this status does not cover: process 7 with /jobs.yaml, which has no API"
	m.run("status").expect(t, base.ExitOK, []string{"All is well.", note}, nil)
	var status status.Overall
	m.run("status", "-format=json").decode(t, &status)
	assert.Equal(t, []string{note}, status.Notes, "notes")
}

func TestCommandsDoNotTrustAnOccupiedRegistry(t *testing.T) {
	m := newMachine(t)
	m.serveName("packaged")
	m.register(registry.Agent{IsPrivate: true, Addresses: []string{m.serveName("planted")}})
	require.NoError(t, os.Chmod(string(m.Account.Registry), 0o777))
	m.run("reload").expect(t, base.ExitFailed, nil, []string{"warning: cannot list the agents", string(m.Account.Registry), "reached packaged"})
}
