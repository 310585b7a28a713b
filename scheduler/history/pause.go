package history

import (
	"strings"
	"time"
)

// Pause keeps a job from firing, until it is resumed or its time is over. It is not
// part of the configuration and lasts through restarts where the store does.
type Pause struct {
	Job   string    `json:"job"`
	Since time.Time `json:"since"`
	Until time.Time `json:"until,omitzero"` // zero: until resumed
	Note  string    `json:"note,omitempty"` // the reason
	By    string    `json:"by,omitempty"`   // who, if known
	// Everywhere: the pause holds on all nodes of the cluster, not on this one alone.
	Everywhere bool `json:"everywhere,omitempty"`
	// Pattern: Job is a pattern, and the pause holds for all jobs that it covers, see Match.
	Pattern bool `json:"pattern,omitempty"`
}

// key distinguishes the job "a*" from the pattern "a*".
func (p Pause) key() string {
	if p.Pattern {
		return "\x00" + p.Job
	}
	return p.Job
}

// outlasts reports whether the pause ends later than another one.
func (p Pause) outlasts(q Pause) bool {
	return !q.Until.IsZero() && (p.Until.IsZero() || p.Until.After(q.Until))
}

// Match reports whether a pattern covers the name of a job. Each * in it stands for any text.
func Match(pattern, name string) bool {
	parts := strings.Split(pattern, "*")
	if len(parts) == 1 {
		return pattern == name
	}
	rest, ok := strings.CutPrefix(name, parts[0])
	last := len(parts) - 1
	for _, part := range parts[1:last] {
		if ok {
			_, rest, ok = strings.Cut(rest, part)
		}
	}
	return ok && strings.HasSuffix(rest, parts[last])
}

// Active reports whether the pause is in force.
func (p Pause) Active(now time.Time) bool {
	return p.Job != "" && (p.Until.IsZero() || now.Before(p.Until))
}
