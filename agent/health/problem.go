package health

import (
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
	Grace time.Duration
	// HostJob is set if Job belongs to Node alone.
	HostJob bool
}

// Quiet reports whether the problem is worth no message at present. If one was sent before, the problem stays open.
func (p *Problem) Quiet() bool { return p.RetryAhead || p.Tolerated || p.Drained }

// List is what one node knows about the problems of all nodes at one instant.
type List struct {
	Problems []Problem
	// Partial is set while the node lacks records or a majority, so that any problem may be missing.
	Partial bool
	// Undecided has the keys, or their first parts, of problems that are neither seen nor known to be over.
	Undecided map[string]bool
}

// IsOver reports whether a problem that is not among Problems has certainly ended.
func (l *List) IsOver(key string) bool {
	parts := strings.Split(key, keySeparator)
	for i := range parts {
		if l.Undecided[Key(parts[:i+1]...)] {
			return false
		}
	}
	return !l.Partial
}

// keySeparator occurs in no name of a job or a node.
const keySeparator = "\t"

// Key joins the parts of an api.OpenProblem.Key, the most general one first.
func Key(parts ...string) string { return strings.Join(parts, keySeparator) }

// ProblemsOf returns the conditions of a judged job that are problems.
func ProblemsOf(job *api.Job) (problems []Problem) {
	for _, c := range job.Health.Conditions {
		if !slices.Contains([]string{api.ConditionStopped, api.ConditionFailing, api.ConditionMissed, api.ConditionOverdue}, c.Kind) {
			continue
		}
		p := Problem{HostJob: job.Host != "", OpenProblem: api.OpenProblem{
			Key: Key(c.Kind, job.Name, job.Host), Kind: c.Kind, Code: c.Kind, Job: job.Name, Node: job.Host,
			Since: c.At, Cause: c.Detail, Repair: c.Advice + ": " + c.Command,
		}}
		switch last := job.LastRun; {
		case c.Kind == api.ConditionStopped, c.Kind == api.ConditionOverdue:
			p.Grace = DefaultGrace
		case !c.At.IsZero():
			p.Node = last.Node
			p.RunID = last.ID
			p.RetryAhead = !last.RetryAt.IsZero()
			p.LastLines = slices.Collect(strings.Lines(job.LastError))
		}
		problems = append(problems, p)
	}
	return problems
}
