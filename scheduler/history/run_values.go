package history

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// MaxValues limits the size of RunValues as JSON, without the names of its fields. Values are never shortened, and a
// record has to fit into a page of a Kubernetes Lease.
const MaxValues = 1 << 10

// AllUnknown is the only element of RunValues.Unknown if the names themselves do not fit or are not known.
const AllUnknown = "*"

// RunValues holds the values that a run was started with, and the values that it has written. A stored RunValues is
// never changed.
type RunValues struct {
	Set      map[string]string `json:"set,omitempty"`      // the parameters that a user has set
	Received map[string]string `json:"received,omitempty"` // the parameters that came from earlier jobs
	Output   map[string]string `json:"output,omitempty"`
	// Unknown lists the parameters that a user has set, but whose values are secret or too large.
	Unknown []string `json:"unknown,omitempty"`
	// Partial is set if Received or Defaults lacks values that were too large.
	Partial bool `json:"partial,omitempty"`

	// The remaining fields are set only for a run in a round of a chain, and not by versions before 0.10.

	// Defaults holds the parameters that had their defaults, unless the default is empty or secret.
	Defaults map[string]string `json:"defaults,omitempty"`
	// Collected is set if the agent has read Output. Uncollected is set if it has not, because no step needed the values.
	Collected   bool `json:"collected,omitempty"`
	Uncollected bool `json:"uncollected,omitempty"`
	// If the run was refused, BadSource names the job that must run again to supply a valid value, or Missing names the
	// parameter that a user must set.
	BadSource string `json:"bad_source,omitempty"`
	Missing   string `json:"missing,omitempty"`
}

// RecordedValues returns Values. The result is never nil.
func (r *Run) RecordedValues() *RunValues {
	if r.Values != nil {
		return r.Values
	}
	return new(RunValues)
}

// IsEmpty reports whether there is nothing to record. v may be nil.
func (v *RunValues) IsEmpty() bool {
	return v == nil || v.Size() == 0 && len(v.Unknown) == 0 && !v.Partial && !v.HasDefaults()
}

// HasDefaults reports whether the run's agent has recorded Defaults.
func (v *RunValues) HasDefaults() bool { return v.Collected || v.Uncollected }

// IsUnknown reports whether a user may have set a parameter to a value that the record lacks.
func (v *RunValues) IsUnknown(name string) bool {
	_, isSet := v.Set[name]
	_, isReceived := v.Received[name]
	isListed := slices.Contains(v.Unknown, name) || slices.Contains(v.Unknown, AllUnknown)
	return isListed && !isSet && !isReceived
}

// All returns the known values. A value that the run has written replaces a parameter with the same name.
func (v *RunValues) All() map[string]string {
	all := make(map[string]string)
	maps.Copy(all, v.Received)
	maps.Copy(all, v.Set)
	maps.Copy(all, v.Output)
	return all
}

// Size returns the size that MaxValues limits. v may be nil.
func (v *RunValues) Size() (size int) {
	if v == nil {
		return 0
	}
	for i, name := range v.Unknown {
		if name != AllUnknown || i > 0 {
			size += textSize(name) + len(`"",`)
		}
	}
	for _, values := range []map[string]string{v.Set, v.Received, v.Output, v.Defaults} {
		for name, value := range values {
			size += textSize(name, value) + len(`"":"",`)
		}
	}
	return size + textSize(v.BadSource, v.Missing)
}

// Fitted returns a copy within MaxValues, without the largest defaults and parameters. Output must be within the limit,
// and is kept. The result is nil if there is nothing to record.
func (v RunValues) Fitted() *RunValues {
	v.Set, v.Received, v.Unknown = maps.Clone(v.Set), maps.Clone(v.Received), slices.Clone(v.Unknown)
	v.dropDefaults()
	valueSize := func(name string) int { return textSize(v.Set[name], v.Received[name]) }
	names := slices.AppendSeq(slices.Collect(maps.Keys(v.Set)), maps.Keys(v.Received))
	slices.SortFunc(names, func(a, b string) int { return cmp.Or(valueSize(b)-valueSize(a), strings.Compare(a, b)) })
	excess := v.Size() - MaxValues
	for _, name := range names {
		if excess <= 0 {
			break
		}
		excess -= valueSize(name) + len(`:""`)
		if _, isSet := v.Set[name]; isSet {
			v.Unknown = append(v.Unknown, name)
		} else {
			excess -= textSize(name) + len(`"",`)
			v.Partial = true
		}
		delete(v.Set, name)
		delete(v.Received, name)
	}
	if excess > 0 {
		v.Unknown = []string{AllUnknown}
	}
	if v.IsEmpty() {
		return nil
	}
	slices.Sort(v.Unknown)
	return &v
}

// dropDefaults removes the largest defaults until the values fit. It does not change the original map.
func (v *RunValues) dropDefaults() {
	excess := v.Size() - MaxValues
	if excess <= 0 {
		return
	}
	v.Defaults = maps.Clone(v.Defaults)
	bySize := func(a, b string) int { return cmp.Or(len(v.Defaults[b])-len(v.Defaults[a]), strings.Compare(a, b)) }
	for _, name := range slices.SortedFunc(maps.Keys(v.Defaults), bySize) {
		if excess <= 0 {
			return
		}
		excess -= textSize(name, v.Defaults[name]) + len(`"":"",`)
		delete(v.Defaults, name)
		v.Partial = true
	}
}
