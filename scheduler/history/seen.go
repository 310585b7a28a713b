package history

import "time"

// Seen is the information about itself that a node sends to the other nodes during replication.
type Seen struct {
	// Volatile is set if the node has no data directory.
	Volatile bool `json:"volatile,omitempty"`
	// SendsProblems is the time since which onProblem has been configured in the process, or zero if it is not
	// configured.
	SendsProblems time.Time `json:"sendsProblems,omitzero"`
	// MailsProblems is set instead of SendsProblems if the process can send the default mail about problems.
	MailsProblems time.Time `json:"mailsProblems,omitzero"`
}
