package peer

import "testing"

func TestJobPatterns(t *testing.T) {
	const patterns JobPatterns = "backup-*\nreport"
	for name, want := range map[string]bool{
		"backup-db": true, "report": true, "reports": false, "": false, "backup": false,
		"backup-*": true, "backup-*-eu": true, "backup*": false, "*": false, "report*": false, // patterns within these
	} {
		if patterns.Match(name) != want || !JobPatterns("").Match(name) {
			t.Errorf("%q: want %v", name, want)
		}
	}
}
