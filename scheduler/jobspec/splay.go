package jobspec

import (
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"time"
)

// SplayOn returns how long a node delays the job's scheduled starts. The delay is a whole number of seconds
// below Splay. It depends only on Splay, the job name and the node name, so any node can compute the delay of
// any other node.
func (j *Job) SplayOn(node string) time.Duration {
	seconds := int64(j.Splay / time.Second)
	if seconds <= 0 {
		return 0
	}
	sum := sha256.Sum256([]byte(j.Name + "\x00" + node))
	return time.Duration(int64(binary.BigEndian.Uint32(sum[:]))%seconds) * time.Second
}

// SplayOn returns how long a node delays the firings of the chain: the longest delay of its first jobs.
func (c *Chain) SplayOn(node string) (delay time.Duration) {
	for _, job := range c.Firsts {
		delay = max(delay, job.SplayOn(node))
	}
	return delay
}

// Delays returns the splay delay of each job on the given node. It returns nil if no job uses splay.
func Delays(jobs []*Job, node string) map[string]time.Duration {
	return splayByJob(jobs, func(c *Chain) time.Duration { return c.SplayOn(node) })
}

// Splays returns the upper bound of each job's splay delay on any node.
func Splays(jobs []*Job) map[string]time.Duration {
	return splayByJob(jobs, func(c *Chain) (bound time.Duration) {
		for _, job := range c.Firsts {
			bound = max(bound, job.Splay)
		}
		return bound
	})
}

func splayByJob(jobs []*Job, of func(*Chain) time.Duration) map[string]time.Duration {
	if !slices.ContainsFunc(jobs, func(j *Job) bool { return j.Splay > 0 }) {
		return nil
	}
	delays := make(map[string]time.Duration)
	for _, c := range Chains(jobs) {
		delay := of(c)
		for _, job := range c.Members {
			delays[job.Name] = delay
		}
	}
	return delays
}
