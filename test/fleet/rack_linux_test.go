package fleet

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/agent"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/command"
	"github.com/yacron2/yacron2/gossip/states"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/lease"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/run"
)

// rackTasks are the things that a rack does. Their argument has one directory for each host, named like the host.
var rackTasks = map[string]func(hosts []string) error{"join": joinAll, "run": runAll}

func configDir(host string) string { return filepath.Join(host, "config") }
func tokenFile(host string) string { return filepath.Join(host, "token") }

// bootGap is the time from one host of a rack to the next. Real hosts read their configuration with their own processors.
const bootGap = 100 * time.Millisecond

// boot calls do for each host in its own goroutine, and waits for all of them.
func boot(hosts []string, do func(host string) error) error {
	errs := make([]error, len(hosts))
	lists.Parallel(hosts, func(i int, host string) {
		<-time.After(time.Duration(i) * bootGap)
		if err := do(host); err != nil {
			errs[i] = fmt.Errorf("%s: %w", filepath.Base(host), err)
		}
	})
	return errors.Join(errs...)
}

// joinAll runs "cluster join" once for each host.
func joinAll(hosts []string) error {
	return boot(hosts, func(host string) error {
		token, err := os.ReadFile(tokenFile(host))
		if err != nil {
			return err
		}
		var output strings.Builder
		env := command.ProcessEnv()
		env.Stdout, env.Stderr = &output, &output
		args := []string{"cluster", "join", "-config-dir", configDir(host), "-name", filepath.Base(host), string(token)}
		if command.Run(args, env) != 0 {
			return errors.New(output.String())
		}
		return nil
	})
}

// runAll runs the agents of the hosts until the process is killed. All of them read their configuration before the first
// one starts, because an agent that lacks CPU time gives up reading.
func runAll(hosts []string) error {
	agents := make(map[string]*agent.Agent)
	for _, host := range hosts {
		a, err := newAgent(host)
		if err != nil {
			return fmt.Errorf("%s: %w", filepath.Base(host), err)
		}
		agents[host] = a
	}
	if err := boot(hosts, func(host string) error { return agents[host].Start(context.Background()) }); err != nil {
		return err
	}
	select {}
}

func newAgent(host string) (*agent.Agent, error) {
	log, err := os.OpenFile(filepath.Join(host, "log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, err
	}
	retrier := new(reloadRetrier)
	retrier.agent, err = agent.New(agent.Options{
		ConfigDirs: []string{configDir(host)}, LogLevel: "warn", Stdout: log, Stderr: io.MultiWriter(log, retrier),
		Machine: machine{host: filepath.Base(host)}, CopyDirs: []string{"/run"},
	})
	return retrier.agent, err
}

// reloadRetrier reads the log of an agent, and repeats each failed reload. A real agent does that at its next check of
// the files, which an agent with a Machine omits.
type reloadRetrier struct{ agent *agent.Agent }

// reloadAfter is the average time until that check.
const reloadAfter = 30 * time.Second

func (r *reloadRetrier) Write(log []byte) (int, error) {
	if bytes.Contains(log, []byte("reload failed")) {
		time.AfterFunc(reloadAfter, func() { _ = r.agent.Reload(context.Background()) }) // The agent logs the error.
	}
	return len(log), nil
}

// machine is an agent.Machine with the real clock, network and disk. Its jobs end after runTime, and only failingCommand fails.
type machine struct{ host string }

const failingCommand = "exit 1"

func (machine) Start(spec run.Spec) scheduler.Process {
	p := &process{result: run.Result{PID: 1, StartedAt: time.Now()}, done: make(chan struct{})}
	if slices.Contains(spec.Argv, failingCommand) {
		p.result.ExitCode = 1
	}
	time.AfterFunc(runTime, func() {
		p.result.FinishedAt = time.Now()
		close(p.done)
	})
	return p
}

func (m machine) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	var dialer net.Dialer
	if source := meteredHosts[m.host]; source != "" {
		dialer.LocalAddr = &net.TCPAddr{IP: net.ParseIP(source)}
	}
	return dialer.DialContext(ctx, network, address)
}

func (machine) Bind(string) (net.Listener, error)            { return nil, errors.ErrUnsupported }
func (machine) Now() time.Time                               { return time.Now() }
func (machine) BootID() string                               { return "rack" }
func (machine) Obstacle(run.Spec) string                     { return "" }
func (machine) Host() config.Host                            { return config.System{} }
func (machine) AwaitDisk()                                   {}
func (machine) WrapStates(log states.Log) states.Log         { return log }
func (machine) WrapWAL(file history.WALFile) history.WALFile { return file }
func (machine) Connect(*lease.Config)                        {}
func (machine) Serve(http.Handler)                           {}

// runTime is how long a job takes. The worker then sends the start and the end of a run in separate messages.
const runTime = 200 * time.Millisecond

type process struct {
	result run.Result
	done   chan struct{}
}

func (p *process) PID() int              { return 1 }
func (p *process) GivenPID() int         { return 1 }
func (p *process) Done() <-chan struct{} { return p.done }
func (p *process) Result() run.Result    { return p.result }
func (p *process) Cancel()               {}
func (p *process) Kill()                 {}
func (p *process) Log() *run.Log         { return nil }
