package status

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/view"
)

// foldFrom is the number of members above which status advises onProblem.fold.
const foldFrom = 10

func fetchStatus(ctx context.Context, c *base.Command) (*Overall, error) {
	e, client := c.Env, c.Client
	cluster, err := client.Cluster(ctx)
	if err != nil {
		return nil, err
	}
	jobs, err := client.Overview(ctx)
	if err != nil {
		return nil, err
	}
	s := &Overall{State: stateOK, Cluster: &cluster, isAlone: view.IsSingleAgent(&cluster), subjects: make(map[string]subject), absenceGroups: make(map[string]string)}
	if s.Silences, err = client.Silences(ctx); err != nil {
		return nil, err
	}
	if err := s.addTroubles(ctx, client, e.Now()); err != nil {
		return nil, err
	}
	periods, err := client.PlannedPeriods(ctx)
	if err != nil {
		return nil, err
	}
	s.addPeriods(periods, e.Now())
	if s.RemovedRuns, err = client.RemovedRuns(ctx); err != nil {
		return nil, err
	}
	if err := s.addOrders(ctx, c); err != nil {
		return nil, err
	}
	if err := narrowStatus(ctx, c, s, &jobs); err != nil {
		return nil, err
	}
	s.addJobs(jobs, e.Now())
	if s.Node.NoAlerts != "" {
		s.Notes = slices.Insert(s.Notes, 0, "alerts reach nobody: "+s.Node.NoAlerts)
	}
	for _, other := range c.OtherAgents() {
		s.Notes = append(s.Notes, "another agent is running, which this status does not cover: "+other)
	}
	for _, section := range s.Node.Overridden {
		s.Notes = append(s.Notes, "the applied "+section+" section takes precedence over the section in the files of "+s.Node.Name)
	}
	s.noteSlowNodes()
	if members := len(cluster.Peers) + 1; members > foldFrom && s.Node.Unfolded {
		s.Notes = append(s.Notes, "a job that fails on many hosts sends one alert for each host; to get a single alert, set `fold: true` in onProblem")
	}
	switch {
	case len(s.Troubles) > 0:
		s.State = stateTrouble
	case len(s.problems()) > 0:
		s.State = stateJobs
	}
	return s, nil
}

// addOrders adds the orders that are in progress, or have left work without their author having seen that.
func (s *Overall) addOrders(ctx context.Context, c *base.Command) error {
	list, err := c.Client.AllNodes().Orders(ctx, c.APISelection())
	if api.StatusOf(err) == http.StatusNotFound { // An agent of version 0.12 has no orders.
		return nil
	}
	s.Orders = slices.DeleteFunc(list.Orders, func(o api.Order) bool { return o.State != api.OrderRunning && !o.Reported })
	if len(list.NotAsked) > 0 && view.AsksOtherNodes(s.Cluster) { // A permanent note would say nothing.
		s.Notes = append(s.Notes, view.NotAskedText(list.NotAsked))
	}
	return err
}

// noteSlowNodes names the nodes that have handed over their jobs because of a slow link.
func (s *Overall) noteSlowNodes() {
	for _, m := range view.Members(s.Cluster) {
		if m.Slow {
			text := "the connection of " + m.Name() + " to the voters is too slow to start Leader jobs, so the node owns a job only if no other node can; check its network"
			s.Notes = append(s.Notes, text)
			s.subjects[text] = subject{host: m.Name()}
		}
	}
}

func (s *Overall) addJobs(overview api.Overview, now time.Time) {
	s.Jobs, s.Running = overview.Jobs, overview.Running
	chained := make(map[string]bool)
	for _, name := range overview.Chained {
		chained[name] = true
	}
	zones := make(view.ZoneCache)
	for _, j := range overview.Notable {
		for _, list := range s.lists() {
			item, found := s.itemFor(&j, zones.Of(&j), list.kind, now)
			if !found {
				continue
			}
			item.Chain = chained[j.Name]
			*list.items = append(*list.items, item)
			if list.kind == api.ConditionNodePause && j.Paused != nil {
				s.pausedHere = append(s.pausedHere, item)
			}
		}
	}
}
