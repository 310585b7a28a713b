package audit

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/api"
)

// Part is either the firings of a job that the nodes share, or its firings on a single node. Each part is audited
// separately, and [Sum] combines the results.
type Part struct {
	Job     string
	scope   *scope
	eras    []era
	changes []span
}

// Parts returns the parts of a job that may have firings in a period.
func (t *Timeline) Parts(job string, p Period) (parts []Part) {
	shared := false
	for _, s := range append([]*scope{t.cluster}, t.nodesOf[job]...) {
		if s.confined && shared { // A job of its own with that name must not change the result.
			continue
		}
		eras, changes := t.eras(job, s)
		if slices.ContainsFunc(eras, func(e era) bool { return !e.and(between(p.From, p.To)).empty() }) {
			parts = append(parts, Part{job, s, eras, changes})
			shared = shared || s == t.cluster
		}
	}
	return parts
}

// Jobs returns the jobs whose records the audit of the part needs: its own job, and the jobs before it in a chain.
func (p Part) Jobs() []string {
	jobs := []string{p.Job}
	for _, e := range p.eras {
		if e.After != "" {
			jobs = append(jobs, strings.Split(e.After, "\n")...)
		}
	}
	slices.Sort(jobs)
	return slices.Compact(jobs)
}

// Nodes returns the names that the node of the part has had. It returns nil if the nodes share the firings.
func (p Part) Nodes() []string { return slices.Sorted(maps.Keys(p.scope.names)) }

// maxListed bounds the findings of a job, and its periods that are not judged.
const maxListed = 100

// Sum combines results for one job, which cover different firings.
func Sum(job string, results []api.JobAudit) api.JobAudit {
	sum := api.JobAudit{Name: job}
	for _, r := range results {
		sum.Due += r.Due
		sum.Ran += r.Ran
		sum.Unknown += r.Unknown
		sum.Unaccounted += r.Unaccounted
		sum.Twice += r.Twice
		for cause, n := range r.Missed {
			addCause(&sum.Missed, cause, n)
		}
		for cause, n := range r.Skipped {
			addCause(&sum.Skipped, cause, n)
		}
		sum.Findings = append(sum.Findings, r.Findings[:min(len(r.Findings), maxListed-len(sum.Findings))]...)
		sum.NotJudged = append(sum.NotJudged, r.NotJudged...)
	}
	sum.NotJudged = limitPeriods(sum.NotJudged)
	return sum
}

func addCause(counts *map[string]int64, cause string, n int64) {
	if *counts == nil {
		*counts = make(map[string]int64)
	}
	(*counts)[cause] += n
}

// limitPeriods merges periods so that at most maxListed remain. It never merges pending firings with other firings, because
// pending firings are no reason for doubt.
func limitPeriods(periods []api.AuditPeriod) []api.AuditPeriod {
	if len(periods) <= maxListed {
		return periods
	}
	var pending, others []api.AuditPeriod
	for _, p := range periods {
		if p.Reason == reasonPending {
			pending = append(pending, p)
		} else {
			others = append(others, p)
		}
	}
	return append(mergeFrom(others, maxListed-2), mergeFrom(pending, 0)...)
}

// mergeFrom merges the periods from an index on into one period.
func mergeFrom(periods []api.AuditPeriod, i int) []api.AuditPeriod {
	if i >= len(periods) {
		return periods
	}
	merged := periods[i]
	for _, p := range periods[i+1:] {
		merged.From = slices.MinFunc([]api.Instant{merged.From, p.From}, compareInstants)
		merged.To = slices.MaxFunc([]api.Instant{merged.To, p.To}, compareInstants)
		merged.Count += p.Count
		if p.Node != merged.Node {
			merged.Node = ""
		}
		if p.Reason != merged.Reason {
			merged.Reason = "there are several reasons"
		}
	}
	return append(periods[:i], merged)
}

func compareInstants(a, b api.Instant) int { return cmp.Compare(a.Unix(), b.Unix()) }
