package httpapi

import (
	"errors"
	"iter"
	"net/http"
	"strings"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/jobset"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/archive"
)

// This file handles the requests that select jobs by patterns and labels.

// maxPatterns is how many names or patterns a request can have. Each is compared with every job.
const maxPatterns = 1000

// selection reads a parameter with names or patterns, and the parameter label. Both can be repeated.
func (p *params) selection(name string) jobset.Selection {
	var patterns []string
	for _, pattern := range p.Values[name] {
		if pattern != "" {
			p.require(election.Printable(pattern, maxPattern), name+" must be a job name or pattern of at most 256 printable characters")
			patterns = append(patterns, pattern)
		}
	}
	p.require(len(patterns) <= maxPatterns, "a request can have at most 1,000 names or patterns")
	selection, err := jobset.Parse(patterns, p.Values["label"])
	p.require(err == nil, errorText(err))
	return selection
}

// targetText checks the jobs of a pause or a silence, and returns the text under which they are stored. Labels without a
// pattern narrow all jobs. Labels can change, so the pattern alone must stay within the jobs of the token.
func targetText(t *token, pattern string, labels map[string]string) (string, error) {
	if pattern == "" && len(labels) > 0 {
		pattern = "*"
	}
	text := jobset.Target{Pattern: pattern, Labels: labels}.String()
	switch err := jobset.CheckLabels(labels); {
	case t.jobs != "" && len(labels) > 0 && !t.sees(pattern):
		return "", bareError(http.StatusForbidden, "this token is limited to some jobs, so labels need a pattern within these jobs")
	case t.jobs != "" && (pattern == "" || !t.sees(pattern)):
		return "", errLimited
	case err != nil:
		return "", badRequest(err.Error())
	case jobset.TargetOf(text).Pattern != pattern:
		return "", badRequest("a job name pattern must not contain " + quoteName(jobset.LabelsMark))
	case len(labels) > 0 && !election.Printable(text, maxPattern):
		return "", badRequest("the pattern and the labels must have at most 256 printable characters in total")
	case text != "" && !election.Printable(text, maxPattern):
		return "", badRequest("the job name pattern must have at most 256 printable characters")
	}
	return text, nil
}

// seesTarget is sees for the result of targetText.
func (t *token) seesTarget(text string) bool { return t.sees(jobset.TargetOf(text).Pattern) }

// targetFilter is filter for the results of targetText.
func (t *token) targetFilter() func(text string) bool {
	if t.jobs == "" {
		return nil
	}
	return t.seesTarget
}

// labelsOfJobs yields the name and the labels of each job of any host that a token may see.
func (c catalog) labelsOfJobs(t *token) iter.Seq2[string, map[string]string] {
	return func(yield func(string, map[string]string) bool) {
		jobs := c.local.Config().Jobs
		jobs = jobs[:len(jobs):len(jobs)]
		for _, other := range c.OfOtherHosts() {
			jobs = append(jobs, other.Job)
		}
		for _, job := range jobs {
			if t.sees(job.Name) && !yield(job.Name, job.Labels) {
				return
			}
		}
	}
}

// mayAffect reports whether a pause or a silence covers a job of a token. An empty pattern stands for the jobs of a host.
func (c catalog) mayAffect(t *token, target jobset.Target) bool {
	if target.Pattern == "" {
		return true
	}
	for name, labels := range c.labelsOfJobs(t) {
		if target.Matches(name, labels) {
			return true
		}
	}
	return false
}

// checkTarget checks the jobs and the node of a new pause or silence. text is from targetText, and node may be "". It
// returns a warning if no job is covered yet.
func (c catalog) checkTarget(t *token, text, node string) (warning string, err error) {
	target := jobset.TargetOf(text)
	if text != "" {
		warning, err = target.Selection().Check(c.labelsOfJobs(t))
	}
	if unknown, ok := errors.AsType[*jobset.UnknownError](err); ok && unknown.Label != "" {
		return "", bareError(http.StatusNotFound, "no job has the label "+quoteName(unknown.Label))
	} else if ok {
		return "", bareError(http.StatusNotFound, "no job matches "+quoteName(unknown.Name))
	}
	if node != "" && !c.KnowsHost(node) {
		return "", bareError(http.StatusNotFound, "no node "+quoteName(node)+" is known; this node is "+quoteName(c.local.Name()))
	}
	return warning, nil
}

// joinWarnings joins two warnings, either of which may be "".
func joinWarnings(first, second string) string {
	return strings.TrimSuffix(strings.TrimPrefix(first+"; "+second, "; "), "; ")
}

// narrowByLabels limits a query to the records of the jobs that have some labels now.
func (c catalog) narrowByLabels(q *archive.Query, labels map[string]string) {
	if len(labels) == 0 {
		return
	}
	names := make(map[string]bool)
	selected := make(map[history.HostJob]bool) // Node is "" for a job of this node.
	for _, job := range c.local.Config().Jobs {
		if jobset.HasLabels(job.Labels, labels) {
			names[job.Name], selected[history.HostJob{Job: job.Name}] = true, true
		}
	}
	for _, other := range c.OfOtherHosts() {
		if jobset.HasLabels(other.Job.Labels, labels) {
			names[other.Job.Name], selected[history.HostJob{Node: other.Host, Job: other.Job.Name}] = true, true
		}
	}
	allowed, self, isCluster := q.Allow, c.local.Name(), c.local.Config().Cluster != nil
	q.Allow = func(job string) bool { return names[job] && (allowed == nil || allowed(job)) }
	q.AllowRecord = func(r history.Record, job string) bool {
		if isCluster && r.IsOfHostJob() && r.Node() != self {
			return selected[history.HostJob{Node: r.Node(), Job: job}]
		}
		return selected[history.HostJob{Job: job}]
	}
}
