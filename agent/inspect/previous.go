package inspect

import "github.com/yacron2/yacron2/agent/hostjobs"

// This file contains what only version 0.10 needs. The next release can delete it.

// NodesOfPrevious returns the other members whose newest report about themselves came from version 0.10.
func (in *Inspector) NodesOfPrevious() (nodes []string) {
	for _, host := range in.snapshot().findHosts()[1:] {
		if report, known := hostjobs.ReportOf(in.cfg.History.Host(host.Name)); known && report.IsOfPrevious() {
			nodes = append(nodes, host.Name)
		}
	}
	return nodes
}
