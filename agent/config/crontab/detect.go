package crontab

import (
	"strings"

	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

// Detect recognises a crontab by its first line that is neither blank nor a comment. Variable
// assignments count as a match if assignments is true, and are skipped otherwise.
func Detect(text []byte, assignments bool) bool {
	for line := range strings.Lines(string(tree.UnixLines(text))) {
		switch line = strings.TrimSpace(line); {
		case line == "" || line[0] == '#':
		case matchAssignment(line) == nil:
			return looksLikeEntry(line)
		case assignments:
			return true
		}
	}
	return false
}

func looksLikeEntry(line string) bool {
	if strings.HasPrefix(line, "@") {
		return true
	}
	fields := strings.Fields(strings.TrimPrefix(line, "-"))
	if len(fields) < 6 {
		return false
	}
	_, err := schedule.Parse(strings.Join(fields[:5], " "), schedule.DayMatchOr)
	return err == nil
}
