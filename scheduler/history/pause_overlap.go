package history

import "slices"

// PausesEverywhere returns all pauses of a job that are in force on all nodes. PauseEverywhere returns the one that ends last.
func (h *DB) PausesEverywhere(job string, labels map[string]string) []Pause {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return slices.DeleteFunc(h.Pauses.allEverywhere(job, labels), func(p Pause) bool { return !p.Active(h.now()) })
}
