package daemon

import (
	"context"
	"errors"
	"os"
	"os/signal"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"

	"github.com/yacron2/yacron2/agent"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/internal/notify"
)

// AgentCommand defines "yacron2 agent".
func AgentCommand(c *base.Command) base.Action {
	c.Describe("Run the agent", "[options] [PATH ...]", `
Runs the agent in the foreground and logs to standard error. Job output goes to
standard output and standard error. Each PATH is a configuration file, a crontab
or a directory. Unless web.listen is set, the other commands of the same account
reach the agent through a private socket.

  SIGINT, SIGTERM  start no more jobs, hand over leadership, wait for running jobs
  SIGQUIT          the same, if the agent is PID 1 of a container
  a second signal  cancel running jobs, and stop waiting for a lease store
  a third signal   exit immediately and leave jobs running
  SIGHUP           reload the configuration
  SIGUSR2          upgrade in place, keeping running jobs (Linux)

Supports systemd's Type=notify and watchdog.

Exit codes: 0 stopped by a signal, 1 startup or runtime error, 2 invalid usage.`)
	o := c.SourceFlags()
	c.Flags.BoolVar(&o.Dev, "dev", false, "Run sample jobs in memory, with the API on "+api.DefaultAddress+". Reads no files.")
	c.Flags.StringVar(&o.DataDir, "data-dir", "", "`DIR` for persistent state. Overrides dataDir. Without either, the agent uses its account's default directory, and logs the path.")
	c.Flags.StringVar(&o.LogLevel, "log-level", "", "Lowest `LEVEL` to log, overriding logLevel: "+strings.Join(api.LogLevels(), ", ")+".")
	c.Flags.StringVar(&o.LogFormat, "log-format", "", "`FORMAT` of the log, overriding logFormat: text or json.")
	c.Flags.StringVar(&o.NodeName, "node-name", "", "`NAME` of this node. Overrides cluster.nodeName. The default is the host name.")
	check := c.Flags.Int("check-handover", 0, "Only check that this binary can take over from a running agent that uses this handover `FORMAT`. Used internally for upgrades with SIGUSR2.")
	return func(ctx context.Context) error {
		switch {
		case *check != 0 && *check != agent.HandoverFormat:
			return base.Usagef("handover format %d is not supported by this version", *check)
		case o.Dev && (o.Given() || len(c.Args) > 0 || o.DataDir != ""):
			return base.Usagef("-dev does not read or write files: omit the paths, -config-dir, -config-file and -data-dir")
		case o.LogLevel != "" && !slices.Contains(api.LogLevels(), o.LogLevel):
			return base.Usagef("unknown log level %q: must be one of %s", o.LogLevel, strings.Join(api.LogLevels(), ", "))
		case o.LogFormat != "" && o.LogFormat != "text" && o.LogFormat != "json":
			return base.Usagef("unknown log format %q: must be text or json", o.LogFormat)
		case !o.Dev:
			if err := o.Resolve(c); err != nil {
				return c.Explain(err).WithHint("or name a file or directory: yacron2 agent jobs.yaml").WithHint("or try the sample jobs: yacron2 agent -dev")
			}
		}
		if *check != 0 {
			err := agent.Check(o.Options)
			if err == nil {
				c.Printf("%s\n", checkPassed)
			}
			return err
		}
		o.ProcessMetrics, o.Stdout, o.Stderr = true, c.Stdout, c.Stderr
		return runAgent(ctx, c.Env, o.Options)
	}
}

// checkPassed is the output of -check-handover. Other versions read it.
const checkPassed = "ready to take over"

// agentProcess is the agent of this process.
type agentProcess struct {
	*agent.Agent
	options agent.Options
	binary  string // the path that an upgrade executes
	signals chan os.Signal
	systemd *notifier
	warn    func(format string, args ...any)
}

// settleTime is the delay after startup before unused memory is released. By then, the initial states of all
// jobs have usually been written, which also produces garbage.
const settleTime = 10 * time.Second

// releaseMemory returns unused memory to the system. The buffers in a sync.Pool survive one collection, so it runs two.
func releaseMemory() {
	runtime.GC()
	debug.FreeOSMemory()
}

