package gossip

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"strings"
	"unique"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
)

// Limits on data from peers.
const (
	maxNameLen  = 256  // names, ids
	maxJobLen   = 128  // job names
	maxErrorLen = 300  // error texts
	maxSetLen   = 4096 // entries of a list
	maxRanJobs  = 512  // @reboot jobs reported as run
)

// wireState is the advertised state, sent through memberlist and served at /peer. Version is incremented when
// a field above it changes. The fields below it are only for display.
type wireState struct {
	NodeName       string       `json:"node_name"`
	InstanceID     string       `json:"instance_id"`
	JobSetID       string       `json:"job_set_id"`
	SchemeVersion  string       `json:"scheme_version"`
	ClusterSize    int          `json:"cluster_size"`
	Distribution   string       `json:"distribution"`
	ElectLeader    bool         `json:"elect_leader"`
	Members        []wireMember `json:"members"`
	MutualAgreeing []string     `json:"mutual_agreeing"`
	QuorateVouched []string     `json:"quorate_vouched"`
	RanRebootJobs  []string     `json:"ran_reboot_jobs"`
	// RebootHolders maps a one-shot to the instance that holds it.
	RebootHolders map[string]string `json:"reboot_holders,omitempty"`
	Stopping      bool              `json:"stopping,omitempty"`
	PortableID    string            `json:"portable_id,omitempty"` // see JobSet
	AppliedID     string            `json:"applied_id,omitempty"`  // see JobSet
	Lacks         election.Lacks    `json:"lacks,omitempty"`

	Version            uint64                    `json:"version"`
	Summaries          map[string]api.JobSummary `json:"job_summaries,omitempty"`
	SummariesTruncated bool                      `json:"job_summaries_truncated"`
	SummariesOmitted   bool                      `json:"job_summaries_omitted,omitempty"` // see maxInlineSummaries
}

type wireMember struct {
	NodeName   string `json:"node_name"`
	InstanceID string `json:"instance_id"`
	Agreed     bool   `json:"agreed"`
	Stopping   bool   `json:"stopping,omitempty"`
	Impaired   bool   `json:"impaired,omitempty"`
	Slow       bool   `json:"only_slow,omitempty"`
	// Tags are separated by spaces, so that members are comparable, see changesOf.
	Tags   string `json:"tags,omitempty"`
	Holder uint64 `json:"holder,omitempty,string"`

	NoSharedJobs bool `json:"no_shared_jobs,omitempty"`
	wireReadiness
}

// wireReport returns the part of the state that elections use.
func wireReport(r election.Report) wireState {
	w := wireState{
		NodeName: r.NodeName, InstanceID: r.InstanceID, JobSetID: r.JobSetID, SchemeVersion: election.Scheme(r.JobSetID),
		ClusterSize: r.Size, Distribution: string(r.Policy), ElectLeader: r.ElectLeader != nil && *r.ElectLeader,
		MutualAgreeing: orEmpty(r.MutualAgreeing), QuorateVouched: orEmpty(r.QuorateVouched),
		RanRebootJobs: orEmpty(advertisedOneShots(r.RanRebootJobs)),
		Stopping:      r.Stopping,
		Lacks:         r.Lacks,
		Members:       make([]wireMember, len(r.Members)),
	}
	for i, m := range r.Members {
		w.Members[i] = wireMember{NodeName: m.NodeName, InstanceID: m.InstanceID, Agreed: m.Agreed, Stopping: m.Stopping,
			Impaired: m.Impaired, Slow: m.Slow,
			Tags: strings.Join(m.Tags, " "), Holder: m.Holder, NoSharedJobs: m.NoSharedJobs, wireReadiness: wireReadiness(m.Readiness)}
	}
	w.RebootHolders = holdersOf(w.RanRebootJobs, r.RebootHolders)
	return w
}

// maxRanBytes limits the encoded names of the @reboot jobs in a state, which contains each name twice.
const maxRanBytes = 96 << 10

// advertisedOneShots returns as many of the @reboot jobs as fit into a state. A state that exceeds its limit cannot
// be sent, which would make this node unreachable for all its peers.
func advertisedOneShots(jobs []string) []string {
	size := 0
	for i, job := range jobs {
		encoded, _ := json.Marshal(job) // cannot fail for a string
		size += len(encoded)
		if i == maxRanJobs || size > maxRanBytes {
			return jobs[:i]
		}
	}
	return jobs
}

// holdersOf returns the valid holders of the given one-shots.
func holdersOf(jobs []string, all map[string]string) map[string]string {
	holders := make(map[string]string)
	for _, job := range jobs {
		if validInstance(all[job]) {
			holders[job] = all[job]
		}
	}
	return holders
}

// orEmpty avoids JSON null, which means "not reported".
func orEmpty(s []string) []string {
	if s == nil {
		return []string{}
	}
	return s
}

// encode returns the JSON of w within its size limit, leaving summaries out (and saying
// so) if they do not fit.
func (w wireState) encode() ([]byte, error) {
	limit := smallStateBytes
	if len(w.Members) > MaxPeers+1 {
		limit = maxStateBytes
	}
	data, err := json.Marshal(w)
	if len(data) > limit {
		w.Summaries, w.SummariesTruncated = nil, true
		w.Lacks = nil // These are only for display too.
		data, err = json.Marshal(w)
	}
	if err != nil {
		return nil, fmt.Errorf("encode the state: %w", err)
	}
	if len(data) > limit {
		return nil, fmt.Errorf("the state has %d bytes: at most %d may be sent", len(data), limit)
	}
	return data, nil
}

