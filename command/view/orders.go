package view

import (
	"fmt"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
)

// PrintOrders prints a table of repairs and backfills, and the commands that finish the work which they have left.
func PrintOrders(e base.Env, orders []api.Order) {
	var rows [][]string
	var commands []string
	for _, o := range orders {
		rows = append(rows, []string{health.OrderText(&o), o.State, fmt.Sprint(o.Done), o.Node, o.By, render.Instant(o.CreatedAt)})
		if o.Command != "" {
			commands = append(commands, e.Addressed(o.Command))
		}
	}
	e.PrintSection([]string{"ORDER", "STATE", "DONE", "NODE", "BY", "BEGUN"}, rows)
	PrintList(e, "To finish the work", commands)
}

// AsksOtherNodes reports whether the connected node of a cluster can ever ask the others about their orders.
func AsksOtherNodes(cluster *api.Cluster) bool { return cluster.Lease == nil && !cluster.Confined }

// NotAskedText describes api.OrderList.NotAsked.
func NotAskedText(nodes []string) string {
	return "the repairs and backfills of " + render.Names(nodes, render.ListedHosts) + " are not covered, because this node could not ask there"
}
