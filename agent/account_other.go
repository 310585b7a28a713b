//go:build !unix

package agent

// isGivenToAccount is false, because this system has no shared state directory.
func isGivenToAccount(string) bool { return false }
