package gossip

import (
	"strings"
	"unicode/utf8"

	"github.com/yacron2/yacron2/election"
)

// Limits on text from peers.
const (
	maxNameLen  = 256  // names, ids
	maxJobLen   = 128  // job names
	maxErrorLen = 300  // error texts
	maxSetLen   = 4096 // entries of a list
)

// printable reports whether s has 1 to most printable characters. Other text from peers is dropped.
func printable(s string, most int) bool {
	if s == "" || utf8.RuneCountInString(s) > most || !utf8.ValidString(s) {
		return false
	}
	return !strings.ContainsFunc(s, election.Misleads)
}

// sanitize makes untrusted text safe for logs and the API. It replaces unprintable characters with
// question marks and truncates to maxErrorLen characters.
func sanitize(s string) string {
	var b strings.Builder
	n := 0
	for _, r := range s {
		if n++; n > maxErrorLen {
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
