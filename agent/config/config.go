package config

import (
	"io/fs"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/report"
)

// Config is the whole effective configuration of one agent: merged, validated and
// resolved. It is never changed after Load.
type Config struct {
	Jobs     []*jobspec.Job // in order of the files, includes first, then this machine's crontab entries; no element is nil
	JobSetID string         // the fingerprint of Jobs; see jobSetID

	// PortableID is JobSetID without the contents of any env_file; see election.JobSet.
	PortableID string
	// AppliedID is a fingerprint in which the applied version stands for the variables of its jobs, or "" without one.
	// Workers agree by it with nodes of version 0.12, because they read other env_files than the voters.
	AppliedID string
	// Role is that for which the jobs were loaded; see Sources. Cluster.Tags include its tags.
	Role Role
	// Confined says that they were loaded for a confined worker.
	Confined bool

	DateFiles []DateFile // the files that the enabled jobs name in except

	Ambiguities Ambiguities // see Sources.RefuseAmbiguous

	Version int64 // of the applied Bundle; 0: none
	// Incomplete is set by an agent that starts without the current version of its applied jobs, because that cannot be loaded.
	Incomplete bool

	Crontabs []string // absolute paths of the machine's crontabs, as configured
	// AbsentAccounts are named in crontabs but do not exist on this machine.
	AbsentAccounts []string
	// CrontabAccounts has the user IDs, by name, of the accounts in crontabs that exist or have existed.
	CrontabAccounts map[string]uint32

	Web     *Web     // nil: no HTTP API is configured
	Cluster *Cluster // nil: standalone
	Apply   *Apply   // nil: no versions can be applied
	Logging Logging
	History History
	Health  Health

	Telemetry *Telemetry    // nil: no metrics are sent
	Heartbeat *Heartbeat    // requested while there is a leader and a majority; nil: none
	OnTrouble *report.Hooks // of the cluster; nil: no reports
	OnProblem *OnProblem    // nil: no reports

	// Alerts describes the sections that result in OnProblem and Heartbeat. A worker has the applied sections only here.
	Alerts AlertSections
	// AlertsOff is set if there is an onProblem section without receivers.
	AlertsOff bool
	// HasSendmail says whether the machine had a sendmail program when the configuration was loaded.
	HasSendmail bool

	DataDir          string        // as configured; "" selects the default, unless InMemory is set
	InMemory         bool          // the files ask for no data directory
	StartingDeadline time.Duration // of jobs that set none: 0 (never late) to 5 min
	ShutdownTimeout  time.Duration // 0: running jobs are awaited without limit

	// Files are the absolute paths that the result of Load depends on: configuration files, listed
	// directories, env_files, except files, secret files and the files of jobs.
	Files []string
	// PatternDirs holds the directories among Files in which a pattern looks for files.
	PatternDirs map[string]bool

	// JobFiles has the number of jobs in each of the host's configuration files that has jobs or is empty, by absolute path.
	JobFiles map[string]int

	// Explanation holds the origin of each value; nil unless Sources.Explain.
	Explanation *Explanation

	inputs      inputFiles
	lookups     lookups
	envFiles    envFiles
	largeFiles  map[string]largeFile // by absolute path
	overrides   map[string][]Setting // what crontabs.overrides sets, by job name
	lackingFile []*jobspec.Job       // disabled because of a file, not of an account; see Sources.Starting
}

// Health adjusts the rule by which a job that has not succeeded in time is overdue.
type Health struct {
	MinGrace time.Duration // the shortest grace period; at least a second
	Except   []string      // patterns of the names of jobs that are exempt
}

// Logging configures the agent's log.
type Logging struct {
	Level  string // trace, debug, info, warn or error
	Format string // text or json
	File   string // "" logs to the stream
	Stream string // stderr or stdout
	// MaxSize is the size in bytes at which File is rotated; 0: never.
	MaxSize int64
	// MaxFiles is how many renamed files are kept.
	MaxFiles int
}

// Secret is the source of a secret, which is resolved on use.
type Secret = report.Secret