// runAgent runs an agent until a signal stops it, and reports its state to systemd.
func runAgent(ctx context.Context, e base.Env, options agent.Options) error {
	// Subscribe to signals before starting the agent, so that a signal that arrives during startup is not lost.
	signals := make(chan os.Signal, 8)
	signal.Notify(signals, syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP)
	if upgradeSignal != nil {
		signal.Notify(signals, upgradeSignal)
	}
	if os.Getpid() == 1 { // An image based on php-fpm or nginx inherits SIGQUIT as its stop signal.
		signal.Notify(signals, syscall.SIGQUIT)
	}
	defer signal.Stop(signals)
	// Without a handler, a write to a closed standard output or error ends the process. Jobs would inherit signal.Ignore.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)

	p := &agentProcess{options: options, signals: signals, systemd: &notifier{}, warn: e.Warnf}
	options.ShowStatus = func(text string) { p.systemd.status(text) }
	state := p.inherit()
	if state != nil {
		options.Handover = state
	} else if options.Dev {
		e.Printf(devIntroduction, api.DefaultAddress, agent.DevJobs)
	}
	a, err := agent.New(options)
	if state != nil {
		state.Close()
	}
	if err != nil {
		return err
	}
	if options.Dev && len(a.Addresses()) == 0 {
		_ = a.Stop(ctx)
		return errors.New("another process is listening on " + api.DefaultAddress)
	}
	if err := a.Start(ctx); err != nil {
		return errors.Join(err, a.Stop(ctx))
	}

	systemd, err := newNotifier()
	if err != nil {
		e.Errorf("cannot notify systemd: NOTIFY_SOCKET: %v", err)
	}
	defer systemd.close()
	p.Agent, p.systemd = a, systemd
	systemd.send(daemon.SdNotifyReady)
	systemd.status(runningStatus)
	debug.FreeOSMemory() // loading a configuration allocates far more than it retains
	defer time.AfterFunc(settleTime, releaseMemory).Stop()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if systemd.watchdog > 0 {
		systemd.senders.Go(func() { keepAlive(ctx, systemd.watchdog, a.Ping, systemd.send) })
	}
	return supervise(p, signals, restartSignal(), func() {
		systemd.senders.Go(func() { systemd.send(daemon.SdNotifyStopping) })
	})
}

const devIntroduction = `This is yacron2 in development mode: one node, everything in memory, two sample jobs.

%[2]s
Its API is on %[1]s. Try, in another terminal:

  yacron2 jobs              or  curl %[1]s/status
  yacron2 run hello             or  curl -X POST %[1]s/jobs/hello/start
  yacron2 job history hello     or  curl %[1]s/jobs/hello/runs

Ctrl-C stops it. To run your own jobs: yacron2 agent jobs.yaml

`

// lifecycle has the methods of an agent that signals call.
type lifecycle interface {
	Reload(ctx context.Context) error
	Stop(ctx context.Context) error
	Leave(ctx context.Context) error
	Upgrade(ctx context.Context) error
	CancelRunning()
}

var errAbandoned = errors.New("received a third signal: exiting without waiting for running jobs")

// sameSignal is the time in which repeated signals to stop count as one: timeout(1) and other
// supervisors send them both to the process and to its group.
const sameSignal = 200 * time.Millisecond

// supervise forwards signals to a started agent until the agent has stopped. It calls the stopping callback when
// shutdown begins. If the shutdown was requested with the restart signal, the agent leaves its jobs running for the
// next agent. restart may be nil.
func supervise(a lifecycle, signals <-chan os.Signal, restart os.Signal, stopping func()) error {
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
	var stop func(context.Context) error
	for stop == nil {
		switch <-signals {
		case syscall.SIGHUP:
			notify.Send(reloads)
		case upgradeSignal:
			if err := a.Upgrade(ctx); err != nil {
				stop = func(context.Context) error { return err }
			}
		case restart:
			stop = a.Leave
		default:
			stop = a.Stop
		}
	}
	last := time.Now()
	close(reloads)
	stopping()

	stopped := make(chan error, 1)
	go func() {
		err := stop(ctx)
		if !errors.Is(err, agent.ErrStopHangs) {
			reloading.Wait()
		}
		stopped <- err
	}()
	for further := 0; ; {
		select {
		case err := <-stopped:
			return err
		case s := <-signals:
			if s == syscall.SIGHUP || s == upgradeSignal || time.Since(last) < sameSignal {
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
