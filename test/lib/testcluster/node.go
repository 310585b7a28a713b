package testcluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// requestTimeout bounds one request to an agent, which may be frozen by the test.
const requestTimeout = 5 * time.Second

// Node is the files of one agent, and its process if it was started.
type Node struct {
	Settings // as in its configuration; WriteConfig puts changes into effect
	Client   *api.Client
	// Prepare changes how the agent's process is started; nil changes nothing.
	Prepare func(*exec.Cmd)

	tb     testing.TB
	dir    string
	prefix []string // see Place.Prefix
	binary string   // see Options.Binary

	mu      sync.Mutex
	process *Run // the newest one, nil before the first Start

	paused, stopping atomic.Bool  // of the newest process
	loggedBefore     atomic.Int64 // the size of the log when it was started
}

// Start starts the node's agent and does not wait for it.
func (n *Node) Start() {
	n.tb.Helper()
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.process.Running() {
		n.tb.Fatalf("%s is already running", n.NodeName)
	}
	binary := n.binary
	if binary == "" {
		binary = Binary(n.tb)
	}
	words := append(slices.Clone(n.prefix), binary, "agent", "-config-dir", n.ConfigDir())
	cmd := exec.Command(words[0], words[1:]...)
	cmd.SysProcAttr = ProcessAttributes()
	n.loggedBefore.Store(n.logSize())
	p, err := Launch(cmd, n.logFile(), n.Prepare)
	testutil.Must(n.tb, err)
	n.process = p
	n.paused.Store(false)
	n.stopping.Store(false)
}

// UseBinary selects the program of the following starts; "" selects the function Binary.
func (n *Node) UseBinary(path string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.binary = path
}

// current returns the newest process, nil if there never was one.
func (n *Node) current() *Run {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.process
}

// Running reports whether the node's agent is running.
func (n *Node) Running() bool {
	return n.current().Running()
}

// PID returns the process id of the running agent.
func (n *Node) PID() int {
	n.tb.Helper()
	if !n.Running() {
		n.tb.Fatalf("%s is not running", n.NodeName)
	}
	return n.current().Cmd.Process.Pid
}

// Signal sends sig to the running agent. Except for SIGKILL, it waits for the agent's signal handlers: in the
// first milliseconds of a process, any signal kills it.
func (n *Node) Signal(sig os.Signal) {
	n.tb.Helper()
	if sig != syscall.SIGKILL {
		Eventually(n.tb, "the signal handlers of "+n.NodeName, n.handlesSignals)
	}
	n.do(func(r *Run) error { return r.Cmd.Process.Signal(sig) })
}

// handlesSignals returns nil once the agent has logged or answers, or has exited.
func (n *Node) handlesSignals() error {
	if n.logSize() > n.loggedBefore.Load() || !n.Running() {
		return nil
	}
	_, err := n.Cluster()
	return err
}

// do applies an operation to the running agent's process. An error fails the test.
func (n *Node) do(what func(*Run) error) {
	n.tb.Helper()
	if !n.Running() {
		n.tb.Fatalf("%s is not running", n.NodeName)
	}
	if err := what(n.current()); err != nil {
		n.tb.Fatalf("cannot control the process of %s: %v", n.NodeName, err)
	}
}

// Kill sends SIGKILL and waits until the agent has exited.
func (n *Node) Kill() {
	n.tb.Helper()
	n.Signal(syscall.SIGKILL)
	n.Await()
}

// Terminate sends SIGTERM and does not wait.
func (n *Node) Terminate() {
	n.tb.Helper()
	n.Signal(syscall.SIGTERM)
	n.stopping.Store(true)
}

// Stop sends SIGTERM and waits for a clean exit.
func (n *Node) Stop() {
	n.tb.Helper()
	n.Terminate()
	n.AwaitExit()
}

// Await waits until the agent has exited, with any exit code, and its ports are free: a forked child
// can hold them until it calls exec. Ports are not checked for a node with a Place.
func (n *Node) Await() {
	n.tb.Helper()
	testutil.Must(n.tb, n.await())
	if n.prefix != nil {
		return
	}
	for _, address := range []string{n.Listen, loopback(n.APIPort)} {
		Eventually(n.tb, "the release of the agent's ports", func() error {
			l, err := net.Listen("tcp", address)
			if err != nil {
				return err
			}
			return l.Close()
		})
	}
}

func (n *Node) await() error {
	p := n.current()
	select {
	case <-p.Exited:
		return nil
	case <-time.After(Patience):
	}
	// SIGQUIT makes the agent dump its goroutines to its log.
	_ = p.Cmd.Process.Signal(syscall.SIGQUIT)
	select {
	case <-p.Exited:
	case <-time.After(requestTimeout):
	}
	return fmt.Errorf("%s has not ended within %v; its log shows its goroutines", n.NodeName, Patience)
}

