package core

import "slices"

// JobID identifies a job in states, journals and plans. It is the name that the job had first, and a rename does not
// change it. All nodes therefore compete for the same state, whichever name they have loaded.
type JobID string

// Naming says which job a name belongs to. It is stored in the state in which a node would look for a job of that name,
// so a node that has never seen the rename finds it before it plans the job. The JSON field names are stored.
type Naming struct {
	Name string `json:"name"`
	ID   JobID  `json:"id"`
	// Key is the job whose state stores the naming. It equals Name, unless that is the ID of a different job.
	Key JobID `json:"key"`
	// From is the name that the job had before, or "" for a new job.
	From string `json:"from,omitempty"`
	// At is when the job got the name, or when it was last renamed back to this name.
	At Time `json:"at"`

	// Predecessor is a different job that had the name until Taken. Both are zero if there was no such job.
	Predecessor JobID `json:"predecessor,omitempty"`
	Taken       Time  `json:"taken,omitempty"`
}

// takenMark is appended to a name that is already the ID of a different job.
const takenMark = "~new"

// deletedMark is appended to the name of a deleted job once a renamed job has taken that name.
const deletedMark = "~old"

// isPlausible reports whether the naming is empty, or belongs in the state with the given key.
func (n Naming) isPlausible(key string) bool {
	const maxLength = 1000 // This is well above the length of a name.
	isAtHome := n.Key == JobOf(key) && (string(n.Key) == n.Name || string(n.Key) == n.Name+takenMark)
	fits := max(len(n.ID), len(n.From), len(n.Predecessor)) <= maxLength && n.At.isInRange() && n.Taken.isInRange()
	return n == Naming{} || isAtHome && n.ID != "" && fits
}

// storeNaming puts this node's naming into the state, unless the state has a newer one.
func (p *planner) storeNaming() {
	if p.in.Naming.At > p.state.Naming.At {
		p.state.Naming = p.in.Naming
	}
}

// ScheduledJobs returns the jobs of the state, which is stored under the given key. It returns nil
// if the state has no schedule.
func (s *State) ScheduledJobs(key string) []JobID {
	if s.Progress.IsNew() || s.Progress.Follows(Never) {
		return nil
	}
	jobs := []JobID{JobOf(key)}
	for _, joined := range s.Membership.Joined {
		jobs = append(jobs, joined.Job)
	}
	return jobs
}

// jobs returns the names and IDs that a naming affects.
func (n Naming) jobs() []JobID {
	return slices.DeleteFunc([]JobID{n.Key, n.ID, JobID(n.From), n.Predecessor}, func(id JobID) bool { return id == "" })
}
