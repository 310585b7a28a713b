package config

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/agent/config/crontab"
	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/lease/kubernetes/packed"
	"github.com/yacron2/yacron2/scheduler/jobfiles"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

// jobReader builds jobs. It holds the settings that they depend on, and what many of them share.
type jobReader struct {
	*decoder
	cfg         *Config                    // the result so far
	nodeName    string                     // see Sources
	dataDir     string                     // see Sources
	starting    bool                       // see Sources
	onlyJob     string                     // see Sources
	defaultJob  jobspec.Job                // with the built-in defaults
	secretEnv   []string                   // variables of the agent that hold secrets, sorted
	sourceEnv   map[string]jobspec.Secrecy // the subset of secretEnv that secret keys are read from
	withheldEnv []string                   // secretEnv and the variables that only look like secrets, sorted
	serviceEnv  []string                   // variables of the agent that no job inherits, sorted
	limits      definedLimits

	analyzedScripts memo[scriptUse, analyzedScript]
	scriptTexts     memo[scriptLanguage, *jobspec.ScriptText]

	lacksVersion bool            // jobs can be applied, but no version was read
	withheld     map[string]bool // see withheldJobs

	inAgent          bool                   // an agent is starting or reloading, as opposed to a command that checks the files
	earlierEnvFiles  map[string]envFile     // of Sources.Previous, by path
	outdatedEnvFiles map[string]fileProblem // see reportOutdatedEnvFiles

	mailedEntries map[tree.Pos]crontab.Entry // see mailCopiedEntry

	shipper        *shipper
	sets           memo[shippedSet, *jobfiles.Set]
	matchedSecrets memo[shippedSet, *fileProblem]
	schedules      *scheduleCache
	excepted       exceptions
	envFiles       memo[string, envFile]
	entries        [32]tree.Entry // of jobBuilder.all, reused for each job
	lastNames      variableList
	lastEnv        sharedEnv
	lastRunAs      *Account            // consecutive jobs with the same account share it
	checkedZone    bool                // see checkLocalZone
	checkedLimits  map[string]bool     // see checkLimit
	checkedSecrets map[*tree.Node]bool // see checkSecretFile
}

// read builds the jobs of all files and checks the rules that involve several of them.
func (jr *jobReader) read(raw []rawJob) {
	jr.cfg.Jobs = make([]*jobspec.Job, len(raw))
	jr.withheld = jr.withheldJobs(raw)
	jr.shipper.enforceLimits(raw)
	byName := make(map[string]*rawJob, len(raw))
	for i := range raw {
		r := &raw[i]
		jr.cfg.Jobs[i] = jr.build(r)
		if first := byName[r.job.Name]; first == nil {
			byName[r.job.Name] = r
		} else if r.job.Name != "" {
			hint := "rename one of them"
			if r.own.Src.Dialect == tree.Crontab {
				hint = "crontab jobs are named after their file and line: rename one of the files"
			}
			if bundleOf(r.own.Src) != bundleOf(first.own.Src) {
				hint = "define the job either in the host's configuration or in the applied files, not in both"
			}
			jr.Add(r.own.Get("name").Pos, Diagnostic{Severity: Error, Job: r.job.Name, Key: "name",
				Message: "duplicate job name, first defined at " + fileLine(first.own.Get("name").Pos), Hint: hint})
		}
	}
	jr.reportOutdatedEnvFiles()
	jr.checkRenames(raw, byName)
	c := chains{jobReader: jr, byName: byName, done: map[*rawJob]bool{}, detached: map[*rawJob]string{}}
	for i := range raw {
		c.link(&raw[i])
	}
	c.precedence = map[[2]string]bool{}
	for i := range raw {
		c.checkSources(&raw[i])
		jr.noteLongPoll(&raw[i])
		jr.noteSkippedSteps(&raw[i], byName)
	}
	assignEntryIDs(raw)
	jobspec.Link(jr.cfg.Jobs)
	warnSimultaneous(jr.collector, raw)
}

// warnSimultaneous warns if at least ten jobs, and more than a quarter of all, start at one instant.
// A job that uses a limit does not count, because the limit decides how many start.
func warnSimultaneous(out *collector, raw []rawJob) {
	groups := map[schedule.Key][]*tree.Node{}
	total := 0
	for _, r := range raw {
		if j := r.job; j.Schedule != nil && len(j.After) == 0 && j.Enabled && j.Schedule.Timed() {
			total++
			if key := j.Schedule.Key(j.Timezone); j.Schedule.FixedTime() && j.Splay == 0 && len(j.Uses) == 0 {
				groups[key] = append(groups[key], r.own)
			}
		}
	}
	for _, jobs := range groups {
		if n := len(jobs); n >= 10 && 4*n > total {
			out.Warn(jobs[0].Get("schedule").Pos, "jobs", fmt.Sprintf("%d of %d jobs start at the same instant as this job", n, total), "spread them over several minutes, or give them a limit with uses")
		}
	}
}

// namesDataDir reports whether the files or the command line name a data directory.
func (jr *jobReader) namesDataDir() bool { return jr.cfg.DataDir != "" || jr.dataDir != "" }

