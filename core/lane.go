package core

import "strings"

// Lane says where a state is kept: in the cluster's store, on this node's disk, or in memory. The value of a Lane is
// the prefix of the state's key.
//
// A chain can move to a different lane, for example during a Fallback. Only one lane at a time receives the chain's new
// firings, and a round that is already open finishes in the lane in which it began.
type Lane string

const (
	// Shared is the cluster's store, for Leader and PreferLeader jobs.
	Shared Lane = ""
	// Local is this node's own disk, for the jobs of a single agent and for jobs that run on every node.
	Local Lane = "\x01"
	// Alone is this agent's memory, for PreferLeader jobs and manual starts without a majority. See Fallback.
	Alone Lane = "\x02"
)

// Key returns the key of the state that is named after a job.
func (l Lane) Key(job JobID) string { return string(l) + string(job) }

// LaneOf returns the lane of a key.
func LaneOf(key string) Lane {
	prefix := Lane(key[:min(1, len(key))])
	if prefix == Local || prefix == Alone {
		return prefix
	}
	return Shared
}

// JobOf returns the job after which a key is named.
func JobOf(key string) JobID {
	return JobID(strings.TrimLeftFunc(key, func(r rune) bool { return r < ' ' }))
}
