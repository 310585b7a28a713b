package lease

import (
	"maps"
	"time"
)

// sighting stores a value and when this process first saw it. Timestamps written by other
// machines are not trusted.
type sighting struct {
	state string
	since time.Duration
}

// see stores the newest value.
func (s *sighting) see(state string, now time.Duration) {
	if s.state != state {
		s.state, s.since = state, now
	}
}

// sightings maps a name to its value.
type sightings map[string]sighting

// see stores the newest values. Names without one are removed.
func (s sightings) see(values map[string]string, now time.Duration) {
	maps.DeleteFunc(s, func(name string, _ sighting) bool { _, exists := values[name]; return !exists })
	for name, value := range values {
		if seen, known := s[name]; !known || seen.state != value {
			s[name] = sighting{state: value, since: now}
		}
	}
}

// unchanged returns for how long the value has been the same.
func (s sightings) unchanged(name string, now time.Duration) time.Duration {
	return now - s[name].since
}
