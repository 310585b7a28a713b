package history

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/yacron2/yacron2/internal/timing"
)

// The values of Annotation.Kind for a Dismissal.
const (
	// DismissalKind is for a job that one node runs for the cluster.
	DismissalKind = "dismissal"
	// HostDismissalKind applies only to the node that has written it. Each node has its own list of these annotations,
	// because a job can fail on more hosts than AnnotationsPerJob.
	HostDismissalKind = "host-dismissal"
	// AwayDismissalKind applies to Dismissal.Host. A different node has written it while that host was away.
	AwayDismissalKind = "away-dismissal"
)

// DismissalKindOf returns the kind of the dismissals for a node filter; see PassesNodeFilter.
func DismissalKindOf(nodeFilter string) string {
	if nodeFilter == "" {
		return DismissalKind
	}
	return HostDismissalKind
}

// Dismissal records that nobody will repair some failures and missed firings of a job. Its JSON form is stored.
type Dismissal struct {
	// First and Last are the oldest and the newest firing. Both are zero if only runs without a firing are dismissed.
	First time.Time `json:"first,omitzero"`
	Last  time.Time `json:"last,omitzero"`
	// UpTo is the time of the newest dismissed result. If one of the firings fails again later, that is a new problem.
	UpTo   time.Time `json:"up_to"`
	Manual bool      `json:"manual,omitempty"` // runs without a firing are dismissed too
	Paused bool      `json:"paused,omitempty"` // firings that a pause has skipped are dismissed too
	By     string    `json:"by,omitempty"`
	Note   string    `json:"note,omitempty"`
	At     time.Time `json:"at"`             // when the user dismissed the results
	Host   string    `json:"host,omitempty"` // see AwayDismissalKind
}

// Covers reports whether the dismissal applies to a result of a firing, which is zero for a manual run. at is when the run
// ended or the miss was recorded.
func (d *Dismissal) Covers(firing, at time.Time) bool {
	if at.After(d.UpTo) {
		return false
	}
	if firing.IsZero() {
		return d.Manual
	}
	return !firing.Before(d.First) && !firing.After(d.Last)
}

// Dismissals lists the dismissals of one job.
type Dismissals []Dismissal

// ReadDismissals decodes the annotations of any of these kinds.
func ReadDismissals(annotations []Annotation) (list Dismissals) {
	for _, n := range annotations {
		var d Dismissal
		if json.Unmarshal(n.Data, &d) == nil {
			list = append(list, d)
		}
	}
	return list
}

// Find returns a dismissal that covers a result, or nil. The arguments are those of Dismissal.Covers.
func (list Dismissals) Find(firing, at time.Time) *Dismissal {
	if i := slices.IndexFunc(list, func(d Dismissal) bool { return d.Covers(firing, at) }); i >= 0 {
		return &list[i]
	}
	return nil
}

// HasRun reports whether an unsuccessful run is dismissed.
func (list Dismissals) HasRun(r *Run) bool {
	return r.Outcome != Success && list.Find(r.Firing, r.FinishedAt) != nil
}

// UpTo returns the time of the newest dismissed result, or the zero time.
func (list Dismissals) UpTo() (upTo time.Time) {
	for i := range list {
		upTo = timing.Later(upTo, list[i].UpTo)
	}
	return upTo
}

// LastFiring returns the newest dismissed firing, or the zero time.
func (list Dismissals) LastFiring() (last time.Time) {
	for i := range list {
		last = timing.Later(last, list[i].Last)
	}
	return last
}
