package inspect

import (
	"maps"
	"slices"

	"github.com/yacron2/yacron2/agent/hostjobs"
	"github.com/yacron2/yacron2/internal/version"
)

// MembersBefore returns the other members that were older than a release, such as "0.12", when they were last heard. It
// includes the members that are down, but not a member that has never been heard. The names are sorted.
func (in *Inspector) MembersBefore(release string) []string {
	versions := make(map[string]string)
	for _, host := range in.snapshot().findHosts()[1:] {
		if report, ok := hostjobs.ReportOf(in.cfg.History.Host(host.Name)); ok {
			versions[host.Name] = report.AgentVersion()
		}
	}
	// The member list takes precedence, because it learns of an upgrade sooner.
	for _, member := range in.local.Members.Status().Members {
		if member.Version != "" {
			versions[member.Name] = member.Version
		}
	}
	maps.DeleteFunc(versions, func(_, v string) bool { return !version.Before(v, release) })
	return slices.Sorted(maps.Keys(versions))
}
