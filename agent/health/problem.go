package health

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
)

// DefaultGrace is the Problem.Grace that allows for a restart or a rollout.
const DefaultGrace = 5 * time.Minute

// Problem is an entry of the list that status shows and onProblem sends.
type Problem struct {
	api.OpenProblem
	// Grace is how long the problem must last before it triggers a notification.
	Grace time.Duration `json:"grace,omitempty"`
	// HostJob is set if Job belongs to Node alone.
	HostJob bool `json:"-"`
	// Past is set for a removed host or job, and for a result that later runs have just replaced. Such a
	// problem triggers a notification, but status does not show it.
	Past bool `json:"-"`

	// RecordedAt is when the failure or the miss was recorded. It is set only if a success has ended the problem, perhaps
	// before its notification was sent.
	RecordedAt time.Time `json:"-"`
	// ReportedByHook is set if a hook of the job or cron mail reports the same event.
	ReportedByHook bool `json:"-"`

	// These decide which silences cover the problem of a job.
	PerHost bool     `json:"-"` // See Policy.PerHost.
	Hosts   []string `json:"-"` // Hosts has several entries if the problems of different hosts have the same key.

	OfVoter     bool `json:"-"` // The problem is that a voter is missing.
	FoldedHosts int  `json:"-"` // FoldedHosts is the number of hosts, if Fold has combined several.

	RecordedLine string `json:"-"` // RecordedLine is api.Run.ErrorLine of the run. Use ErrorLine to read it.
}

// Quiet reports whether the problem should not trigger a notification at present. If a notification
// was sent before, the problem stays open.
func (p *Problem) Quiet() bool {
	return p.RetryAhead || p.Tolerated || p.Drained || p.Silenced || !p.AlertAt.IsZero()
}

// IsEvent reports whether the problem is something that has happened once, and so needs no reminder or recovery.
func (p *Problem) IsEvent() bool {
	return slices.Contains([]string{api.CodeMemberRemoved, api.CodeJobRemoved, api.CodeFileEmptied, api.CodeOrderUnfinished}, p.Code)
}

// List is what one node knows about the problems of all nodes at one instant.
type List struct {
	Problems []Problem
	// Partial is set while the node lacks records or a current view, so that any problem may be missing.
	Partial bool

	index         map[string]int         // index maps each key to its position in Problems.
	jobs          map[string][]jobStatus // jobs is indexed by the name of the job.
	unknown       map[string]bool        // unknown is indexed by key, and is false for a check that is known to pass.
	unknownOfJobs map[string]bool        // unknownOfJobs is like unknown, for the checks of SetJobs.
	chains        chainGraph
	hosts         []Host // See SetHosts.
}

// Add appends problems. If several problems have the same key, it keeps the first that is not Quiet.
func (l *List) Add(problems ...Problem) {
	if l.index == nil {
		l.index = make(map[string]int)
	}
	for _, p := range problems {
		if p.Kind == api.KindTrouble {
			p.Group = p.groupOf(p.Cause)
		}
		i, known := l.index[p.Key]
		if !known {
			l.index[p.Key] = len(l.Problems)
			l.Problems = append(l.Problems, p)
			continue
		}
		hosts := slices.Concat(l.Problems[i].Hosts, p.Hosts)
		if l.Problems[i].Quiet() && !p.Quiet() {
			l.Problems[i] = p
		}
		l.Problems[i].Hosts = hosts
	}
}

// AddChecks adds the problems of failing checks, and notes the other checks.
func (l *List) AddChecks(checks ...Check) {
	for _, check := range checks {
		if check.State == Failing {
			l.Add(*check.Problem)
			continue
		}
		if l.unknown == nil {
			l.unknown = make(map[string]bool)
		}
		l.unknown[check.Key] = l.unknown[check.Key] || check.State == Unknown
	}
}

// IsResolved reports whether the check of a problem that is not among Problems is passing.
func (l *List) IsResolved(key string) bool {
	if isUnknown, isListed := l.unknownOfJobs[key]; isListed && !isUnknown {
		return !l.Partial
	}
	parts := strings.Split(key, keySeparator)
	for i := range parts {
		if prefix := Key(parts[:i+1]...); l.unknown[prefix] || l.unknownOfJobs[prefix] {
			return false
		}
	}
	return !l.Partial
}

// keySeparator cannot occur in the name of a job or a node.
const keySeparator = "\t"

