package httpapi

import (
	"github.com/yacron2/yacron2/agent/inspect"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/archive"
)

// The history resolves the names of this node's jobs. This file does it for the own jobs of other hosts, whose former
// names only those hosts know. They publish the names with their jobs.

// recordsOf returns a query for the records of one job.
func recordsOf(job scheduler.JobStatus) archive.Query {
	isJob := func(name string) bool { return name == job.Job.Name }
	return archive.Query{Job: job.Job.Name, Allow: isJob, RenamedOnHosts: renamedOnHosts(job)}
}

// includeFormerNames extends a query to the former names of the other hosts' jobs that it selects.
func (c catalog) includeFormerNames(q *archive.Query) {
	if q.Job == "" && q.Node == "" { // This query would have to read the jobs of all hosts.
		return
	}
	selects := func(host, name string) bool { return (q.Node == "" || host == q.Node) && q.SelectsJob(name) }
	q.RenamedOnHosts = renamedOnHosts(c.SomeOfOtherHosts(selects)...)
}

// renamedOnHosts returns the value of archive.Query.RenamedOnHosts for some jobs.
func renamedOnHosts(jobs ...scheduler.JobStatus) map[history.HostJob]string {
	present := make(map[history.HostJob]string)
	for _, job := range jobs {
		for _, name := range formerNamesOnHost(job) {
			present[history.HostJob{Node: job.Host, Job: name}] = job.Job.Name
		}
	}
	return present
}

// formerNamesOnHost returns the former names of a job if it belongs to another host.
func formerNamesOnHost(job scheduler.JobStatus) []string {
	if job.Host == "" {
		return nil
	}
	return inspect.FormerNames(job)
}
