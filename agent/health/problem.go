package health

import (
	"crypto/sha256"
	"fmt"
	"maps"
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
	// Grace is how long the problem must last before it is worth a message.
	Grace time.Duration `json:"grace,omitempty"`
	// HostJob is set if Job belongs to Node alone.
	HostJob bool `json:"-"`
	// Past is set for a removed host, and a lost run that later runs have followed. It is
	// worth a message, but status does not show it.
	Past bool `json:"-"`

	// These decide which silences cover the problem of a job.
	PerHost bool     `json:"-"` // as in Facts
	Hosts   []string `json:"-"` // several if the problems of different hosts have the same key
}

// Quiet reports whether the problem is worth no message at present. If one was sent before, the problem stays open.
func (p *Problem) Quiet() bool { return p.RetryAhead || p.Tolerated || p.Drained || p.Silenced }

// IsEvent reports whether the problem is something that has happened once, and so needs no reminder or recovery.
func (p *Problem) IsEvent() bool { return p.Code == api.CodeMemberRemoved }

// List is what one node knows about the problems of all nodes at one instant.
type List struct {
	Problems []Problem
	// Partial is set while the node lacks records or a current view, so that any problem may be missing.
	Partial bool
	// Undecided has the keys, or their first parts, of problems that are neither seen nor known to be over.
	Undecided map[string]bool

	index      map[string]int        // of Problems, by key
	jobs       map[string][]standing // by name
	heldByJobs map[string]bool       // the rest of Undecided; see SetJobs
	hosts      []Host                // see SetHosts
}

