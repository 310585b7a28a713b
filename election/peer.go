package election

import "time"

// Status is this node's assessment of one configured peer.
type Status string

// The statuses of a peer row.
const (
	StatusUnknown     Status = "unknown"     // not contacted yet
	StatusSelf        Status = "self"        // the address of this process
	StatusAgreed      Status = "agreed"      // same job-set id
	StatusSyncing     Status = "syncing"     // differs, for fewer than driftAfter rounds
	StatusDrifted     Status = "drifted"     // differs that long, or another fingerprint scheme
	StatusUnreachable Status = "unreachable" // no contact
	StatusUntrusted   Status = "untrusted"   // certificate or host name verification failed
	StatusConflict    Status = "conflict"    // another process with this node's name
)

// Statuses lists every status, in the order in which they are shown.
func Statuses() []Status {
	return []Status{StatusUnknown, StatusSelf, StatusAgreed, StatusSyncing, StatusDrifted,
		StatusUnreachable, StatusUntrusted, StatusConflict}
}

// Fresh reports whether a row with this status is based on an answer of the peer in the newest exchange
// (so that the peer's report may be used).
func (s Status) Fresh() bool {
	switch s {
	case StatusAgreed, StatusSyncing, StatusDrifted, StatusConflict, StatusSelf:
		return true
	}
	return false
}

// Member is one entry of a members list: what a node reports about itself and its peers.
type Member struct {
	NodeName   string
	InstanceID string
	Agreed     bool // the reporter lists this node as agreed
	Stopping   bool // this node announced to the reporter that it is stopping
	Tags       []string
}

// Peer is one configured peer as this node sees it. The zero values of the reported fields mean "not
// reported".
type Peer struct {
	Host           string // as configured, host:port
	Status         Status
	NodeName       string   // "" until first contact
	InstanceID     string   // 32 hex digits; kept over failures
	Tags           []string // likewise; nil if it has none or is of a version without tags
	JobSetID       string
	MismatchStreak int       // consecutive scheduled rounds with another job-set id
	LastSeen       time.Time // zero until first contact
	LastError      string    // "" after a success
	// Other: another process has answered at this host before. If this process answers there now,
	// the name leads to the wrong node for a while, and the host still counts for claims.
	Other bool

	// What the peer reported in the newest exchange. A failure drops it.
	Members             []Member // nil: the peer does not report members
	MutualAgreeing      []string // nil: not reported
	QuorateVouched      []string // nil: not reported
	RanRebootJobs       []string
	RebootHolders       map[string]string // job → instance id for which its record stands
	DeclaredSize        int               // 0: not reported
	DeclaredPolicy      Distribution      // "": not reported
	DeclaredElectLeader *bool             // nil: not reported
	Stopping            bool

	// Skew compares the peer's clock with this node's; nil: not measured since the peer
	// was reached, or this is another process than the one that was. A failure drops it.
	Skew *Skew
	// CertificateExpires is the expiry of the peer's latest certificate, for display; zero if unknown.
	CertificateExpires time.Time
}
