package election

import (
	"strings"
	"time"
)

// Status is this node's assessment of one configured peer.
type Status string

// The statuses of a peer row.
const (
	StatusUnknown     Status = "unknown"     // not contacted yet
	StatusSelf        Status = "self"        // the address of this process
	StatusAgreed      Status = "agreed"      // same job-set id
	StatusSyncing     Status = "syncing"     // different jobs for fewer than DriftAfter rounds
	StatusDrifted     Status = "drifted"     // different jobs for longer, or an incompatible job-set ID scheme
	StatusUnreachable Status = "unreachable" // no contact
	StatusUntrusted   Status = "untrusted"   // certificate or host name verification failed
	StatusConflict    Status = "conflict"    // another process with this node's name
)

// Statuses lists every status, in the order in which they are shown.
func Statuses() []Status {
	return []Status{StatusUnknown, StatusSelf, StatusAgreed, StatusSyncing, StatusDrifted,
		StatusUnreachable, StatusUntrusted, StatusConflict}
}

// Fresh reports whether the status means that the peer answered in the latest exchange, so that its report can
// be used.
func (s Status) Fresh() bool {
	switch s {
	case StatusAgreed, StatusSyncing, StatusDrifted, StatusConflict, StatusSelf:
		return true
	}
	return false
}

// Member describes one node in Report.Members. That list has an entry for the reporting node itself, and entries for
// its peers.
type Member struct {
	NodeName   string
	InstanceID string
	Agreed     bool // the reporter lists this node as agreed
	Stopping   bool // this node announced to the reporter that it is stopping
	Impaired   bool // see State.Impaired
	Slow       bool // see State.Slow; not set together with Impaired
	Tags       []string
	Holder     uint64 // see State.Holder
	Readiness  Readiness

	NoSharedJobs bool // it is a worker with State.NoSharedJobs
}

// Peer is one configured peer as this node sees it. The zero values of the reported fields mean "not
// reported".
type Peer struct {
	Host           string // as configured, host:port
	Status         Status
	NodeName       string    // "" until first contact
	InstanceID     string    // 32 hex digits; kept when an exchange fails
	Holder         uint64    // kept when an exchange fails; see State.Holder
	Tags           []string  // kept when an exchange fails
	JobSetID       string    // see JobSet.Translate
	PortableID     string    // see JobSet
	MismatchStreak int       // consecutive scheduled rounds with a different job-set id
	LastSeen       time.Time // zero until first contact
	LastError      string    // "" after a success
	// TooOld is set if the peer is unreachable because this node refuses its version.
	TooOld bool
	// Other is set if a different process has ever answered at this address. If the address now leads to the
	// local process, it is assumed to be resolving incorrectly for a while, and still counts toward ClaimSize.
	Other bool
	// Worker is the peer's State.Worker. It comes from this node's list of members, and never from the peer.
	Worker bool
	// Confined is the peer's State.Confined, from this node's member list.
	Confined bool
	// Indirect is set if this node cannot contact the peer and built the row from the voters' reports; see
	// IndirectPeers.
	Indirect bool

	// The following fields hold what the peer reported in the latest exchange. See fail for the fields that a
	// failed exchange clears.
	Members             []Member     // nil if the peer does not report members
	MutualAgreeing      []string     // nil if not reported
	QuorateVouched      []string     // nil if not reported
	DeclaredSize        int          // 0 if not reported
	DeclaredPolicy      Distribution // empty if not reported
	DeclaredElectLeader *bool        // nil if not reported
	Stopping            bool
	Impaired            bool // see Member
	Slow                bool // see Member
	NoSharedJobs        bool // see Member
	Readiness           Readiness
	Lacks               Lacks

	// Skew is the offset of the peer's clock from this node's clock. It is nil until measured, and is reset
	// when an exchange fails or the peer restarts.
	Skew *Skew
	// CertificateExpires is the expiry of the peer's latest certificate, for display; zero if unknown.
	CertificateExpires time.Time
	// CertificateRenewAt is when warnings about the certificate's expiry should begin.
	CertificateRenewAt time.Time
}

// skewRecovered is the offset at which a warning ends. It is below ClockSkew for hysteresis.
const skewRecovered = ClockSkew * 3 / 4

// Skew is the measured offset of a peer's clock. It does not affect the election.
type Skew struct {
	Ahead time.Duration // negative if the peer's clock is behind
	Error time.Duration // the maximum measurement error of Ahead; never negative
	// Excessive is set when the offset certainly exceeds ClockSkew, and stays set until it falls to
	// skewRecovered. The two nodes then ignore each other's writes.
	Excessive bool
}

// TooFar reports whether the newest measurement proves an offset above ClockSkew. s may be nil.
func (s *Skew) TooFar() bool { return s != nil && s.Ahead.Abs()-s.Error > ClockSkew }

// Compare combines a new clock measurement with the previous measurement, which may be nil.
func Compare(before *Skew, ahead, maxError time.Duration) *Skew {
	s := &Skew{Ahead: ahead, Error: max(maxError, 0)}
	if before != nil && before.Excessive {
		s.Excessive = ahead.Abs() > skewRecovered
	} else {
		s.Excessive = s.TooFar()
	}
	return s
}

