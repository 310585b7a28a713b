package agent

import (
	"cmp"
	"context"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/boot"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/registry"
	"github.com/yacron2/yacron2/agent/roster"
	"github.com/yacron2/yacron2/agent/tlscheck"
	"github.com/yacron2/yacron2/gossip/states"
	"github.com/yacron2/yacron2/lease"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobfiles"
	"github.com/yacron2/yacron2/scheduler/report"
	"github.com/yacron2/yacron2/scheduler/run"
)

// Options are the options of the command line. Non-zero values override the configuration.
type Options struct {
	// ConfigDirs and ConfigFiles are read in this order and form one configuration.
	ConfigDirs  []string
	ConfigFiles []string
	// Staged adds or replaces one file, for Validate.
	Staged config.Staged
	// AsBundle reads ConfigDirs as apply would, for commands that work without an agent. See config.Sources.AsBundle.
	AsBundle bool
	// Dev runs a built-in single-node configuration instead of files.
	Dev bool

	// Account has the default data directory and socket; see OwnPaths. Without them, the defaults are memory and no API.
	Account AccountPaths

	DataDir   string // if empty, the configured directory is used, or else DefaultDataDir
	LogLevel  string // trace, debug, info, warn or error
	LogFormat string // text or json
	NodeName  string // if empty, the configured name is used, or else the host name

	// Stdout receives the output of jobs, and Stderr receives the log and the jobs' errors. They default to
	// os.Stdout and os.Stderr.
	Stdout, Stderr io.Writer

	// ProcessMetrics adds the metrics that libraries such as memberlist count for the whole process. Only one
	// agent per process can enable it.
	ProcessMetrics bool

	// Handover supplies the state that Agent.HandOver wrote during an in-place upgrade. It is nil for a normal
	// start.
	Handover io.Reader

	// ShowStatus receives a line for the service manager that says what Stop is waiting for. It may be nil.
	ShowStatus func(text string)

	// Machine replaces the host in a simulation; nil otherwise.
	Machine Machine
	// CopyDirs replaces jobfiles.DefaultParents, unless it is nil.
	CopyDirs []string

	// For tests:
	now        func() time.Time                // the wall clock that peers see; nil means the real clock
	wrapAPI    func(http.Handler) http.Handler // optional
	maxStreams int                             // the limit on open event streams; 0 means the default
}

// registry returns the registry of the account. Dev writes no files, so it has none.
func (o Options) registry() registry.Dir {
	if o.Dev {
		return ""
	}
	return o.Account.Registry
}

// configPaths returns the absolute paths of the configuration, sorted.
func (o Options) configPaths() []string {
	paths := slices.Concat(o.ConfigDirs, o.ConfigFiles)
	for i, path := range paths {
		paths[i] = absolute(path)
	}
	slices.Sort(paths)
	return paths
}

func absolute(path string) string {
	full, _ := filepath.Abs(path) // Without a working directory, the path cannot be opened either.
	return cmp.Or(full, path)
}

// rosterDialer returns the dialer for reaching other members, or nil to use the real network.
func (o Options) rosterDialer() roster.Dialer {
	if o.Machine == nil {
		return nil
	}
	return o.Machine.Dial
}

// copyParents returns the directories for the copies of the jobs' files. A simulated machine has no default.
func (o Options) copyParents() []string {
	if o.Machine != nil || o.CopyDirs != nil {
		return o.CopyDirs
	}
	return jobfiles.DefaultParents()
}

// obstacle calls run.Obstacle, or its replacement in a simulation.
func (o Options) obstacle(spec run.Spec) string {
	if o.Machine == nil {
		return run.Obstacle(spec)
	}
	return o.Machine.Obstacle(spec)
}

// host returns the local machine, or its replacement in a simulation.
func (o Options) host() config.Host {
	if o.Machine == nil {
		return config.System{}
	}
	return o.Machine.Host()
}

