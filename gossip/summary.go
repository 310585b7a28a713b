package gossip

import (
	"encoding/json"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/notify"
)

// The limits on summaries, sent and received.
const (
	maxSummaries   = 512
	maxFinishedLen = 64
)

// Maximum age of the cached summaries, and how long an exchange waits for new ones. They must not delay
// elections.
const (
	summariesFresh = time.Second
	summariesWait  = 50 * time.Millisecond
)

// snapshot holds the job summaries of this node.
type snapshot struct {
	at        time.Time
	jobs      map[string]api.JobSummary // nil: not reported
	truncated bool

	// compareWith sets these fields.
	version   uint64
	changedIn map[string]uint64 // the version in which each job last changed
	removedIn uint64            // the version in which a job was last removed
}

// FleetNode holds the job summaries of one node.
type FleetNode struct {
	NodeName string // "" if never reached
	Host     string // as configured; "" for this node
	Self     bool
	Status   election.Status
	AsOf     time.Time                 // when Jobs was received; zero if never
	Jobs     map[string]api.JobSummary // nil: not reported
	// Truncated is set if the node has more jobs than it reported.
	Truncated bool
}

// AddMissing adds the summaries of the jobs that the node has not reported, and applies the usual limits to the result.
func (n *FleetNode) AddMissing(jobs map[string]api.JobSummary) {
	all := make(map[string]api.JobSummary)
	maps.Copy(all, jobs)
	maps.Copy(all, n.Jobs)
	kept, truncated := capSummaries(all)
	n.Jobs = kept
	n.Truncated = n.Truncated || truncated
}

// Fleet returns this node, then every peer in configured order with its latest summaries. Countdowns are
// reduced by their age. Each process appears once. The summaries of bystanders can be minutes old, so Fleet also requests
// newer summaries for the next call.
func (m *Manager) Fleet() []FleetNode {
	v, own := m.View(), m.publisher.ownSummaries()
	nodes := []FleetNode{{NodeName: v.NodeName(), Self: true, Status: election.StatusSelf, AsOf: own.at, Jobs: own.jobs, Truncated: own.truncated}}
	seen := map[string]bool{v.InstanceID(): true}
	for _, p := range v.Peers() {
		l := m.registry.linkAt(p.Host)
		if l == nil || p.Status == election.StatusSelf || (p.InstanceID != "" && seen[p.InstanceID]) {
			continue
		}
		seen[p.InstanceID] = true
		known := m.table.read(l.row).summaries
		if l.bystander.Load() && time.Since(known.confirmed) > time.Duration(m.rounds.interval.Load()) {
			l.summariesWanted.Store(true)
			notify.Send(l.want)
		}
		nodes = append(nodes, FleetNode{
			NodeName: p.NodeName, Host: p.Host, Status: p.Status, AsOf: known.confirmed,
			Jobs: known.at(time.Now()), Truncated: known.truncated,
		})
	}
	return nodes
}

// aged lowers the countdowns of jobs by age, not below zero, and returns jobs.
func aged(jobs map[string]api.JobSummary, age time.Duration) map[string]api.JobSummary {
	for name, j := range jobs {
		if j.ScheduledIn != nil {
			j.ScheduledIn = new(max(*j.ScheduledIn-age.Seconds(), 0))
			jobs[name] = j
		}
	}
	return jobs
}

// Summarized returns the jobs for which Config.Summaries has to provide a summary. It sorts names. If some jobs exceed
// the limits, the result includes one of them, so that the summaries are marked as truncated.
func Summarized(names []string) (needed []string) {
	slices.Sort(names)
	var omitted []string
	for _, name := range names {
		if len(needed) < maxSummaries && election.Printable(name, maxJobLen) {
			needed = append(needed, name)
		} else {
			omitted = []string{name}
		}
	}
	return append(needed, omitted...)
}

// capSummaries keeps the first maxSummaries valid job names, in sorted order.
func capSummaries[T any](jobs map[string]T) (kept map[string]T, truncated bool) {
	kept = make(map[string]T)
	for _, name := range slices.Sorted(maps.Keys(jobs)) {
		if len(kept) < maxSummaries && election.Printable(name, maxJobLen) {
			kept[name] = jobs[name]
		}
	}
	return kept, len(kept) < len(jobs)
}

// validSummaries clears the fields that JSON or the limits do not allow, and returns jobs. It copies
// field by field, so a new field of the API is not sent to peers by accident.
func validSummaries(jobs map[string]api.JobSummary) map[string]api.JobSummary {
	for name, j := range jobs {
		valid := api.JobSummary{Running: j.Running, Enabled: j.Enabled, ScheduledIn: finite(j.ScheduledIn)}
		if l := j.Last; l != nil && knownOutcome(string(l.Outcome)) {
			valid.Last = &api.LastSummary{
				Outcome: l.Outcome, FinishedAt: api.NullString(text(string(l.FinishedAt), maxFinishedLen)), Duration: finite(l.Duration), ExitCode: l.ExitCode,
			}
		}
		jobs[name] = valid
	}
	return jobs
}

// decodeSummaries reads a peer's summaries, dropping invalid entries and fields. nil means not reported.
func decodeSummaries(raw json.RawMessage) map[string]api.JobSummary {
	var entries map[string]json.RawMessage
	if !decodeObject(raw, &entries) {
		return nil
	}
	entries, _ = capSummaries(entries)
	jobs := make(map[string]api.JobSummary, len(entries))
	for name, entry := range entries {
		var w struct {
			Running, Enabled bool
			ScheduledIn      json.RawMessage `json:"scheduled_in"`
			Last             struct {
				Outcome    string
				FinishedAt string `json:"finished_at"`
				Duration   json.RawMessage
				ExitCode   json.RawMessage `json:"exit_code"`
			}
		}
		if decodeObject(entry, &w) {
			jobs[name] = api.JobSummary{Running: w.Running, Enabled: w.Enabled, ScheduledIn: optional[float64](w.ScheduledIn), Last: &api.LastSummary{
				Outcome: api.NullString(w.Last.Outcome), FinishedAt: api.NullString(w.Last.FinishedAt),
				Duration: optional[float64](w.Last.Duration), ExitCode: optional[int](w.Last.ExitCode),
			}}
		}
	}
	return validSummaries(jobs)
}

func knownOutcome(s string) bool {
	return s == "success" || s == "failure" || s == "cancelled" || s == "lost"
}

// finite returns nil for NaN and infinity, which JSON cannot encode.
func finite(f *float64) *float64 {
	if f == nil || math.IsNaN(*f) || math.IsInf(*f, 0) {
		return nil
	}
	return f
}
