package election

import "cmp"

// JobSet identifies the jobs that a node shares with the other nodes.
type JobSet struct {
	// ID is the job-set ID. It covers the names of the variables in each env_file.
	ID string
	// PortableID is the same fingerprint without the contents of any env_file, which belong to the host. It is "" for a
	// node of version 0.12.
	PortableID string
}

// Matches reports whether two nodes have the same jobs. Either fingerprint is enough, so that two nodes that agree by
// their IDs still agree after an upgrade.
func (s JobSet) Matches(other JobSet) bool {
	return s.ID == other.ID || s.PortableID != "" && s.PortableID == other.PortableID
}

// Translate returns s.ID if the other node has the same jobs, and otherwise that node's own ID. Once the ID of each peer
// is translated, comparing the IDs is enough.
func (s JobSet) Translate(other JobSet) string {
	if s.Matches(other) {
		return s.ID
	}
	return other.ID
}

// RebootKey returns the ID under which @reboot jobs are recorded, so that an edit of an env_file does not repeat them.
func (s JobSet) RebootKey() string { return cmp.Or(s.PortableID, s.ID) }

// JobSet returns the fingerprints of the peer's jobs.
func (p *Peer) JobSet() JobSet { return JobSet{p.JobSetID, p.PortableID} }
