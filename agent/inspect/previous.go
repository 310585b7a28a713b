package inspect

import (
	"strings"

	"github.com/yacron2/yacron2/agent/hostjobs"
)

// This file contains what only version 0.10 needs. The next release can delete it.

// NodesOfPrevious returns the other members that are known to have version 0.10. If the member list lacks the version of
// a node, the node's newest report about itself decides.
func (in *Inspector) NodesOfPrevious() (nodes []string) {
	versions := make(map[string]string)
	for _, member := range in.local.Members.Status().Members {
		versions[member.Name] = member.Version
	}
	for _, host := range in.snapshot().findHosts()[1:] {
		report, hasReported := hostjobs.ReportOf(in.cfg.History.Host(host.Name))
		version := versions[host.Name]
		if strings.HasPrefix(version, "0.10.") || version == "" && hasReported && report.IsOfPrevious() {
			nodes = append(nodes, host.Name)
		}
	}
	return nodes
}
