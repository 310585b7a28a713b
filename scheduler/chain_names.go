package scheduler

import (
	"slices"
	"time"
)

// ChainNames returns, for each job of a configuration, the name under which the state of its chain is stored.
func ChainNames(jobs []*Job) map[string]string {
	names := make(map[string]string, len(jobs))
	for _, c := range chainsOf(jobs) {
		for _, e := range c.members {
			names[e.name] = c.name
		}
	}
	return names
}

// Delays returns the splay delay of each job on the given node. It returns nil if no job uses splay.
func Delays(jobs []*Job, node string) map[string]time.Duration {
	return splayByJob(jobs, func(c *jobChain) time.Duration { return c.delayOn(node) })
}

// Splays returns the upper bound of each job's splay delay on any node.
func Splays(jobs []*Job) map[string]time.Duration {
	return splayByJob(jobs, func(c *jobChain) (bound time.Duration) {
		for _, e := range c.firsts {
			bound = max(bound, e.job.Splay)
		}
		return bound
	})
}

func splayByJob(jobs []*Job, of func(*jobChain) time.Duration) map[string]time.Duration {
	if !slices.ContainsFunc(jobs, func(j *Job) bool { return j.Splay > 0 }) {
		return nil
	}
	delays := make(map[string]time.Duration)
	for _, c := range chainsOf(jobs) {
		delay := of(c)
		for _, e := range c.members {
			delays[e.name] = delay
		}
	}
	return delays
}

// delayOn is splayOn as a duration.
func (c *jobChain) delayOn(node string) time.Duration {
	return time.Duration(c.splayOn(node)) * time.Millisecond
}

// chainsOf divides jobs into chains as a dispatcher would.
func chainsOf(jobs []*Job) []*jobChain {
	p := &jobTable{byName: make(map[string]*trackedJob, len(jobs))}
	for _, job := range jobs {
		e := &trackedJob{name: job.Name, job: job}
		p.byName[job.Name] = e
		p.jobs = append(p.jobs, e)
	}
	p.link()
	return p.chains
}