// bootID calls boot.ID, or its replacement in a simulation.
func (o Options) bootID() string {
	if o.Machine == nil {
		return boot.ID()
	}
	return o.Machine.BootID()
}

func (o Options) showStatus(text string) {
	if o.ShowStatus != nil {
		o.ShowStatus(text)
	}
}

// Machine provides the processes, accounts and network of an agent that runs in simulated time. Such an agent
// watches neither its files nor the clock.
type Machine interface {
	scheduler.Runner
	// Now reads the machine's wall clock.
	Now() time.Time
	// BootID replaces boot.ID for the runs that outlive the agent.
	BootID() string
	// Obstacle replaces run.Obstacle.
	Obstacle(run.Spec) string
	// Host supplies config.Sources.Host.
	Host() config.Host
	// Bind and Dial supply the fields with the same names in gossip.Config. Reports and the roster use Dial
	// too.
	Bind(address string) (net.Listener, error)
	Dial(ctx context.Context, network, address string) (net.Conn, error)
	// AwaitDisk supplies gossip.ReplicaConfig.AwaitDisk.
	AwaitDisk()
	// WrapStates supplies gossip.ReplicaConfig.WrapStates.
	WrapStates(states.Log) states.Log
	// WrapWAL supplies history.FileConfig.WrapWAL.
	WrapWAL(history.WALFile) history.WALFile
	// Connect replaces the store and the clock of a lease backend.
	Connect(*lease.Config)
	// Serve receives the handler of the HTTP API.
	Serve(http.Handler)
}

// Load reads the configuration without applying it. Like New, it accepts ambiguous settings.
func Load(opts Options) (*config.Config, config.Diagnostics) { return config.Load(sources(opts)) }

// Explain is like Load, but also fills Config.Explanation with each value and where it came from.
func Explain(opts Options) (*config.Config, config.Diagnostics) {
	s := sources(opts)
	s.Explain = true
	return config.Load(s)
}

// LoadForJob is like Load, for running one job without an agent. See config.Sources.OnlyJob.
func LoadForJob(opts Options, job string) (*config.Config, config.Diagnostics) {
	s := sources(opts)
	s.OnlyJob = job
	s.CheckTLS = nil
	return config.Load(s)
}

// sources returns the sources that the options name.
func sources(opts Options) config.Sources {
	s := config.Sources{Files: opts.ConfigFiles, Dirs: opts.ConfigDirs, NodeName: opts.NodeName, DataDir: opts.DataDir, Retain: true, Applied: storedFiles,
		CheckTemplate: report.CheckTemplate, CheckTLS: tlscheck.Check, Role: storedRole, CrontabAccounts: storedCrontabAccounts}
	s.Staged = opts.Staged
	s.AsBundle = opts.AsBundle
	s.DefaultDataDir, s.DefaultSocket = opts.DefaultDataDir(), opts.Account.Socket
	s.Host = opts.host()
	if opts.Dev {
		s.Inline = append(s.Inline, config.Inline{Name: "dev.yaml", Text: devConfig})
	}
	return s
}

// reloadSources is sources for a running agent.
func (b *base) reloadSources(members *roster.Node) config.Sources {
	s := sources(b.opts)
	s.Role = roleIn(members)
	s.Previous, s.RefuseAmbiguous = b.config.Load(), true
	return s
}

// devConfig is the configuration of -dev: one in-memory node with sample jobs.
const devConfig = `
onProblem: {}
web:
  listen: http://127.0.0.1:8080
` + DevJobs

// DevJobs is the YAML of the jobs of Options.Dev, with the settings that most people want.
const DevJobs = `defaults:
  overlap: skip   # no new run while one is in progress
  timeout: 1h     # end a run that hangs
jobs:
  hello:
    command: echo "hello from $YACRON2_NODE, firing $YACRON2_FIRING"
    schedule:
      second: "*/10"
  sometimes-fails:
    command: test $(( $(date +%s) / 60 % 2 )) -eq 0
    schedule: "* * * * *"
    retries: 2
    retryDelay: 2s
`
