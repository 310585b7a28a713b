package order

import (
	"cmp"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/lists"
)

const (
	// shownJobs limits the jobs that a view or a command names. shownResults limits the results of one response.
	shownJobs    = 20
	shownResults = 1000
	// reportDelay is how long the author has to fetch the end of an order, before the work that it has left is reported.
	reportDelay = 15 * time.Second
)

// show returns the view of some queues, with the results that a query asks for.
func (b *Book) show(o *order, queues []*queue, q peer.OrderQuery) api.Order {
	b.mu.Lock()
	defer b.mu.Unlock()
	if q.ID == "" {
		return b.viewOf(o, queues, q.Only)
	}
	showsEnd := o.hasEnded() && len(queues) == len(o.queues) && q.By == o.Author.Requester
	if showsEnd && !o.isReported() && !o.end.IsSeen {
		o.end.IsSeen = true
		b.put(endKey(o.ID), o.end)
	}

	view, isSelected := b.viewOf(o, queues, q.Only), lists.Set(queues)
	for view.Next = min(q.After, len(o.results)); view.Next < len(o.results) && len(view.Results) < shownResults; view.Next++ {
		result := o.results[view.Next]
		if !o.showsDetailsTo(q.Only) {
			result.Reason, result.Start, result.Run = "", nil, nil
		}
		if isSelected[result.of] {
			view.Results = append(view.Results, result.OrderResult)
		}
	}
	return view
}

// showsDetailsTo reports whether a token may see the reasons and the values of an order. They can concern any job that the
// author may start.
func (o *order) showsDetailsTo(token peer.JobPatterns) bool {
	return token == "" || token == o.Author.Jobs
}

// viewOf returns the view of some queues for a token, without results. mu is held.
func (b *Book) viewOf(o *order, queues []*queue, token peer.JobPatterns) api.Order {
	view := api.Order{
		ID: o.ID, Node: b.cfg.Node(), Kind: o.Kind, By: cmp.Or(o.Author.Actor.Who, o.Author.Requester), CreatedAt: api.At(o.CreatedAt),
		EndedAt: api.At(o.end.At), JobCount: len(queues), Reported: o.isReported(),
	}
	var stoppedBy string
	for _, q := range queues {
		total := len(q.firings())
		view.Total, view.Ended, view.Done = view.Total+total, view.Ended+min(q.next, total), view.Done+q.good
		if len(view.Jobs) < shownJobs && !slices.Contains(view.Jobs, q.job) {
			view.Jobs = append(view.Jobs, q.job)
		}
		if q.wait.Reason != "" && o.showsDetailsTo(token) {
			view.Waiting = append(view.Waiting, q.wait)
		}
		stoppedBy = cmp.Or(stoppedBy, q.stoppedBy)
	}
	switch {
	case slices.ContainsFunc(queues, (*queue).isOpen):
		view.State = api.OrderRunning
		return view
	case o.end.GivenUp != "":
		view.State, view.Reason = api.OrderGivenUp, o.end.GivenUp
	case stoppedBy != "":
		view.State, view.Reason = api.OrderStopped, "stopped through the "+stoppedBy
	default:
		view.State = api.OrderFinished
	}
	if o.showsDetailsTo(token) && !o.end.IsTakenUp {
		view.Command = b.finishingCommand(o, queues)
	}
	return view
}

// needsReport reports whether an ended order has left work that its author may not know about.
func (o *order) needsReport() bool {
	isLeftUnasked := func(q *queue) bool { return q.hasLeftWork() && q.stoppedBy == "" }
	return !o.end.IsTakenUp && (o.end.GivenUp != "" || !o.end.IsSeen && slices.ContainsFunc(o.queues, isLeftUnasked))
}

func (o *order) isReported() bool {
	return o.hasEnded() && o.needsReport() && (o.end.GivenUp != "" || time.Since(o.end.At).Abs() >= reportDelay)
}

// Problems returns the messages about the orders that have recently left work undone.
func (b *Book) Problems() (problems []health.Problem) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, o := range b.orders {
		if o.isReported() {
			problems = append(problems, health.UnfinishedOrder(new(b.viewOf(o, o.queues, ""))))
		}
	}
	return problems
}