// leaseRoom warns if a Kubernetes Lease may lack room for the states. Their size is only an estimate.
func (l *loader) leaseRoom() {
	var names []string
	schedules, before := map[[2]string]bool{}, map[string]string{}
	for _, j := range l.cfg.Jobs {
		if j.Enabled && j.ClusterPolicy != election.EveryNode && j.Schedule != nil && !j.Schedule.Reboot() {
			names, schedules[[2]string{j.Schedule.Canonical(), j.Timezone}] = append(names, j.Name), true
			if len(j.After) > 0 {
				before[j.Name] = j.After[0]
			}
		}
	}
	if size := packed.Estimate(names, before, len(schedules)); size > packed.Limit {
		message := fmt.Sprintf("%d Leader and PreferLeader jobs need about %d KiB, and a Kubernetes Lease holds %d KiB: the jobs that do not fit will not run",
			len(names), (size+1023)>>10, packed.Limit>>10)
		l.Warn(l.clusterAt, "cluster.backend", message,
			"shorten the job names, divide the jobs among clusters with different leaseNames, or use another backend")
	}
}

// chains gives each job with `after` the schedule of its chain, and reports those that can't be part of one.
type chains struct {
	*jobReader
	byName map[string]*rawJob
	done   map[*rawJob]bool // false while the job is on path
	path   []string         // from a job to its dependencies

	detached   map[*rawJob]string // the arguments of detach
	precedence map[[2]string]bool // the results of precedes
}

// link gives a job the schedule of the jobs before it, and returns whether it has one.
func (c *chains) link(r *rawJob) bool {
	job, n := r.job, r.own.Get("after")
	if n == nil || c.done[r] {
		return job.Schedule != nil
	}
	c.done[r], c.path = false, append(c.path, job.Name)
	defer func() { c.done[r], c.path, c.InJob = true, c.path[:len(c.path)-1], "" }()
	refuse := func(message, hint string) bool {
		c.InJob = job.Name
		c.Fail(n.Pos, "after", message, hint)
		return false
	}
	switch {
	case r.own.Get("schedule") != nil:
		return refuse("schedule and after are mutually exclusive", "remove one of the keys")
	case len(job.After) == 0:
		return refuse("after is an empty list", "list the jobs that this one depends on, or set a schedule")
	}
	dag := "" // of the jobs before it
	for _, name := range job.After {
		dependency := c.byName[name]
		if dependency == nil && c.lacksVersion && !job.Local { // a Local job cannot follow an applied one
			c.detach(r, name)
			return true
		}
		if dependency == nil {
			return refuse("unknown job "+diag.Quote(name), suggest(c.collector, name, c.byName, ""))
		}
		if done, visited := c.done[dependency]; visited && !done {
			cycle := append(slices.Clone(c.path[slices.Index(c.path, name):]), name)
			slices.Reverse(cycle)
			return refuse("dependency cycle: "+strings.Join(cycle, " -> "), "break the cycle by removing one of these jobs from an after list")
		}
		if !c.link(dependency) {
			return false // reported there
		}
		if missing, ok := c.detached[dependency]; ok {
			c.detach(r, missing)
			return true
		}
		before := dependency.job
		switch {
		case job.Enabled && !before.Enabled && before.DisabledReason == "":
			return refuse(diag.Quote(name)+" is disabled, so this job would never run", "disable this job too, or remove "+diag.Quote(name)+" from after")
		case before.Schedule.Reboot():
			return refuse(diag.Quote(name)+" runs @reboot and cannot start a chain", "give it a time-based schedule, or schedule: manual")
		case before.Local != job.Local:
			return refuse("only one of this job and "+diag.Quote(name)+" is Local, and a chain cannot mix Local with other policies", "give them the same clusterPolicy")
		case (before.ClusterPolicy == election.EveryNode) != (job.ClusterPolicy == election.EveryNode):
			return refuse("this job and "+diag.Quote(name)+" must either both run on every node or both on a single node", "give them the same clusterPolicy")
		case dag != "" && before.DAG != "" && dag != before.DAG:
			return refuse("the job depends on tasks of the DAGs "+diag.Quote(dag)+" and "+diag.Quote(before.DAG)+", which run independently of each other", "list jobs from one chain only")
		case job.Schedule != nil && (job.Schedule.Canonical() != before.Schedule.Canonical() || job.Timezone != before.Timezone):
			return refuse(diag.Quote(job.After[0])+" and "+diag.Quote(name)+" belong to different chains: their schedules differ", "list jobs from one chain only")
		}
		dag = cmp.Or(dag, before.DAG)
		job.Schedule, job.DayMatch, job.UTC, job.Timezone, job.Location = before.Schedule, before.DayMatch, before.UTC, before.Timezone, before.Location
	}
	job.ScheduleText = "after " + strings.Join(job.After, ", ")
	// Its rounds are queued and run in order, like missed firings.
	job.OnMissed, job.MissedWithin, job.CatchupJitter = jobspec.MissedRunAll, 0, 0
	c.InJob = job.Name
	c.noEffect(r.own, "", "on a job with after", "set this key on the first job of the chain",
		"onMissed", "startingDeadlineSeconds", "catchupJitterSeconds", "dayMatch", "timezone", "utc")
	return true
}
