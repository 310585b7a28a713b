package gossip

import (
	"encoding/json"
	"maps"
	"math"
	"slices"

	"github.com/yacron2/yacron2/election"
)

// JobSummary is one job in the fleet picture. It is for display only.
type JobSummary struct {
	Running bool
	Enabled bool
	// ScheduledIn is the number of seconds to the next firing; nil if there is none.
	ScheduledIn *float64
	Last        *LastRun // nil: never ran
}

// LastRun is the newest finished run of a job.
type LastRun struct {
	Outcome    string // success, failure or cancelled
	FinishedAt string // RFC 3339; at most 64 characters; "" if not known
	Duration   *float64
	ExitCode   *int
}

// The caps on summaries, sending and receiving.
const (
	maxSummaries   = 512
	maxFinishedLen = 64
)

// wireSummary is the form of a JobSummary on the wire.
type wireSummary struct {
	Running     bool     `json:"running"`
	Enabled     bool     `json:"enabled"`
	ScheduledIn *float64 `json:"scheduled_in"`
	Last        *wireRun `json:"last"`
}

type wireRun struct {
	Outcome    string   `json:"outcome"`
	FinishedAt *string  `json:"finished_at"`
	Duration   *float64 `json:"duration"`
	ExitCode   *int     `json:"exit_code"`
}

// capSummaries cuts a node's own summaries down to what may be sent: the first by
// sorted name. truncated is whether anything is missing.
func capSummaries(jobs map[string]JobSummary, already bool) (out map[string]JobSummary, truncated bool) {
	names := summaryNames(jobs)
	out = make(map[string]JobSummary, len(names))
	for _, name := range names {
		out[name] = jobs[name]
	}
	return out, already || len(names) < len(jobs)
}

// summaryNames returns the first maxSummaries valid job names, sorted.
func summaryNames[T any](jobs map[string]T) []string {
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(jobs)), func(name string) bool { return !election.Printable(name, maxJobLen) })
	return names[:min(len(names), maxSummaries)]
}

// encodeSummaries returns the wire form, dropping what JSON or the caps do not allow.
func encodeSummaries(jobs map[string]JobSummary) map[string]wireSummary {
	out := make(map[string]wireSummary, len(jobs))
	for name, j := range jobs {
		w := wireSummary{Running: j.Running, Enabled: j.Enabled, ScheduledIn: finite(j.ScheduledIn)}
		if l := j.Last; l != nil && knownOutcome(l.Outcome) {
			w.Last = &wireRun{Outcome: l.Outcome, Duration: finite(l.Duration), ExitCode: l.ExitCode}
			if election.Printable(l.FinishedAt, maxFinishedLen) {
				w.Last.FinishedAt = &l.FinishedAt
			}
		}
		out[name] = w
	}
	return out
}

// decodeSummaries reads a peer's summaries, dropping invalid entries and fields. nil means not reported.
func decodeSummaries(raw json.RawMessage) map[string]JobSummary {
	var entries map[string]json.RawMessage
	if !decodeObject(raw, &entries) {
		return nil
	}
	names := summaryNames(entries)
	out := make(map[string]JobSummary, len(names))
	for _, name := range names {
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
		if !decodeObject(entries[name], &w) {
			continue
		}
		j := JobSummary{Running: w.Running, Enabled: w.Enabled, ScheduledIn: optional[float64](w.ScheduledIn)}
		if l := &w.Last; knownOutcome(l.Outcome) {
			j.Last = &LastRun{
				Outcome: l.Outcome, FinishedAt: text(l.FinishedAt, maxFinishedLen),
				Duration: optional[float64](l.Duration), ExitCode: optional[int](l.ExitCode),
			}
		}
		out[name] = j
	}
	return out
}

func knownOutcome(s string) bool { return s == "success" || s == "failure" || s == "cancelled" }

// finite returns nil for NaN and infinity, which JSON cannot encode.
func finite(f *float64) *float64 {
	if f == nil || math.IsNaN(*f) || math.IsInf(*f, 0) {
		return nil
	}
	return f
}
