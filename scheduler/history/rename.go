package history

import (
	"bytes"
	"encoding/json"
	"maps"
	"time"
)

// A job with renamedFrom reads the pauses, silences and records of its former name. Nothing is moved, so the old name
// still has them after a rollback.

// renamesValue names the stored renames in LocalKV.
const renamesValue = "renamed jobs"

// rename is the former name of a job. Its JSON form is stored.
type rename struct {
	From string    `json:"from"`
	At   time.Time `json:"at"` // when this node first loaded the new name
}

// renames finds the renamed jobs. It is never changed.
type renames struct {
	byName   map[string]rename
	byFormer map[string]string
}

// SetRenames sets the former name of each job that has one, by the job's present name.
func (h *DB) SetRenames(formerNames map[string]string) {
	stored := h.LocalKV.Get(renamesValue)
	if len(stored) == 0 && len(formerNames) == 0 {
		return
	}
	next := renames{byName: make(map[string]rename), byFormer: make(map[string]string)}
	_ = json.Unmarshal(stored, &next.byName) // Without the stored times, the renames count as new.
	maps.DeleteFunc(next.byName, func(name string, r rename) bool { return formerNames[name] != r.From })
	for name, former := range formerNames {
		if _, isKnown := next.byName[name]; !isKnown {
			next.byName[name] = rename{From: former, At: h.now().UTC()}
		}
		next.byFormer[former] = name
	}
	_ = h.change(func() { // fails only after Close
		h.Pauses.renames = next
		if data, _ := json.Marshal(next.byName); !bytes.Equal(data, stored) {
			h.LocalKV.set(renamesValue, data)
		}
	})
}

// newName returns the present name of a renamed job, or "".
func (r renames) newName(former string) string { return r.byFormer[former] }

// matches reports whether a pattern that was given at an instant covers a job. A pattern from before a rename also covers
// the job through its former name.
func (r renames) matches(pattern, job string, givenAt time.Time) bool {
	former, isRenamed := r.byName[job]
	return Match(pattern, job) || isRenamed && !givenAt.After(former.At) && Match(pattern, former.From)
}

func (s *Pauses) currentRenames() renames {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.renames
}
