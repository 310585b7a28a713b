package core

// assignersOf returns the jobs whose states must assign a firing of a job to this chain.
//
// Version 0.10 knows no IDs, so it runs a renamed job from the state that is named after the present name. While such a
// node can return, that state assigns the firings too. Without it, the result would be only the job itself.
func (c *Chain) assignersOf(job JobID) []JobID {
	if j := c.job(job); j != nil && j.NamingKey != "" && j.NamingKey != job {
		return []JobID{job, j.NamingKey}
	}
	return []JobID{job}
}