// ExitCode returns the exit code of an agent that has exited; -1 if a signal killed it.
func (n *Node) ExitCode() int {
	n.tb.Helper()
	if n.Running() {
		n.tb.Fatalf("%s is still running", n.NodeName)
	}
	return n.current().Cmd.ProcessState.ExitCode()
}

// AwaitExit waits for a stopping agent. It must exit with code 0.
func (n *Node) AwaitExit() {
	n.tb.Helper()
	testutil.Must(n.tb, n.awaitExit())
}

func (n *Node) awaitExit() error {
	if err := n.await(); err != nil {
		return err
	}
	if state := n.current().Cmd.ProcessState; !state.Success() {
		return fmt.Errorf("%s ended with %v, want exit code 0", n.NodeName, state)
	}
	return nil
}

// Pause freezes the agent until Resume.
func (n *Node) Pause() {
	n.tb.Helper()
	n.do((*Run).Freeze)
	n.paused.Store(true)
}

// Resume ends a Pause.
func (n *Node) Resume() {
	n.tb.Helper()
	n.do((*Run).Thaw)
	n.paused.Store(false)
}

// Restore resumes or restarts an agent that is down. It does not wait for its API.
func (n *Node) Restore() {
	n.tb.Helper()
	switch {
	case n.stopping.Load():
		n.AwaitExit()
		n.Start()
	case !n.Running():
		n.Start()
	case n.paused.Load():
		n.Resume()
	}
}

// Reload makes the agent read its configuration again.
func (n *Node) Reload() { n.tb.Helper(); n.Signal(syscall.SIGHUP) }

// Cluster returns the cluster as the node sees it.
func (n *Node) Cluster() (api.Cluster, error) {
	return ask(n, n.Client.Cluster)
}

// ask makes one request, and adds the node's name to its error.
func ask[T any](n *Node, request func(context.Context) (T, error)) (T, error) {
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	answer, err := request(ctx)
	if err != nil {
		err = fmt.Errorf("%s: %w", n.NodeName, err)
	}
	return answer, err
}

// Peer returns the row of other in the node's view.
func (n *Node) Peer(other *Node) (api.Peer, error) {
	c, err := n.Cluster()
	if err != nil {
		return api.Peer{}, err
	}
	for _, p := range c.Peers {
		if p.Host == other.PeerAddress() {
			return p, nil
		}
	}
	return api.Peer{}, fmt.Errorf("%s has no peer %s (%s)", n.NodeName, other.NodeName, other.PeerAddress())
}

// Job returns one job as the node's API shows it.
func (n *Node) Job(name string) (api.Job, error) {
	jobs, err := ask(n, n.Client.Jobs)
	if err != nil {
		return api.Job{}, err
	}
	for _, j := range jobs {
		if j.Name == name {
			return j, nil
		}
	}
	return api.Job{}, fmt.Errorf("%s has no job %s", n.NodeName, name)
}

// Command runs the yacron2 command with args against this node's API and returns its
// standard output, standard error and exit code.
func (n *Node) Command(args ...string) (stdout, stderr string, code int) {
	n.tb.Helper()
	return runCommand(n.tb, []string{"YACRON2_HTTP_ADDR=" + n.API()}, args...)
}

// Command runs the yacron2 command with args, without an agent's address.
func Command(tb testing.TB, args ...string) (stdout, stderr string, code int) {
	tb.Helper()
	return runCommand(tb, nil, args...)
}

func runCommand(tb testing.TB, env []string, args ...string) (string, string, int) {
	tb.Helper()
	cmd := exec.Command(clientBinary(tb), args...)
	cmd.Env = append(os.Environ(), env...)
	var stdout, stderr strings.Builder
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	var exit *exec.ExitError
	if err := cmd.Run(); err != nil && !errors.As(err, &exit) {
		tb.Fatalf("cannot run yacron2 %q: %v", args, err)
	}
	return stdout.String(), stderr.String(), cmd.ProcessState.ExitCode()
}

// Why returns the node's decisions about a job's firings.
func (n *Node) Why(job string) (api.Why, error) {
	return ask(n, func(ctx context.Context) (api.Why, error) { return n.Client.Why(ctx, job, time.Time{}) })
}

// Log returns what the agents of this node have logged so far.
func (n *Node) Log() string {
	n.tb.Helper()
	data, err := os.ReadFile(n.logFile())
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		n.tb.Fatalf("cannot read the log of %s: %v", n.NodeName, err)
	}
	return string(data)
}

func (n *Node) logSize() int64 {
	info, err := os.Stat(n.logFile())
	if err != nil {
		return 0
	}
	return info.Size()
}

func (n *Node) logFile() string { return filepath.Join(n.dir, "log") }

// ConfigDir returns the directory with the configuration of the node.
func (n *Node) ConfigDir() string { return filepath.Join(n.dir, "config") }