// state is the delegate state of a peer, bounded and checked.
type state struct {
	report    election.Report
	appliedID string
	version   uint64
	summaries json.RawMessage // for decodeSummaries; they are rarely displayed
	truncated bool
	partial   bool   // the summaries are older than the rest
	brief     *brief // nil unless this node is a confined worker

	summariesOmitted bool // the summaries need a separate request
}

// decodeState reads a peer's state. It must be a JSON object with a node name; other invalid fields count
// as not reported.
func decodeState(data []byte, limit int) (state, error) {
	if len(data) > limit {
		return state{}, fmt.Errorf("the peer's state has %d bytes: at most %d are allowed", len(data), limit)
	}
	var w receivedState
	return w.decode(data)
}

// receivedState is a state or its changes, not yet validated. The raw fields shadow the embedded fields for
// which an absent value must be distinguished from the zero value.
type receivedState struct {
	wireChanges
	ElectLeader json.RawMessage `json:"elect_leader"`
	Summaries   json.RawMessage `json:"job_summaries"`
}

// decode fills w and returns the valid part of it.
func (w *receivedState) decode(data []byte) (state, error) {
	if !decodeObject(data, w) {
		return state{}, errors.New("the peer's state cannot be read")
	}
	r := election.Report{
		NodeName:       text(w.NodeName, maxNameLen),
		InstanceID:     text(w.InstanceID, maxNameLen),
		JobSetID:       text(w.JobSetID, maxNameLen),
		PortableID:     text(w.PortableID, maxNameLen),
		ElectLeader:    optional[bool](w.ElectLeader),
		Members:        validMembers(w.Members),
		MutualAgreeing: validNames(w.MutualAgreeing, maxSetLen, maxNameLen),
		QuorateVouched: validNames(w.QuorateVouched, maxSetLen, maxNameLen),
		RanRebootJobs:  validNames(w.RanRebootJobs, maxRanJobs, maxJobLen),
		Stopping:       w.Stopping,
		Lacks:          validLacks(w.Lacks),
	}
	if r.NodeName == "" {
		return state{}, errors.New("the peer's state has no valid node name")
	}
	if w.ClusterSize > 0 && w.ClusterSize <= math.MaxInt32 {
		r.Size = w.ClusterSize
	}
	if d := election.Distribution(w.Distribution); d == election.SingleLeader || d == election.Spread {
		r.Policy = d
	}
	r.RebootHolders = holdersOf(r.RanRebootJobs, w.RebootHolders)
	return state{
		report: r, appliedID: text(w.AppliedID, maxNameLen), version: w.Version,
		summaries: w.Summaries, truncated: w.SummariesTruncated, summariesOmitted: w.SummariesOmitted,
	}, nil
}

// decodeObject decodes a JSON object into v, skipping values of the wrong type. It returns false if data
// is not an object.
func decodeObject(data []byte, v any) bool {
	if !bytes.HasPrefix(bytes.TrimSpace(data), []byte("{")) {
		return false
	}
	err := json.Unmarshal(data, v)
	return err == nil || errors.As(err, new(*json.UnmarshalTypeError))
}

// optional decodes a value; nil if it is absent, null or not a T.
func optional[T any](raw json.RawMessage) (v *T) {
	if json.Unmarshal(raw, &v) != nil {
		return nil
	}
	return v
}

// validMembers drops the malformed entries of a members list; nil means not reported.
func validMembers(list []wireMember) []election.Member {
	if list == nil || len(list) > maxSetLen {
		return nil
	}
	out := make([]election.Member, 0, len(list))
	for _, w := range list {
		if !election.Printable(w.NodeName, maxNameLen) || !election.Printable(w.InstanceID, maxNameLen) {
			continue
		}
		m := election.Member{NodeName: intern(w.NodeName), InstanceID: intern(w.InstanceID), Agreed: w.Agreed, Stopping: w.Stopping,
			Impaired: w.Impaired, Slow: w.Slow,
			Holder: w.Holder, NoSharedJobs: w.NoSharedJobs, Readiness: validReadiness(w.wireReadiness)}
		if election.Printable(w.Tags, maxNameLen) {
			m.Tags = strings.Fields(w.Tags)
		}
		out = append(out, m)
	}
	return out
}

// intern returns a shared copy of s. Every peer lists every node, and a view reads all those lists:
// with N² copies it would spend most of its time on cache misses.
func intern(s string) string { return unique.Make(s).Value() }

// validNames returns up to maxLen printable names without duplicates; nil means not reported.
func validNames(list []string, maxLen, maxText int) []string {
	if list == nil || len(list) > maxSetLen {
		return nil
	}
	out := make([]string, 0, min(len(list), maxLen))
	seen := make(map[string]bool, len(list))
	for _, name := range list {
		if election.Printable(name, maxText) && !seen[name] && len(out) < maxLen {
			seen[name] = true
			out = append(out, intern(name))
		}
	}
	return out
}

// sanitize makes untrusted text safe for logs and the API. It replaces unprintable characters with
// question marks and truncates to maxErrorLen characters.
func sanitize(s string) string {
	var b strings.Builder
	n := 0
	for _, r := range s {
		n++
		if n > maxErrorLen {
			b.WriteString("…")
			break
		}
		if election.Misleads(r) {
			r = '?'
		}
		b.WriteRune(r)
	}
	return b.String()
}

// text returns s if it is non-empty, printable and within the length limit. Otherwise it returns "".
func text(s string, most int) string {
	if !election.Printable(s, most) {
		return ""
	}
	return s
}
