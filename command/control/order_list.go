package control

import (
	"cmp"
	"context"
	"os"
	"os/signal"
	"slices"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/command/view"
)

// This file implements "repair -follow" and "repair -stop", which act on the orders of all nodes.

// forEachOrder calls act for each order in progress that has selected jobs, and puts what act has seen into the list. It
// returns the api.OrderList, or nil if there is none.
func forEachOrder(ctx context.Context, c *base.Command, act func(context.Context, *orderFollower) error) (any, error) {
	list, err := c.Client.AllNodes().Orders(ctx, c.APISelection())
	if err != nil {
		return nil, explainOldAgent(err)
	}
	code := base.ExitOK
	if len(list.NotAsked) > 0 {
		c.Warnf("%s", view.NotAskedText(list.NotAsked))
		if cluster, _ := c.Client.Cluster(ctx); view.AsksOtherNodes(&cluster) { // An order there may continue later.
			code = base.ExitFailed
		}
	}
	if !slices.ContainsFunc(list.Orders, func(o api.Order) bool { return o.State == api.OrderRunning }) {
		c.Printf("No repair or backfill is in progress%s.\n", render.If(len(list.NotAsked) > 0, " on the nodes that were asked"))
		view.PrintOrders(c.Env, list.Orders[max(0, len(list.Orders)-render.ListedItems):])
		return list, base.FailedIf(code != base.ExitOK)
	}

	ctx, release := signal.NotifyContext(ctx, os.Interrupt)
	defer release()
	for i, o := range list.Orders {
		if o.State != api.OrderRunning {
			continue
		}
		f := &orderFollower{Command: c, order: o, query: api.OrderQuery{Selection: c.APISelection(), ID: o.ID, Node: o.Node}}
		err := act(ctx, f)
		if list.Orders[i] = f.order; ctx.Err() != nil {
			c.Hintf("%s", c.Addressed("the order continues: yacron2 repair -stop ends it"))
			return list, errInterrupted
		}
		code = max(code, c.Report(err))
	}
	return list, base.FailedIf(code != base.ExitOK)
}

// followListed follows an order that the command has not made.
func followListed(ctx context.Context, f *orderFollower) error {
	o := &f.order
	f.Printf("Following the %s, begun by %s on %s at %s.\n", orderText(o), render.Plain(o.By), render.Plain(o.Node), render.Instant(o.CreatedAt))
	return concludeOrder(f.Command, o, f.follow(ctx))
}

// stopListed ends an order for the selected jobs.
func stopListed(ctx context.Context, f *orderFollower) error {
	stopped, err := f.Client.StopOrder(ctx, f.query)
	if err != nil || stopped.State == api.OrderRunning {
		return f.Explain(cmp.Or(err, error(base.Failf("the agent has not confirmed the end")))).WithHint("the %s may continue", orderText(&f.order))
	}
	f.order = stopped
	f.Printf("Stopped the %s, of which %d are done. Runs that have started continue.\n", orderText(&stopped), stopped.Done)
	if stopped.Command != "" {
		f.Hintf("to finish the work: %s", f.Addressed(stopped.Command))
	}
	return nil
}