// Self holds the local values with which a peer's report is compared.
type Self struct {
	NodeName   string
	InstanceID string
	JobSetID   string // scheme:digest, as "v1:…"
	// DriftAfter is the number of consecutive scheduled rounds with a different job-set id after which a peer
	// counts as drifted; values below 1 count as 1.
	DriftAfter int
}

// Report is what one node sends to another in an exchange, already bounded and checked by the decoder.
// Zero values mean "not reported".
type Report struct {
	NodeName       string
	InstanceID     string
	JobSetID       string
	PortableID     string
	Size           int
	Policy         Distribution
	ElectLeader    *bool
	Members        []Member
	MutualAgreeing []string
	QuorateVouched []string
	RanRebootJobs  []string
	RebootHolders  map[string]string // see OneShots.RanHolders
	Stopping       bool
	Lacks          Lacks
}

// Failure says why an exchange failed.
type Failure struct {
	// Untrusted is set if the certificate or its host name did not verify, or the peer refused ours. Otherwise
	// the peer was not reached.
	Untrusted bool
	TooOld    bool   // see Peer
	Text      string // human-readable
}

// Observation is the outcome of one exchange with a configured peer, or the end of its session.
type Observation struct {
	At time.Time // wall clock of the observer
	// Scheduled is set if the exchange is part of a periodic round. Only such exchanges increase
	// MismatchStreak, so that extra exchanges in a busy cluster do not make a rolling deployment look like
	// drift.
	Scheduled bool
	Failure   *Failure // nil if the peer answered, in which case Report is set
	Report    Report
}

// Observe returns the row updated with the observation o. It is the only way in which a row's status changes.
func Observe(row Peer, self Self, o Observation) Peer {
	if o.Failure != nil {
		return fail(row, *o.Failure)
	}
	status, streak := classify(row.MismatchStreak, self, o)
	r := o.Report
	next := Peer{
		Host:                row.Host,
		Status:              status,
		NodeName:            r.NodeName,
		InstanceID:          r.InstanceID,
		Tags:                r.own().Tags,
		Holder:              r.own().Holder,
		JobSetID:            r.JobSetID,
		PortableID:          r.PortableID,
		MismatchStreak:      streak,
		LastSeen:            o.At,
		Other:               row.Other || status != StatusSelf,
		Members:             r.Members,
		MutualAgreeing:      r.MutualAgreeing,
		QuorateVouched:      r.QuorateVouched,
		DeclaredSize:        r.Size,
		DeclaredPolicy:      r.Policy,
		DeclaredElectLeader: r.ElectLeader,
		Stopping:            r.Stopping,
		Impaired:            r.own().Impaired,
		Slow:                r.own().Slow,
		NoSharedJobs:        r.NoSharedJobs(),
		Readiness:           r.own().Readiness,
		Lacks:               r.Lacks,
		Worker:              row.Worker,
		Confined:            row.Confined,
	}
	if next.InstanceID == "" {
		// Keep a known instance ID if the peer stops reporting it; otherwise the cluster size would grow.
		next.InstanceID = row.InstanceID
	}
	if next.InstanceID == row.InstanceID {
		next.Skew = row.Skew
	}
	return next
}

// NoSharedJobs returns Member.NoSharedJobs of the node that made the report.
func (r *Report) NoSharedJobs() bool { return r.own().NoSharedJobs }

// own returns the reporting node's own entry in Members.
func (r *Report) own() Member {
	for i := range r.Members {
		if r.Members[i].InstanceID == r.InstanceID {
			return r.Members[i]
		}
	}
	return Member{}
}

// fail returns row updated for a failed exchange. State reported by the peer is cleared, with two exceptions:
// its identity, so that the cluster size does not change when a node dies, and its stopping flag, until a
// newer report contradicts it.
func fail(row Peer, f Failure) Peer {
	row.LastError = f.Text
	if row.LastError == "" {
		row.LastError = "no answer" // "" would read as success
	}
	row.TooOld = f.TooOld
	row.Members = nil
	row.MutualAgreeing = nil
	row.QuorateVouched = nil
	row.Readiness = Readiness{}
	row.Lacks = nil
	row.Skew = nil
	row.Impaired, row.Slow = false, false
	switch {
	case row.Status == StatusSelf:
		// The host still refers to this process, even if it is unreachable.
	case f.Untrusted:
		row.Status = StatusUntrusted
	default:
		row.Status = StatusUnreachable
	}
	return row
}

// classify returns the peer's status and mismatch streak after an answer.
func classify(streak int, self Self, o Observation) (Status, int) {
	r := o.Report
	if r.NodeName == self.NodeName {
		if r.InstanceID == "" || r.InstanceID == self.InstanceID {
			return StatusSelf, 0
		}
		return StatusConflict, streak
	}
	if Scheme(r.JobSetID) != Scheme(self.JobSetID) {
		return StatusDrifted, streak
	}
	if r.JobSetID == self.JobSetID {
		return StatusAgreed, 0
	}
	if o.Scheduled && streak < maxStreak {
		streak++
	}
	if streak < max(self.DriftAfter, 1) {
		return StatusSyncing, streak
	}
	return StatusDrifted, streak
}

// maxStreak prevents integer overflow.
const maxStreak = 1 << 30

// Scheme returns the part of a job-set id before its colon: ids of two schemes can't
// be compared.
func Scheme(jobSetID string) string {
	s, _, _ := strings.Cut(jobSetID, ":")
	return s
}