// Key joins the parts of an api.OpenProblem.Key, the most general one first.
func Key(parts ...string) string { return strings.Join(parts, keySeparator) }

// FirstName returns the name under which the problem's job is tracked, which a rename does not change. It is "" if the
// problem has no job.
func (p *Problem) FirstName() string {
	if parts := strings.Split(p.Key, keySeparator); p.Job != "" && len(parts) > 1 {
		return parts[1]
	}
	return p.Job
}

// boundedPart replaces a long part of a key with its hash. Another node may have chosen the part, and the key of a
// problem becomes a key in history.db.
func boundedPart(part string) string {
	const longest = 512
	if len(part) > longest {
		return fmt.Sprintf("%x", sha256.Sum256([]byte(part)))
	}
	return part
}

// AddJob adds the checks of a job.
func (l *List) AddJob(job JobChecks) {
	l.AddChecks(job.Checks...)
	if l.jobs == nil {
		l.jobs = make(map[string][]jobStatus)
	}
	for _, name := range slices.Compact([]string{job.status.name, job.status.nameInKeys}) {
		l.jobs[name] = append(l.jobs[name], job.status)
	}
	if job.link != nil {
		l.chains.add(job.link)
	}
}

// SetJobs adds a list that was built with AddJob, without changing that list. It may be called only once.
func (l *List) SetJobs(jobs *List) {
	l.Problems = append(l.Problems, jobs.Problems...)
	l.jobs, l.unknownOfJobs, l.chains = jobs.jobs, jobs.unknown, jobs.chains
}

// isResult reports whether a condition is about a run or a firing, so that waiting would not change it.
func (f *condition) isResult() bool {
	return f.Kind == api.ConditionFailing || f.Kind == api.ConditionMissed
}

// hasProblemsByHost reports whether each host of the job has its own problems. This requires host
// names that do not change.
func (s subject) hasProblemsByHost() bool {
	namesChange := s.Alone || s.Pods && s.Host == ""
	return s.PerHost && !namesChange
}

// scope returns the part of a key that tells the hosts of a job apart, or "".
func (s subject) scope(node string) string {
	if s.hasProblemsByHost() {
		return node
	}
	return ""
}

// nameInKeys returns the name under which the job's problems are tracked.
func (s subject) nameInKeys() string { return cmp.Or(s.FirstName, s.Name) }

func (s subject) keyOf(f *condition) string {
	key := Key(f.Kind, s.nameInKeys(), s.scope(f.Node))
	switch {
	case f.loss != "":
		return Key(key, boundedPart(f.loss))
	case f.Kind == api.ConditionOverdue, f.Code == api.CodeUndone, f.Code == api.CodeCleanup:
		return Key(key, boundedPart(f.Code))
	}
	return key
}

// interruptedGrace allows for an upgrade in place, and for a brief loss of the connection.
const interruptedGrace = 30 * time.Second

func (s subject) problemOf(f *condition) Problem {
	p := Problem{HostJob: s.Host != "", Past: f.hidden, OpenProblem: api.OpenProblem{
		Key: s.keyOf(f), Kind: f.Kind, Code: f.Code, Job: s.Name, Jobs: f.Blocks, Node: f.Node, Since: f.since,
		Cause: f.Detail, RunID: f.RunID, Repair: s.repairOf(&f.Condition),
		Group: f.Group, FirstLines: f.firstLines, LastLines: f.lastLines,
		RetryAhead: f.retryAhead, Tolerated: f.tolerated, Drained: f.drained, AlertAt: f.AlertAt,
	}}
	p.RecordedLine = f.ErrorLine
	if f.hidden && f.loss == "" {
		p.RecordedAt = f.recordedAt
	}
	p.ReportedByHook = s.isReportedByHook(f)
	p.PerHost = s.PerHost
	p.Hosts = []string{s.affectedHost(f.Node)}
	switch {
	case f.Code == api.CodeInterrupted && s.Definition.Retry.Interrupted && !s.hasLostAfter():
		p.Grace = DefaultGrace // The run is retried if its machine returns from a reboot.
	case f.Code == api.CodeInterrupted:
		p.Grace = interruptedGrace
	case f.isResult():
	case f.overdue, f.Code == api.CodeSLA, f.Code == api.CodeLongRun, f.Code == api.CodeSkipped, f.Code == CodeClock:
		p.Grace = overdueGrace
	default:
		p.Grace = DefaultGrace
	}
	return p
}
