package gossip

import (
	"strings"

	"github.com/yacron2/yacron2/election"
)

// Limits on text from peers.
const (
	maxNameLen  = 256  // names, ids
	maxJobLen   = 128  // job names
	maxErrorLen = 300  // error texts
	maxSetLen   = 4096 // entries of a list
)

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

// text returns s if it has 1 to most printable characters, else "".
func text(s string, most int) string {
	if !election.Printable(s, most) {
		return ""
	}
	return s
}
