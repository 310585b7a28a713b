package api

import (
	"encoding/json"
	"maps"
	"net/url"
	"slices"
	"strings"
)

// Labels narrows a set of jobs to those that have all of these labels. Its JSON form is an object, like Job.Labels.
// Unlike a map, it can be compared with ==. The zero value has no labels.
type Labels struct {
	object string // JSON with sorted keys, or ""
}

// LabelsOf converts a map, which may be nil.
func LabelsOf(labels map[string]string) Labels {
	if len(labels) == 0 {
		return Labels{}
	}
	object, _ := json.Marshal(labels) // cannot fail for text
	return Labels{string(object)}
}

// Map returns the labels by key, or nil if there are none.
func (l Labels) Map() (labels map[string]string) {
	if !l.IsZero() {
		_ = json.Unmarshal([]byte(l.object), &labels) // LabelsOf has written it
	}
	return labels
}

// IsZero reports whether there are no labels.
func (l Labels) IsZero() bool { return l.object == "" }

// MarshalJSON implements json.Marshaler.
func (l Labels) MarshalJSON() ([]byte, error) {
	if l.IsZero() {
		return []byte("{}"), nil
	}
	return []byte(l.object), nil
}

// UnmarshalJSON implements json.Unmarshaler.
func (l *Labels) UnmarshalJSON(data []byte) error {
	var labels map[string]string
	err := json.Unmarshal(data, &labels)
	*l = LabelsOf(labels)
	return err
}

// Selection is a set of jobs. The zero value selects all jobs.
type Selection struct {
	// Jobs are names, or patterns in which * stands for any text. A job must match one of them, unless the list is empty.
	Jobs   []string
	Labels Labels
}

// addTo adds the selection to a path as the parameters job and label.
func (s Selection) addTo(path string) string {
	route, encoded, _ := strings.Cut(path, "?")
	query, _ := url.ParseQuery(encoded) // withQuery has written it
	query["job"] = slices.DeleteFunc(slices.Clone(s.Jobs), func(job string) bool { return job == "" })
	labels := s.Labels.Map()
	for _, key := range slices.Sorted(maps.Keys(labels)) {
		query.Add("label", key+"="+labels[key])
	}
	return strings.TrimSuffix(route+"?"+query.Encode(), "?")
}
