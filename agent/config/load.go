package config

import (
	"maps"
	"path/filepath"
	"slices"
	"time"

	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

// Sources lists the inputs of Load.
type Sources struct {
	// Files are read in order, then Dirs. A directory is not read recursively; in it,
	// only names that show their language are read (see the package's front ends),
	// and names that begin with _ or . are left to includes.
	Files []string
	Dirs  []string
	// Inline configurations are read before all files.
	Inline []Inline

	// NodeName is the name of this node if it is not the configured one.
	NodeName string

	// Explain fills Config.Explanation, at the price of memory.
	Explain bool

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
	l := newLoader(sources)
	var files []*file
	for _, in := range sources.Inline {
		files = append(files, l.read(&source{name: in.Name, path: in.Name, text: []byte(in.Text), dialect: languageOf(in.Name, []byte(in.Text))}))
	}
	for _, path := range sources.Files {
		files = append(files, l.named(path))
	}
	for _, dir := range sources.Dirs {
		files = append(files, l.directory(dir)...)
	}
	if l.full {
		return nil, l.out.result(pos{})
	}
	cfg := l.assemble(files)
	diagnostics := l.out.result(l.clusterAt)
	if diagnostics.HasErrors() {
		return nil, diagnostics
	}
	return cfg, diagnostics
}

// loader is the state of one Load.
type loader struct {
	sources   Sources
	host      Host
	out       *collector
	files     map[string]*file // by absolute path; nil while being read
	chain     []*source        // the files being read, outermost first
	size      int64            // of all files, in bytes
	count     int              // of the jobs in all files
	expansion int              // bytes that variables have added
	full      bool             // a limit was exceeded: nothing more is read
	watched   map[string]bool  // what ends up in Config.Files

	zones     map[string]zone
	envFiles  map[string]envFile
	secretEnv []string // variables of the agent that hold secrets, sorted
	users     map[string]account
	groups    map[string]group
	stats     map[string]fileInfo
	trusted   map[string]bool // see trust
	templates map[string]error
	schedules map[scheduleKey]*schedule.Schedule
	excepted  exceptions
	local     *zone // of jobs with utc: false; nil until asked
	self      self  // for the key nodes of jobs
	electing  bool  // the cluster section has election on
	now       time.Time

	limits        map[string]sharedLimit
	unknownLimits int      // how often uses has named an unknown limit
	checkedLimits []string // see checkLimit
	leaseBackend  string   // "" without a cluster and with gossip

	startingDeadline time.Duration  // of the whole file set
	plainJob         *scheduler.Job // with the built-in values
	clusterAt        pos            // of the key cluster
	mailAt           *node          // the defaults of the file with the section crontabs
}

func newLoader(sources Sources) *loader {
	l := &loader{
		sources:   sources,
		host:      sources.Host,
		out:       &collector{},
		files:     map[string]*file{},
		watched:   map[string]bool{},
		limits:    map[string]sharedLimit{},
		excepted:  exceptions{byNode: map[*node]*schedule.Dates{}, byText: map[string]*schedule.Dates{}, files: map[string]*schedule.DateSet{}},
		zones:     map[string]zone{},
		envFiles:  map[string]envFile{},
		users:     map[string]account{},
		groups:    map[string]group{},
		stats:     map[string]fileInfo{},
		trusted:   map[string]bool{},
		templates: map[string]error{},
		schedules: map[scheduleKey]*schedule.Schedule{},
	}
	if l.host == nil {
		l.host = System{}
	}
	l.now = l.host.Now()
	return l
}

func (l *loader) fail(at pos, key, message, hint string) {
	l.out.add(at, Diagnostic{Severity: Error, Key: key, Message: message, Hint: hint})
}

// failHidden reports a problem in a line that may hold a secret, and does not show the line.
func (l *loader) failHidden(at pos, key, message string) {
	l.out.add(at, Diagnostic{Severity: Error, Key: key, Message: message, hidden: true})
}

func (l *loader) warn(at pos, key, message, hint string) {
	l.out.add(at, Diagnostic{Severity: Warning, Key: key, Message: message, Hint: hint})
}

func (l *loader) note(at pos, key, message, hint string) {
	l.out.add(at, Diagnostic{Severity: Note, Key: key, Message: message, Hint: hint})
}

// inFile returns a position that refers to a whole file.
func inFile(path string) pos { return pos{src: &source{name: path}} }

// spell returns a key as the file of a node spells it.
func spell(n *node, key string) string {
	if n != nil && n.src != nil {
		return n.src.spell(key)
	}
	return key
}

// watch remembers a path whose change can change the result.
func (l *loader) watch(path string) {
	if abs, err := filepath.Abs(path); err == nil {
		l.watched[abs] = true
	}
}

// assemble turns everything that was read into the configuration.
func (l *loader) assemble(roots []*file) *Config {
	var jobs []rawJob
	limits := &node{kind: mapping}
	all := &node{kind: mapping, entries: []entry{{key: "limits", value: limits}}} // the top-level keys of all files, but for jobs
	done := map[*file]bool{}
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
		for _, e := range f.sections {
			if e.key == "limits" {
				l.addLimits(e.value)
				limits.entries = append(limits.entries, e.value.entries...)
				continue
			}
			if first := all.find(e.key); first != nil {
				l.fail(e.pos, e.key, "duplicate key "+spell(e.value, e.key)+", first defined at "+place(first.pos),
					"keep one of the two")
				continue
			}
			all.entries = append(all.entries, e)
			if e.key == "crontabs" {
				l.mailAt = f.defaults
			}
		}
	}
	for _, f := range roots {
		visit(f)
	}

	cfg := &Config{}
	l.decode(all, fileKeys, "", cfg)
	if n := all.get("shutdownTimeout"); n != nil {
		if v, ok := parseFloat(n.text); ok && !(v > 0) {
			l.fail(n.pos, "shutdownTimeout", spell(n, "shutdownTimeout")+" must be above 0 seconds, not "+quote(n.text), "remove the key to wait without a limit")
		}
	}
	cfg.Logging = l.logging(all)
	if e := all.find("cluster"); e != nil {
		l.clusterAt = e.pos
		cfg.Cluster = l.cluster(e.value)
		cfg.OnTrouble = l.hooks("cluster.onTrouble", e.value.get("onTrouble"))
	}
	cfg.Heartbeat = l.healthchecks("heartbeat", fileKeys, all.get("heartbeat"))
	l.startingDeadline = cfg.StartingDeadline
	l.electing = cfg.Cluster != nil && cfg.Cluster.ElectLeader
	l.self = l.selfOf(cfg.Cluster)
	l.secretEnv = secretVariables(jobs, all)
	cfg.Jobs = l.jobs(jobs)
	cfg.Web = l.web(all.get("web"))
	l.leaseRoom(cfg.Cluster, cfg.Jobs)
	l.noteMemoryVotes(cfg)
	l.warnOfOwed(cfg, jobs)
	machine := l.crontabs(all.find("crontabs"))
	cfg.Crontabs, cfg.AbsentAccounts = machine.roots, machine.absent
	for _, j := range machine.named(cfg.Jobs) {
		cfg.Jobs = append(cfg.Jobs, j.job)
		jobs = append(jobs, j.raw)
	}
	cfg.Files = slices.Sorted(maps.Keys(l.watched))
	if l.out.errors > 0 {
		return nil
	}
	cfg.JobSetID = JobSetID(cfg.Jobs)
	if l.sources.Explain {
		cfg.Explanation = explain(cfg, jobs, all)
	}
	return cfg
}

// place renders a position for messages.
func place(at pos) string {
	d := Diagnostic{Line: int(at.line)}
	if at.src != nil {
		d.File = at.src.name
	}
	return d.Position()
}
