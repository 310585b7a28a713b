//go:build linux

package releases

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/netip"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/gossip/states"
	"github.com/yacron2/yacron2/lease"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/run"
	"github.com/yacron2/yacron2/scheduler/run/cgroup"
	"github.com/yacron2/yacron2/test/lib/simnet"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// machine implements agent.Machine. Its files are real, its network has no faults, and each run succeeds at once.
type machine struct {
	*world
	name    string
	handler http.Handler
}

func (*machine) Now() time.Time                            { return time.Now().Round(0) }
func (*machine) BootID() string                            { return "a later boot" }
func (*machine) Obstacle(spec run.Spec) string             { return run.Obstacle(spec) }
func (*machine) Host() config.Host                         { return host{} }
func (*machine) AwaitDisk()                                {}
func (*machine) WrapStates(log states.Log) states.Log      { return log }
func (*machine) WrapWAL(f history.WALFile) history.WALFile { return f }
func (*machine) Connect(*lease.Config)                     {}
func (m *machine) Serve(h http.Handler)                    { m.handler = h }

// Write receives the agent's log.
func (m *machine) Write(line []byte) (int, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	fmt.Fprintf(&m.log, "%s %s", m.name, line)
	if bytes.Contains(line, []byte("[ERROR]")) {
		m.t.Errorf("%s has logged %s", m.name, line)
	}
	return len(line), nil
}

func (m *machine) Bind(address string) (net.Listener, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.listeners[address] = simnet.Listen(m.t.Context(), netip.MustParseAddrPort(address))
	return m.listeners[address], nil
}

func (m *machine) Dial(_ context.Context, _, address string) (net.Conn, error) {
	if address == m.saved.Receiver {
		client, server := net.Pipe()
		go m.receive(server)
		return client, nil
	}
	m.mu.Lock()
	l := m.listeners[address]
	m.mu.Unlock()
	if l == nil || !l.IsOpen() {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: syscall.ECONNREFUSED}
	}
	end := simnet.End{Address: netip.MustParseAddrPort(address), Alive: m.t.Context(),
		Latency: func() time.Duration { return time.Millisecond }, Pass: func() bool { return true }}
	return l.Connect(end, end), nil
}

// receive is the webhook.
func (m *machine) receive(conn net.Conn) {
	defer conn.Close()
	request, err := http.ReadRequest(bufio.NewReader(conn))
	if err != nil {
		return
	}
	var r report
	assert.NoError(m.t, json.NewDecoder(request.Body).Decode(&r), "report")
	m.mu.Lock()
	m.reports = append(m.reports, r)
	m.mu.Unlock()
	_, _ = io.WriteString(conn, "HTTP/1.1 204 No Content\r\nConnection: close\r\n\r\n")
}

func (m *machine) Start(spec run.Spec) scheduler.Process {
	env := make(map[string]string)
	for _, pair := range spec.Env {
		key, value, _ := strings.Cut(pair, "=")
		env[key] = value
	}
	start := testcluster.Entry{Job: spec.JobName, Node: m.name, RunID: env["YACRON2_RUN_ID"]}
	start.Firing, _ = time.Parse(time.RFC3339, env["YACRON2_FIRING"]) // A manual start has none.
	start.Attempt, _ = strconv.Atoi(env["YACRON2_ATTEMPT"])
	m.mu.Lock()
	defer m.mu.Unlock()
	m.starts, m.environments[start.Job] = append(m.starts, start), env
	p := process{done: make(chan struct{}), at: time.Now()}
	close(p.done)
	return p
}

// process is a run that has succeeded.
type process struct {
	done chan struct{}
	at   time.Time
}

func (process) PID() int                { return 0 }
func (process) GivenPID() int           { return 1 }
func (p process) Done() <-chan struct{} { return p.done }
func (p process) Result() run.Result    { return run.Result{PID: 1, StartedAt: p.at, FinishedAt: p.at} }
func (process) Cancel()                 {}
func (process) Kill()                   {}
func (process) Log() *run.Log           { return nil }

// host accepts the saved configuration on any machine, and under any account.
type host struct{ config.System }

func (host) Root() bool                      { return true }
func (host) LocalZone() (string, error)      { return "UTC", nil }
func (host) CronRuns() bool                  { return false }
func (host) CheckLimits(cgroup.Limits) error { return nil }
func (host) ReadFile(string) ([]byte, error) { return nil, fs.ErrNotExist }

func (host) LookupUser(name string, _ config.LookupScope) (config.Account, error) {
	return config.Account{UID: new(uint32(os.Geteuid())), GID: new(uint32(os.Getegid())), Login: name, Home: "/"}, nil
}
