package deploy

import (
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// project is a running compose project.
type project struct {
	*compose
	t      *testing.T
	engine engine
	image  image
	dir    string

	mu         sync.Mutex
	containers map[string]*container
}

// engine runs containers. All tests of a run use the same one.
type engine interface {
	// command returns a command that runs a service in the foreground and forwards SIGTERM.
	command(p *project, service string) *exec.Cmd
	// exec returns a command that runs a program in a service's container.
	exec(p *project, service string, words ...string) *exec.Cmd
	// kill ends a service at once.
	kill(p *project, service string) error
}

// container is one service that was started.
type container struct {
	cmd    *exec.Cmd
	exited chan struct{}
	out    *testutil.Buffer // kept across restarts
}

// up starts all services of a compose file, dependencies first.
func up(t *testing.T, name string, variables map[string]string) *project {
	t.Helper()
	c := readCompose(t, name, variables)
	p := &project{compose: c, t: t, image: readImage(t), dir: t.TempDir(), containers: map[string]*container{}}
	if os.Getenv(imageVariable) != "" {
		p.engine = newPodman(t, p)
	} else {
		p.engine = newProcesses(t, p)
	}
	t.Cleanup(p.down)
	started := map[string]bool{}
	var start func(name string)
	start = func(name string) {
		if started[name] {
			return
		}
		started[name] = true
		for _, before := range c.Services[name].dependencies() {
			start(before)
			p.awaitSuccess(before)
		}
		p.start(name)
	}
	for _, name := range slices.Sorted(maps.Keys(c.Services)) {
		start(name)
	}
	return p
}

// start starts or restarts a service.
func (p *project) start(name string) {
	p.t.Helper()
	cmd := p.engine.command(p, name)
	p.mu.Lock()
	defer p.mu.Unlock()
	c := &container{cmd: cmd, exited: make(chan struct{}), out: &testutil.Buffer{}}
	if before := p.containers[name]; before != nil {
		c.out = before.out
	}
	cmd.Stdout, cmd.Stderr = c.out, c.out
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.WaitDelay = 10 * time.Second // a job that was left behind may hold the output
	if err := cmd.Start(); err != nil {
		p.t.Fatal(err)
	}
	go func() { // ends with the process, which down kills and awaits
		defer close(c.exited)
		_ = cmd.Wait() // the result is in cmd.ProcessState
	}()
	p.containers[name] = c
}

func (p *project) container(name string) *container {
	p.t.Helper()
	p.mu.Lock()
	defer p.mu.Unlock()
	c := p.containers[name]
	if c == nil {
		p.t.Fatalf("%s was not started", name)
	}
	return c
}

func (c *container) running() bool {
	select {
	case <-c.exited:
		return false
	default:
		return true
	}
}

func (p *project) awaitEnd(name string) *container {
	p.t.Helper()
	c := p.container(name)
	select {
	case <-c.exited:
	case <-time.After(testcluster.Patience):
		p.t.Fatalf("%s is still running:\n%s", name, c.out)
	}
	return c
}

func (p *project) awaitSuccess(name string) {
	p.t.Helper()
	if c := p.awaitEnd(name); !c.cmd.ProcessState.Success() {
		p.t.Fatalf("container %s ended with %v, want success:\n%s", name, c.cmd.ProcessState, c.out)
	}
}

// stop stops services as "docker compose stop" does. They must exit with code 0.
func (p *project) stop(names ...string) {
	p.t.Helper()
	for _, name := range names {
		if err := p.container(name).cmd.Process.Signal(syscall.SIGTERM); err != nil {
			p.t.Fatal(err)
		}
	}
	for _, name := range names {
		p.awaitSuccess(name)
	}
}

// kill ends a service as "docker compose kill" does.
func (p *project) kill(name string) {
	p.t.Helper()
	p.container(name)
	if err := p.engine.kill(p, name); err != nil {
		p.t.Fatal(err)
	}
	p.awaitEnd(name)
}

// down kills all running services, and prints their output if the test has failed.
func (p *project) down() {
	for name, c := range p.containers {
		if c.running() {
			_ = p.engine.kill(p, name) // it may have ended meanwhile
		}
		<-c.exited
		if p.t.Failed() {
			p.t.Logf("%s printed:\n%s", name, c.out)
		}
	}
}

// exec runs a program in a service's container, as "docker compose exec" does, and returns its output
// and exit code.
func (p *project) exec(name string, words ...string) (out string, code int) {
	p.t.Helper()
	cmd := p.engine.exec(p, name, words...)
	text, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		p.t.Fatalf("cannot start %q in container %s: %v", words, name, err)
	}
	return string(text), cmd.ProcessState.ExitCode()
}

// lines returns what the services have printed, line by line.
func (p *project) lines(names ...string) []string {
	p.t.Helper()
	var all []string
	for _, name := range names {
		all = append(all, strings.Split(strings.TrimRight(p.container(name).out.String(), "\n"), "\n")...)
	}
	return all
}
