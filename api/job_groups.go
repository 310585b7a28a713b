package api

import "context"

// GroupedJobs is the response to GET /job-groups. Its size depends little on the number of healthy hosts.
type GroupedJobs struct {
	// Jobs lists the jobs of all nodes, except the jobs of a group that are on another node and have no condition. Neither
	// list may be nil when encoded.
	Jobs   []Job      `json:"jobs"`
	Groups []JobGroup `json:"groups"`
}

// JobGroup sums up the Local jobs and crontab entries that six or more hosts have under one name.
type JobGroup struct {
	Name  string   `json:"name"`
	Hosts []string `json:"hosts"`
	// Sample is the job of one of the hosts. If possible, it is the healthy job that has run last.
	Sample          Job  `json:"sample"`
	SchedulesDiffer bool `json:"schedules_differ,omitempty"`
	Running         int  `json:"running"` // on how many hosts
}

// GroupedJobs returns the jobs of all nodes, with a summary in place of the jobs that many hosts have.
func (c *Client) GroupedJobs(ctx context.Context) (GroupedJobs, error) {
	return get[GroupedJobs](ctx, c, "/job-groups")
}