// Web is the HTTP API.
type Web struct {
	Listen     []Listener
	Hosts      []string // accepted without tokens; *.NAME for subdomains, * for all
	Headers    []Header // added to every response, in order
	Tokens     []Token  // authToken is one of scope operate
	Proxy      *Proxy   // nil: none
	Anonymous  Scope    // of every request without a token: ScopeRead, ScopeOperate or "" for none
	CertFile   string   // for https listeners
	KeyFile    string
	SocketMode *fs.FileMode // of unix sockets; nil leaves it to the umask
	UI         bool         // the dashboard at /

	PrivateSocket string // the path of the account's socket, if the key listen is absent or has only invalid entries

	ExternalURL string // of the dashboard, for links in reports; without a final slash. "": none
	QueryLinks  bool   // those links name their page in the query, not in the fragment
	RemoteStart bool   // other nodes may start and cancel jobs here
	Metrics     Metrics
}

// Listener is one address of the API.
type Listener struct {
	Scheme  string // http, https or unix
	Address string // host:port, or the path of the socket
}

// String returns the listener as it was configured.
func (l Listener) String() string { return l.Scheme + "://" + l.Address }

// Header is one HTTP header.
type Header = report.Header

// Scope is what a token may do.
type Scope string

// The scopes.
const (
	ScopeRead    Scope = "read"    // read everything
	ScopeRun     Scope = "run"     // read, and start jobs now
	ScopeApprove Scope = "approve" // read, and decide on approvals
	ScopeOperate Scope = "operate" // all of that, and also cancel, pause and reload
	ScopeAdmin   Scope = "admin"   // also change the cluster
)

// Token is one bearer token of the API.
type Token struct {
	Name   string // unique; "authToken" for the section's authToken
	Scope  Scope
	Secret Secret
	Jobs   []string // name patterns to which it is limited; none: all jobs
}

// Metrics is the Prometheus endpoint.
type Metrics struct {
	Enabled bool
	Public  bool // needs no token
	// DurationBuckets are the upper bounds, in seconds, of the run time histogram:
	// finite, above 0, increasing.
	DurationBuckets []float64
}

// The backends of a cluster section.
const (
	backendGossip     = "gossip"
	backendKubernetes = "kubernetes"
	backendEtcd       = "etcd"
	backendConsul     = "consul"
)

// Cluster is the cluster section. Exactly the block of its Backend is set.
type Cluster struct {
	Backend        string   // gossip, kubernetes, etcd or consul
	NodeName       string   // printable, 1 to 256 characters
	Tags           []string // for the key nodes of jobs; none is repeated
	ConnectTimeout time.Duration
	ElectLeader    bool // always true on the lease backends
	Distribution   election.Distribution

	Gossip     *Gossip
	Kubernetes *Kubernetes
	Etcd       *Etcd
	Consul     *Consul
}

// HasRoster reports whether the members come from the list of "cluster init". c may be nil.
func (c *Cluster) HasRoster() bool {
	return c != nil && c.Gossip != nil && (c.Gossip.Advertise != "" || c.Gossip.Confined)
}

// Gossip configures the gossip backend.
type Gossip struct {
	Listen          string   // host:port; the host may be a wildcard
	Advertise       string   // host:port; if it is set, the data directory has the peers and the key
	Confined        bool     // likewise, but the node has neither Advertise nor Listen
	Peers           []string // host:port, without repeats and entries that are this node
	CAFile          string
	CertFile        string
	KeyFile         string
	Interval        time.Duration // between scheduled rounds
	DriftAfter      int           // rounds with a different job set until a peer counts as drifted, ≥ 1
	VerifyPeerNames bool          // only certificates with the name of a configured peer are accepted
}

// TLSFiles are the optional files of a store's TLS connection.
type TLSFiles struct{ CA, Cert, Key string }

// Kubernetes is the Lease backend.
type Kubernetes struct {
	LeaseName      string
	LeaseNamespace string // "" is the pod's
	LeaseDuration  time.Duration
	RenewDeadline  time.Duration
	RetryPeriod    time.Duration
	Identity       string // the node's name unless set
	Kubeconfig     string // "" uses the pod's credentials
	APIServer      string // "" uses that of the credentials; else https://
	ClientLibrary  string // auto, http or library; http refuses credential plugins
}

// Etcd is the etcd backend.
type Etcd struct {
	Endpoints    []string
	ElectionName string
	TTL          time.Duration // at least 3 s
	Username     string
	Password     Secret
	TLS          TLSFiles
}

// Consul is the Consul backend.
type Consul struct {
	Address    string
	Token      Secret
	Datacenter string
	Namespace  string
	Partition  string
	TLS        TLSFiles
	Key        string
	SessionTTL time.Duration // 10 s to 86400 s
	LockDelay  time.Duration // 0 to 60 s
}
