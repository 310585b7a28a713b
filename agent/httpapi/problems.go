package httpapi

import (
	"context"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/health"
)

// Inspector collects the facts that package health judges. Its methods are safe for concurrent use.
type Inspector struct {
	local    localNode
	catalog  catalog
	disputes *disputes
}

// NewInspector returns an Inspector that reads the same components as the API.
func NewInspector(c Config) *Inspector {
	local := localNode{c.Node, c.Current, c.Cluster, c.Members}
	return &Inspector{local: local, catalog: catalog{local, c.Dispatcher, c.History}, disputes: &disputes{local: local, peers: c.Peers}}
}

// Problems returns the current problems of all jobs and nodes. It reads the status of each job, and may wait for
// another node for a second.
func (in *Inspector) Problems(ctx context.Context) health.List {
	list := in.local.cluster.Problems()
	runs := scopedRuns(in.local, in.catalog.history, true)
	runs.dispute = in.disputes.current(ctx)
	runs.cutOff = in.local.cutOff()
	for _, status := range slices.Concat(in.catalog.dispatcher.Jobs(), in.catalog.ofOtherHosts()) {
		job := apiJob(status, time.Now(), in.local.elects(), in.local.view(), runs)
		list.Problems = append(list.Problems, health.ProblemsOf(&job)...)
	}
	return list
}
