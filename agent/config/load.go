package config

import (
	"cmp"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/yacron2/yacron2/agent/config/crontab"
	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/run"
)

// Sources lists the inputs of Load.
type Sources struct {
	// Files are read in order, then Dirs. Directories are not read recursively. Only files with a known
	// extension are loaded, except those that begin with _ or a dot.
	Files []string
	Dirs  []string
	// AsBundle reads only Dirs, which must not be empty, and reads them as Pack does. Accounts and files are then
	// looked up on this machine only for OnlyJob.
	AsBundle bool
	// Inline configurations are read before all files.
	Inline []Inline
	// Staged adds or replaces one file.
	Staged Staged

	// NodeName is the name of this node if it is not the configured one.
	NodeName string

	// DataDir is the data directory if it is not the configured one.
	DataDir string
	// DefaultDataDir is the data directory if the files lack the key dataDir.
	DefaultDataDir string
	// DefaultSocket is the path of the API's socket if the files lack the key web.listen; "" for none.
	DefaultSocket string

	// Applied returns the Bundle that is read last if there is an apply section. It and its result may be nil.
	Applied func(dataDir string) (*Bundle, error)
	// Trial makes it an error if a job of that Bundle lacks an account or a secret file on this node.
	Trial bool
	// Lacks returns why some jobs of that Bundle cannot start on this node, by name. Each reason becomes a warning. It may be nil.
	Lacks func([]*jobspec.Job) map[string]string
	// GetsApply says that the host is about to get an apply section, so its jobs may refer to applied ones.
	GetsApply bool

	// Starting says that the agent has no earlier configuration to keep. A job whose except file or script cannot be
	// used is then disabled, unless it is from a Bundle that has never been in effect. So is any job without its env_file.
	Starting bool

	// RefuseAmbiguous makes an ambiguous setting an error, unless Previous or the applied Bundle has that setting.
	// An accepted setting causes a warning, and is added to Config.Ambiguities.
	RefuseAmbiguous bool

	// Role returns what the member list in a data directory says about this node. It may be nil.
	Role func(dataDir string) Role

	// Previous is the configuration in effect, or nil. Its accounts are used if the name service does not answer, and
	// its values of an env_file if that file cannot be used.
	Previous *Config
	// CrontabAccounts returns Config.CrontabAccounts of the last agent that used a data directory. It may be nil, and
	// is called only without Previous.
	CrontabAccounts func(dataDir string) map[string]uint32

	// OnlyJob names the one job that is to run here, whatever its nodes say. The other jobs then need no account or
	// env_file on this machine. It is "" for an agent.
	OnlyJob string

	// Reading is called once for each path of Config.Files, before it is read. It may be nil.
	Reading func(path string)

	// Alerts, unless it is nil, receives the sections onProblem and heartbeat that Define or Pack finds.
	Alerts *AlertSections

	// Retain keeps the text of the files in the Config, for Config.Definitions.
	Retain bool

	// Explain fills Config.Explanation, at the price of memory.
	Explain bool

	// CheckPaths warns of existing paths that a start of the agent or of a job would refuse. A reload does without it,
	// because the mount of one job may hang.
	CheckPaths bool

	// CheckTemplate compiles a report's template, so that a syntax error is found at
	// load; nil leaves templates unchecked.
	CheckTemplate func(text string) error

	// CheckTLS checks certificates and keys; nil leaves them unchecked.
	CheckTLS CheckTLS

	// Host defaults to the local machine.
	Host Host
}

// Inline is a configuration in memory. Name appears in errors, and its extension selects the language.
type Inline struct{ Name, Text string }

// Load reads, merges and validates a whole configuration. Config is nil if and only
// if the diagnostics have errors.
func Load(sources Sources) (*Config, Diagnostics) {
	if sources.AsBundle {
		return loadDirs(sources)
	}
	l := newLoader(sources)
	files := l.roots()
	if l.full {
		return nil, l.result(tree.Pos{})
	}
	cfg := l.assemble(files)
	return cfg, l.result(l.clusterAt)
}

// roots reads the sources, and returns their files without those that are only included.
func (l *loader) roots() (files []*file) {
	for _, in := range l.sources.Inline {
		files = append(files, l.files.read(&tree.Source{Name: in.Name, Path: in.Name, Text: []byte(in.Text), Info: &sourceInfo{root: absolute(".")}}))
	}
	for _, path := range l.sources.Files {
		files = append(files, l.files.named(path))
	}
	for _, dir := range l.sources.Dirs {
		files = append(files, l.files.directory(dir)...)
	}
	for _, f := range files[len(l.sources.Inline):] {
		if f != nil {
			l.inputs.names = append(l.inputs.names, f.src.Name)
		}
	}
	return files
}

