//go:build !linux

package jobfiles

// isUsedByProcess cannot look at processes here, so the copies of an agent that has crashed stay.
func isUsedByProcess(string) bool { return true }
