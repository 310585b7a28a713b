package command

import (
	"context"
	"errors"
	"flag"
	"os"
	"os/signal"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/yacron2/yacron2/agent"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
)

// agentCommand runs the agent in the foreground.
type agentCommand struct {
	Meta
	source    sourceFlags
	dev       bool
	dataDir   string
	logLevel  string
	logFormat string
	nodeName  string
}

func (c *agentCommand) flags(fs *flag.FlagSet) {
	c.source.add(fs, &c.Env)
	fs.BoolVar(&c.dev, "dev", false, "Run sample jobs in memory, with the API on "+api.DefaultAddress+". Reads no files.")
	fs.StringVar(&c.dataDir, "data-dir", "", "`DIR` for persistent state. Overrides dataDir. Without either, state is kept in memory.")
	fs.StringVar(&c.logLevel, "log-level", "", "Lowest `LEVEL` to log, overriding logLevel: "+strings.Join(api.LogLevels(), ", ")+".")
	fs.StringVar(&c.logFormat, "log-format", "", "`FORMAT` of the log, overriding logFormat: text or json.")
	fs.StringVar(&c.nodeName, "node-name", "", "`NAME` of this node. Overrides cluster.nodeName. The default is the host name.")
}

func (c *agentCommand) about() (synopsis, usage, text string) {
	return "Run the agent", "[options]", `
Runs the agent in the foreground and logs to standard error. Job output goes to
standard output and standard error.

  SIGINT, SIGTERM  start no more jobs, hand over leadership, wait for running jobs
  a second one     cancel running jobs
  a third one      exit immediately and leave jobs running
  SIGHUP           reload the configuration

Supports systemd's Type=notify and watchdog.

Exit codes: 0 stopped by a signal, 1 startup or runtime error, 2 invalid usage.`
}

// check reports usage errors that flag parsing cannot detect, and returns the exit code.
func (c *agentCommand) check() int {
	switch {
	case c.dev && (len(c.source.dirs)+len(c.source.files) > 0 || c.dataDir != ""):
		return c.misuse("-dev reads and keeps no files: omit -config-dir, -config-file and -data-dir")
	case c.logLevel != "" && !slices.Contains(api.LogLevels(), c.logLevel):
		return c.misuse("unknown log level %q: write %s", c.logLevel, strings.Join(api.LogLevels(), ", "))
	case c.logFormat != "" && c.logFormat != "text" && c.logFormat != "json":
		return c.misuse("unknown log format %q: write text or json", c.logFormat)
	}
	return exitOK
}

func (c *agentCommand) run(ctx context.Context) int {
	if code := c.check(); code != exitOK {
		return code
	}
	if !c.dev && !c.source.fill(&c.Meta) {
		c.hintf("or try the sample jobs: yacron2 agent -dev")
		return exitFailed
	}
	// Before the start, so that a signal during it is not lost.
	signals := make(chan os.Signal, 8)
	signal.Notify(signals, syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP)
	defer signal.Stop(signals)

	if c.dev {
		c.printf(devIntroduction, api.DefaultAddress)
	}
	a, err := agent.New(agent.Options{
		ProcessMetrics: true,
		ConfigDirs:     c.source.dirs, ConfigFiles: c.source.files, Dev: c.dev, DataDir: c.dataDir,
		LogLevel: c.logLevel, LogFormat: c.logFormat, NodeName: c.nodeName,
		Stdout: c.Stdout, Stderr: c.Stderr,
	})
	if err != nil {
		return c.failStart(err)
	}
	if c.dev && len(a.Addresses()) == 0 {
		_ = a.Stop(ctx)
		return c.failStart(errors.New("another program listens on " + api.DefaultAddress))
	}
	if err := a.Start(ctx); err != nil {
		return c.failStart(errors.Join(err, a.Stop(ctx)))
	}
	if err := c.attend(a, signals); err != nil {
		c.errorf("%s", plain(err.Error()))
		return exitFailed
	}
	return exitOK
}

// attend passes signals on to a started agent until it has stopped, and reports its state to
// systemd.
func (c *agentCommand) attend(a *agent.Agent, signals <-chan os.Signal) error {
	manager, err := newNotifier(c.Getenv)
	if err != nil {
		c.errorf("cannot notify systemd: %s", plain(err.Error()))
	}
	defer manager.close()
	ctx, cancel := context.WithCancel(context.Background())
	var keeping sync.WaitGroup
	keeping.Go(func() { manager.keepAlive(ctx, a.Ping) })
	defer keeping.Wait()
	defer cancel()
	manager.notify(stateReady)
	return supervise(a, signals, func() { manager.notify(stateStopping) })
}

const devIntroduction = `This is yacron2 in development mode: one node, everything in memory, two sample jobs.
Its API is on %[1]s. Try, in another terminal:

  yacron2 job list              or  curl %[1]s/status
  yacron2 job run hello         or  curl -X POST %[1]s/jobs/hello/start
  yacron2 job history hello     or  curl %[1]s/jobs/hello/runs

Ctrl-C stops it. To run your own jobs: yacron2 agent -config-dir DIR

`

// failStart reports why the agent does not run, with all problems of its configuration.
func (c *agentCommand) failStart(err error) int {
	if diags, ok := errors.AsType[config.Diagnostics](err); ok {
		return c.failConfig(diags)
	}
	return c.fail(err)
}

// lifecycle has the methods of an agent that signals call.
type lifecycle interface {
	Reload(ctx context.Context) error
	Stop(ctx context.Context) error
	CancelRunning()
}

var _ lifecycle = (*agent.Agent)(nil)

var errAbandoned = errors.New("ended by a third signal: jobs that still run are left behind")

// sameSignal is the time in which repeated signals to stop count as one: timeout(1) and other
// supervisors send them both to the process and to its group.
const sameSignal = 200 * time.Millisecond

// supervise passes signals on to a started agent until it has stopped. It calls
// stopping when the first of them asks for that.
func supervise(a lifecycle, signals <-chan os.Signal, stopping func()) error {
	ctx := context.Background()
	// Reload in another goroutine, so that a signal to stop does not wait for it. Several
	// SIGHUP during one reload cause one more reload.
	reloads := make(chan struct{}, 1)
	var reloading sync.WaitGroup
	reloading.Go(func() {
		for range reloads {
			_ = a.Reload(ctx) // logged by the agent, and nothing has changed then
		}
	})
	for s := range signals {
		if s != syscall.SIGHUP {
			break
		}
		select {
		case reloads <- struct{}{}:
		default:
		}
	}
	last := time.Now()
	close(reloads)
	stopping()

	stopped := make(chan error, 1)
	go func() {
		err := a.Stop(ctx)
		reloading.Wait()
		stopped <- err
	}()
	for further := 0; ; {
		select {
		case err := <-stopped:
			return err
		case s := <-signals:
			if s == syscall.SIGHUP || time.Since(last) < sameSignal {
				continue
			}
			last = time.Now()
			if further++; further > 1 {
				return errAbandoned
			}
			a.CancelRunning()
		}
	}
}