// loader is the state of one Load.
type loader struct {
	*decoder
	sources   Sources
	files     *fileReader
	jobs      *jobReader
	cfg       *Config // the result so far
	inputs    inputFiles
	clusterAt tree.Pos // of the key cluster

	overridden []tree.Entry // the host's sections that applied sections replace
}

func newLoader(sources Sources) *loader {
	out, host, cfg := newCollector(), newHostCache(cmp.Or[Host](sources.Host, System{})), &Config{}
	disk := &disk{out: out, texts: map[string][]byte{}, watched: map[string]bool{}, reading: sources.Reading, safePaths: map[string]bool{}, listed: map[string]bool{}}
	disk.patternDirs = map[string]bool{}
	disk.staged = sources.Staged
	d := &decoder{collector: out, disk: disk, host: host, checkTemplate: sources.CheckTemplate, checkTLS: sources.CheckTLS, trial: sources.Trial, values: map[*tree.Node]any{}}
	d.ambiguities = ambiguityRule{refuses: sources.RefuseAmbiguous, accepted: &cfg.Ambiguities}
	jobs := &jobReader{
		decoder: d, cfg: cfg, nodeName: sources.NodeName, dataDir: sources.DataDir, starting: sources.Starting,
		limits: definedLimits{}, schedules: &scheduleCache{}, checkedSecrets: map[*tree.Node]bool{}, checkedLimits: map[string]bool{},
		mailedEntries: map[tree.Pos]crontab.Entry{}, outdatedEnvFiles: map[string]fileProblem{},
		excepted: exceptions{collector: out, disk: disk, year: host.now.Year(),
			byNode: map[*tree.Node]exceptValue{}, byText: map[string]exceptValue{}, files: map[string]exceptFile{}},
	}
	if sources.Previous != nil {
		host.last = sources.Previous.lookups
		d.ambiguities.inEffect = sources.Previous.Ambiguities
		jobs.earlierEnvFiles = sources.Previous.envFiles.values
	}
	jobs.inAgent = sources.Starting || sources.Previous != nil
	cfg.envFiles = envFiles{values: map[string]envFile{}, unusable: map[string]bool{}}
	jobs.onlyJob = sources.OnlyJob
	d.decode(nil, jobKeys, "", &jobs.defaultJob)
	d.decode(nil, retryKeys, "", &jobs.defaultJob.Retry)
	files := &fileReader{collector: out, disk: disk, crontab: jobs.parseCrontab, files: map[string]*file{}}
	files.root = host.Root()
	cfg.largeFiles = map[string]largeFile{}
	jobs.shipper = &shipper{fileReader: files, large: cfg.largeFiles}
	if sources.Previous != nil {
		jobs.shipper.before = sources.Previous.largeFiles
	}
	return &loader{decoder: d, sources: sources, files: files, jobs: jobs, cfg: cfg, inputs: inputFiles{inline: sources.Inline, texts: disk.texts}}
}

// gather returns the jobs and the other top-level keys of all files, those of the applied Bundle last, and the
// defaults of the file with the crontabs section.
func (l *loader) gather(roots []*file) (jobs []rawJob, all, crontabDefaults *tree.Node) {
	limits := &tree.Node{Kind: tree.Mapping}
	all = &tree.Node{Kind: tree.Mapping, Entries: []tree.Entry{{Key: "limits", Value: limits}}}
	done := map[*file]bool{}
	defaults := defaultsUse{used: map[*file]bool{}}
	var visit func(f *file)
	visit = func(f *file) {
		if f == nil || done[f] {
			return
		}
		done[f] = true
		for _, inc := range f.includes {
			visit(inc)
		}
		jobs = append(jobs, f.jobs...)
		defaults.add(f)
		for _, e := range f.sections {
			if e.Key == "limits" {
				l.jobs.limits.add(l.collector, e.Value)
				limits.Entries = append(limits.Entries, e.Value.Entries...)
				continue
			}
			if first := all.Find(e.Key); first != nil {
				if overrides(&e, first) {
					l.overridden = append(l.overridden, *first)
					*first = e
					continue
				}
				// "cluster init" writes dataDir into a file of its own, and a provisioning script may set it again.
				if e.Key == "dataDir" && samePath(first.Value.Text, e.Value.Text) {
					continue
				}
				l.refuseDuplicate(&e, first)
				continue
			}
			all.Entries = append(all.Entries, e)
			if e.Key == "crontabs" {
				crontabDefaults = f.defaults
			}
		}
	}
	for _, f := range roots {
		visit(f)
	}
	for _, f := range l.applied(all) {
		visit(f)
	}
	if l.ErrorCount() == l.ambiguous { // A file with other errors may have lost its jobs or its includes.
		defaults.markUnused(l.decoder)
	}
	return l.files.expandForEach(jobs), all, crontabDefaults
}

