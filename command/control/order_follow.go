package control

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/internal/timetext"
)

// The agent carries out repairs and backfills as orders; see package order. This file submits and follows an order.

const (
	// orderPoll is how long the agent may hold a request about a running order.
	orderPoll = time.Second / 2
	// stopPatience is how long an interrupted command waits for the agent to confirm that the order has ended.
	stopPatience = 15 * time.Second
)

const detachHelp = "Return at once. The agent does the work, and yacron2 repair -follow shows it."

// newKey returns a random text that identifies a request.
func newKey() string { return strings.ToLower(rand.Text()) }

// orderFollower follows one order.
type orderFollower struct {
	*base.Command
	query api.OrderQuery
	// order is the agent's newest answer, with all results so far. Its ID is "" until the agent has answered.
	order api.Order
	shown *orderProgress
}

// submitOrder gives an order to the agent, and follows it unless detach is set. An interrupt and SIGTERM end the order, but a
// hangup ends only the command. The result is valid as far as it goes, even with an error.
func submitOrder(ctx context.Context, c *base.Command, request api.OrderRequest, detach bool) (api.Order, error) {
	request.ID = newKey()
	f := &orderFollower{Command: c, query: api.OrderQuery{ID: request.ID}}
	interruptible, release := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer release()
	context.AfterFunc(interruptible, release) // A second signal ends the process at once.

	if err := f.create(interruptible, request); err != nil && interruptible.Err() == nil {
		return f.order, err
	}
	if detach && interruptible.Err() == nil {
		c.Printf("The agent is carrying out the %s.\n", orderText(&f.order))
		c.Hintf("%s", c.Addressed("yacron2 repair -follow shows its progress, and yacron2 repair -stop ends it"))
		return f.order, nil
	}
	err := f.follow(interruptible)
	if err != nil && interruptible.Err() != nil {
		return f.order, f.stop(ctx)
	}
	return f.order, err
}

// create sends the order once. If the answer is lost, it asks whether the order has arrived.
func (f *orderFollower) create(ctx context.Context, request api.OrderRequest) (err error) {
	f.order, err = f.Client.CreateOrder(context.WithoutCancel(ctx), request)
	if err == nil || !base.MayRecover(err) {
		return explainOldAgent(err)
	}
	if notFound := f.poll(ctx, f.Client.Order); api.StatusOf(notFound) != http.StatusNotFound {
		return notFound
	}
	return err
}

// explainOldAgent replaces the error of an agent that has no routes for orders.
func explainOldAgent(err error) error {
	return base.IfNotFound(err, base.Failf("this agent is too old to carry out repairs and backfills").
		WithHint("upgrade it to version 0.13, or ask a different node with -address"))
}

// follow prints the progress of the order until it has ended.
func (f *orderFollower) follow(ctx context.Context) error {
	defer func() { f.shown.clear() }()
	for f.query.Wait = orderPoll; ; {
		before := len(f.order.Results)
		if err := f.poll(ctx, f.Client.Order); err != nil {
			return base.IfNotFound(err, base.Failf("the agent no longer has the order, so its results are unknown").
				WithHint("the agent may have restarted without a dataDir; the same command does what is left"))
		}
		if f.order.State != api.OrderRunning && len(f.order.Results) == before {
			return nil
		}
	}
}

// poll makes one request about the order, and shows what is new. It repeats the request while the agent does not answer.
func (f *orderFollower) poll(ctx context.Context, ask func(context.Context, api.OrderQuery) (api.Order, error)) error {
	var pause base.RetryPause
	for began, isFirst := f.Now(), true; ; isFirst = false {
		answer, err := ask(ctx, f.query)
		switch {
		case err == nil:
			f.take(answer)
			return nil
		case ctx.Err() != nil, !base.MayRecover(err):
			return err
		case f.Now().Sub(began) > hostPatience:
			return f.Explain(err).WithHint("%s", f.Addressed("the order continues once the agent runs: yacron2 repair -follow shows it"))
		case isFirst:
			f.shown.clear()
			f.Warnf("lost the connection to the agent, which continues the order: reconnecting for up to %s", timetext.FormatDuration(hostPatience))
		}
		if err := pause.Sleep(ctx); err != nil {
			return err
		}
	}
}

func (f *orderFollower) take(answer api.Order) {
	if f.shown == nil {
		f.shown = newOrderProgress(f.Command, &answer)
	}
	f.shown.update(&answer)
	answer.Results, f.query.After = append(f.order.Results, answer.Results...), answer.Next
	f.order = answer
}

// stop ends the order after an interrupt, and fetches its last results.
func (f *orderFollower) stop(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, stopPatience)
	defer cancel()
	err := f.poll(ctx, f.Client.StopOrder)
	if err == nil {
		err = f.follow(ctx)
	}
	if err != nil && api.StatusOf(err) != http.StatusNotFound {
		f.Warnf("the agent has not confirmed the end of the order, so the order continues")
		f.Hintf("%s", f.Addressed("yacron2 repair -stop ends it"))
	}
	return errInterrupted
}

var errInterrupted = base.ExitCode(base.ExitInterrupted)

// concludeOrder prints the summary of an order that a command has followed, and returns the command's error. err is that of
// following it.
func concludeOrder(c *base.Command, o *api.Order, err error) error {
	if o.State == "" || o.State == api.OrderRunning {
		return err
	}
	printOrderSummary(c, o)
	if errors.Is(err, errInterrupted) {
		return err
	}
	return cmp.Or(err, base.FailedIf(slices.ContainsFunc(o.Results, func(r api.OrderResult) bool { return !r.IsGood() })))
}