// Add appends problems. Of those with one key, it keeps the first that is not Quiet.
func (l *List) Add(problems ...Problem) {
	if l.index == nil {
		l.index = make(map[string]int)
	}
	for _, p := range problems {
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

// HoldJob keeps all problems of a job on a host undecided.
func (l *List) HoldJob(job, host string) {
	for _, kind := range []string{api.ConditionStopped, api.ConditionFailing, api.ConditionMissed, api.ConditionOverdue} {
		l.Hold(kind, job, host)
	}
}

// Hold adds a key, or the first parts of keys, to Undecided.
func (l *List) Hold(parts ...string) {
	if l.Undecided == nil {
		l.Undecided = make(map[string]bool)
	}
	l.Undecided[Key(parts...)] = true
}

// IsOver reports whether a problem that is not among Problems has certainly ended.
func (l *List) IsOver(key string) bool {
	parts := strings.Split(key, keySeparator)
	for i := range parts {
		if prefix := Key(parts[:i+1]...); l.Undecided[prefix] || l.heldByJobs[prefix] {
			return false
		}
	}
	return !l.Partial
}

// keySeparator occurs in no name of a job or a node.
const keySeparator = "\t"

// Key joins the parts of an api.OpenProblem.Key, the most general one first.
func Key(parts ...string) string { return strings.Join(parts, keySeparator) }

// JobProblems is the part of a List that follows from the verdict on one job.
type JobProblems struct {
	Open []Problem
	// Transient is set if a finding can end or change without a new record of the job.
	Transient bool

	held     []string // for List.Undecided
	standing standing
}

// Problems returns the verdict as problems.
func (v Verdict) Problems() JobProblems {
	var l List
	l.addFindings(v)
	isTransient := func(f finding) bool { return !f.isResult() || f.hidden || f.isQuiet() }
	return JobProblems{
		Open: l.Problems, Transient: slices.ContainsFunc(v.findings, isTransient) || v.subject.Misdated,
		held: slices.Sorted(maps.Keys(l.Undecided)), standing: v.subject.standing(),
	}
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

// AddJob adds the problems of a job.
func (l *List) AddJob(job JobProblems) {
	l.Add(job.Open...)
	for _, key := range job.held {
		l.Hold(key)
	}
	if l.jobs == nil {
		l.jobs = make(map[string][]standing)
	}
	l.jobs[job.standing.name] = append(l.jobs[job.standing.name], job.standing)
}

// SetJobs adds a list that was built with AddJob, without changing it. It is called once.
func (l *List) SetJobs(jobs *List) {
	l.Problems = append(l.Problems, jobs.Problems...)
	l.jobs, l.heldByJobs = jobs.jobs, jobs.Undecided
}

func (l *List) addFindings(v Verdict) {
	s := v.subject
	for _, f := range v.findings {
		if f.covered || v.repeatsResult(&f) {
			l.Hold(s.keyOf(&f))
		} else {
			l.Add(s.problemOf(&f))
		}
		if f.Kind == api.ConditionFailing && f.Code != api.CodeInterrupted && !f.hidden {
			l.Hold(f.Kind, s.Name, s.scope(f.Node))               // earlier failures and losses end only with a success
			l.Hold(api.ConditionStopped, s.Name, s.scope(f.Node)) // the failure may stand for what its host lacks
		}
	}
	if !s.SwitchedOff {
		l.holdUnknown(s)
		l.holdOverdue(v)
	}
}

// holdUnknown keeps those problems of a job undecided whose end this node could not see.
func (l *List) holdUnknown(s subject) {
	if s.LastRun == nil || s.Misdated { // the node may lack the records
		l.Hold(api.ConditionFailing, s.Name, s.scope(s.Host))
		l.Hold(api.ConditionMissed, s.Name, s.scope(s.Host))
	}
	for _, run := range s.RunningOn { // after a restart, it takes some time to find that its node is still silent
		l.Hold(api.ConditionFailing, s.Name, s.scope(run.Node), lossID(run.ID, run.Firing, run.Attempt))
	}
	for _, p := range s.Places {
		if p.Down && s.PerHost {
			l.HoldJob(s.Name, p.Name)
		}
	}
}

// repeatsResult reports whether a finding only predicts the failure or the miss that another one already has.
func (v Verdict) repeatsResult(f *finding) bool {
	predicts := f.Code == api.CodeNoNode || f.Code == api.CodeHostDown || f.Code == api.CodeNotReady
	return f.Kind == api.ConditionStopped && predicts && slices.ContainsFunc(v.findings, func(other finding) bool {
		isSent := !other.hidden && !other.isQuiet()
		return other.isResult() && isSent && other.Node == f.Node
	})
}

// isResult reports whether a finding is about a run or a firing, so that waiting would not change it.
func (f *finding) isResult() bool {
	return f.Kind == api.ConditionFailing || f.Kind == api.ConditionMissed
}

// hasProblemsByHost reports whether each host of the job has its own problems. That needs host names that do not change.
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

func (s subject) keyOf(f *finding) string {
	key := Key(f.Kind, s.Name, s.scope(f.Node))
	switch {
	case f.loss != "":
		return Key(key, boundedPart(f.loss))
	case f.Kind == api.ConditionOverdue:
		return Key(key, boundedPart(f.Code))
	}
	return key
}

// interruptedGrace allows for an upgrade in place, and for a brief loss of the connection.
const interruptedGrace = 30 * time.Second

func (s subject) problemOf(f *finding) Problem {
	p := Problem{HostJob: s.Host != "", Past: f.hidden, OpenProblem: api.OpenProblem{
		Key: s.keyOf(f), Kind: f.Kind, Code: f.Code, Job: s.Name, Jobs: f.Blocks, Node: f.Node, Since: f.since,
		Cause: f.Detail, RunID: f.RunID, Repair: s.repairOf(&f.Condition),
		RetryAhead: f.retryAhead, Tolerated: f.tolerated, Drained: f.drained,
	}}
	p.PerHost = s.PerHost
	p.Hosts = []string{s.affectedHost(f.Node)}
	switch {
	case f.Code == api.CodeInterrupted:
		p.Grace = interruptedGrace
	case f.isResult():
	case f.overdue, f.Code == CodeClock:
		p.Grace = overdueGrace
	default:
		p.Grace = DefaultGrace
	}
	return p
}