// samePath reports whether two paths are set and equal, apart from redundant separators.
func samePath(a, b string) bool { return a != "" && b != "" && filepath.Clean(a) == filepath.Clean(b) }

// assemble turns everything that was read into the configuration. It returns nil after errors.
func (l *loader) assemble(roots []*file) *Config {
	jobs, all, crontabDefaults := l.gather(roots)
	cfg := l.cfg
	l.decode(all, fileKeys, "", cfg)
	cfg.InMemory = all.Find("dataDir") != nil && cfg.DataDir == ""
	if n := all.Get("shutdownTimeout"); n != nil {
		if v, ok := parseSeconds(n.Text); ok && !(v > 0) {
			l.Fail(n.Pos, "shutdownTimeout", tree.Spell(n, "shutdownTimeout")+" must be above 0 seconds, not "+diag.Quote(n.Text), "remove the key to wait without a limit")
		}
	}
	cfg.Logging = readLogging(l.decoder, all)
	cfg.History.readSizes(l.collector, all.Get("history"))
	noteAgeWithoutUnit(l.collector, all.Get("history").Get("maxAge"))
	if e := all.Find("cluster"); e != nil {
		l.clusterAt = e.Pos
		cfg.Cluster = readCluster(l.decoder, e.Value)
		cfg.OnTrouble = l.hooks("cluster.onTrouble", e.Value.Get("onTrouble"))
	}
	cfg.Apply = l.apply(all.Find("apply"))
	cfg.Telemetry = readTelemetry(l.decoder, all.Get("telemetry"))
	l.jobs.defaultJob.StartingDeadline = cfg.StartingDeadline
	l.jobs.secretEnv, l.jobs.sourceEnv = secretVariables(jobs, tree.MappingOf(tree.Pos{}, slices.Concat(all.Entries, l.overridden)...))
	l.jobs.withheldEnv = slices.Compact(slices.Sorted(slices.Values(append(jobspec.SecretNames(os.Environ()), l.jobs.secretEnv...))))
	l.jobs.serviceEnv = run.ServiceVariables(os.Environ())
	l.readRole(all)
	l.readAlerts(all)
	applies := cfg.Apply != nil || l.sources.GetsApply
	l.jobs.lacksVersion = applies && l.inputs.bundle == nil
	l.jobs.read(jobs)
	cfg.Web = readWeb(l.decoder, all.Get("web"), l.sources.DefaultSocket, l.host.Root() && len(l.sources.Inline) == 0) // the inline sample is harmless
	if cfg.Cluster != nil && cfg.Cluster.Kubernetes != nil {
		l.leaseRoom()
	}
	l.checkDataDir(all)
	l.checkLogFile(all.Get("logging"))
	if e := all.Find("crontabs"); e != nil && e.Value.Kind == tree.Mapping {
		jobs = append(jobs, l.jobs.crontabs(e, crontabDefaults, l.formerCrontabAccounts(all))...)
		noteCrontabDefaults(l.collector, crontabDefaults, cfg.OnProblem.IsConfigured())
	}
	cfg.markReportedEvents()
	l.files.warnOfSkippedFiles()
	cfg.JobFiles = l.files.jobFiles()
	l.checkStagedIsRead()
	cfg.Files = slices.Sorted(maps.Keys(l.disk.watched))
	cfg.PatternDirs = l.disk.patternDirs
	if l.ErrorCount() > 0 {
		return nil
	}
	if l.sources.CheckPaths {
		l.checkPaths(all, jobs)
	}
	if l.sources.Lacks != nil {
		l.warnOfLacks(jobs)
	}
	cfg.lookups = l.host.lookups
	cfg.JobSetID = jobSetID(cfg.Jobs)
	cfg.PortableID = cfg.portableID()
	cfg.AppliedID = cfg.appliedID()
	if l.sources.Retain {
		cfg.inputs = l.inputs
		cfg.inputs.project = textOr(l.files.project, "")
	}
	if l.sources.Explain {
		cfg.Explanation = explain(cfg, jobs, all)
	}
	return cfg
}

// memo caches the results of a lookup, including errors. The zero value is empty.
type memo[K comparable, V any] map[K]memoResult[V]

type memoResult[V any] struct {
	value V
	err   error
}

func (m *memo[K, V]) get(key K, lookup func(K) (V, error)) (V, error) {
	if *m == nil {
		*m = memo[K, V]{}
	}
	r, ok := (*m)[key]
	if !ok {
		r.value, r.err = lookup(key)
		(*m)[key] = r
	}
	return r.value, r.err
}
