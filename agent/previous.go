package agent

import (
	"slices"
	"strings"

	"github.com/yacron2/yacron2/internal/version"
)

// This file contains what only version 0.10 needs. The next release can delete it.

// previousMembers returns the members that ran version 0.10 when they were last heard. A version in the member list takes
// precedence over a self-report, because voters rewrite the reports of confined workers.
func (a *Agent) previousMembers() []string {
	names := a.inspector.NodesOfPrevious()
	for _, m := range a.membership.roster.Status().Members {
		if m.Version != "" {
			names = slices.DeleteFunc(names, func(name string) bool { return name == m.Name })
		}
		if strings.HasPrefix(m.Version, version.Oldest+".") {
			names = append(names, m.Name)
		}
	}
	return names
}
