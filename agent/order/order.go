package order

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/history"
)

// Author describes who has sent a request. Its JSON form is stored.
type Author struct {
	Actor     api.Action       `json:"actor"`     // has the fields that say who has acted
	Requester string           `json:"requester"` // the same in words, as in the log
	Jobs      peer.JobPatterns `json:"jobs,omitempty"`
	// Token is the name of a configured token, and Groups has the groups of a user whom the proxy has signed in.
	Token  string   `json:"token,omitempty"`
	Groups []string `json:"groups,omitempty"`
}

// terms is the part of an order that never changes. Its JSON form is stored.
type terms struct {
	api.OrderRequest
	Author    Author    `json:"author"`
	CreatedAt time.Time `json:"created_at"`
	// Secrets names the parameters whose values are neither stored nor shown.
	Secrets []string `json:"secrets,omitempty"`
}

// ending says how an order has ended. Its JSON form is stored.
type ending struct {
	At        time.Time `json:"at"`
	GivenUp   string    `json:"given_up,omitempty"` // why the agent has not continued the order
	IsSeen    bool      `json:"seen,omitempty"`     // The author has got a response that shows the end.
	IsTakenUp bool      `json:"taken_up,omitempty"` // A later order has all the jobs whose work this one has left.
}

// batch has consecutive results of one queue. Its JSON form is stored.
type batch struct {
	Queue      int               `json:"queue"`
	Results    []api.OrderResult `json:"results"`
	HasStarted bool              `json:"started,omitempty"` // The order has started the firing of the first result.
	StoppedBy  string            `json:"stopped_by,omitempty"`
}

// order is an order with its progress. Book.mu guards the progress.
type order struct {
	terms
	queues []*queue

	results []queuedResult
	batches int
	open    int // the number of queues that have tasks without a result
	end     ending
	ended   chan struct{} // is closed when end is set
}

type queuedResult struct {
	api.OrderResult
	of *queue
}

// queue has the tasks of one job on one host.
type queue struct {
	index     int
	job, host string
	tasks     []task

	next int // the number of tasks that have a result
	good int // the number of firings with a good result
	// unstarted and unsuccessful span the tasks with a bad result. Only the latter have had a run.
	unstarted, unsuccessful history.Span
	stoppedBy               string
	wait                    api.OrderWait // zero unless the queue has been waiting for a few seconds
	// interrupt and idle are set while a worker has the queue. The worker closes idle.
	interrupt context.CancelFunc
	idle      chan struct{}
}

// task is one firing, or the dismissal that follows the firings of its queue.
type task struct {
	api.OrderFiring
	work      *api.OrderWork
	dismissal *api.Dismissal
}

// newOrder divides the firings of an order into queues. The result depends only on t, because batches refer to the queues.
func newOrder(t terms) *order {
	o := &order{terms: t, ended: make(chan struct{})}
	dismissals := make(map[[2]string]*api.Dismissal)
	for i, d := range t.Dismissals {
		dismissals[[2]string{d.Job, d.Host}] = &t.Dismissals[i]
	}
	for i, group := range lists.Group(t.Work, func(w api.OrderWork) [2]string { return [2]string{w.Job, w.Host} }) {
		q := &queue{index: i, job: group[0].Job, host: group[0].Host}
		for k := range group {
			for _, f := range group[k].Firings {
				q.tasks = append(q.tasks, task{OrderFiring: f, work: &group[k]})
			}
		}
		slices.SortStableFunc(q.tasks, func(a, b task) int { return a.Firing.Compare(b.Firing.Time) })
		q.tasks = slices.CompactFunc(q.tasks, func(a, b task) bool { return a.Firing.Equal(b.Firing.Time) })
		if d := dismissals[[2]string{q.job, q.host}]; d != nil {
			q.tasks = append(q.tasks, task{OrderFiring: api.OrderFiring{Firing: d.Last}, dismissal: d})
		}
		o.queues = append(o.queues, q)
	}
	o.open = len(o.queues)
	return o
}

// add notes the results of a batch.
func (o *order) add(b batch) {
	q := o.queues[b.Queue]
	for i, result := range b.Results {
		hasRun := i == 0 && b.HasStarted || result.Result == api.ResultFailed || result.Result == api.ResultPassedOver
		switch span := q.tasks[q.next].span(); {
		case result.IsGood() && result.IsDismissal:
		case result.IsGood():
			q.good++
		case hasRun:
			q.unsuccessful = join(q.unsuccessful, span)
		default:
			q.unstarted = join(q.unstarted, span)
		}
		q.next++
		o.results = append(o.results, queuedResult{result, q})
	}
	o.batches++
	q.wait = api.OrderWait{}
	if !q.isOpen() {
		q.stoppedBy = b.StoppedBy
		o.open--
	}
}

func (o *order) hasEnded() bool { return !o.end.At.IsZero() }

func (q *queue) isOpen() bool { return q.next < len(q.tasks) }

// firings returns the tasks without the dismissal.
func (q *queue) firings() []task {
	if n := len(q.tasks) - 1; q.tasks[n].dismissal != nil {
		return q.tasks[:n]
	}
	return q.tasks
}

// hasLeftWork reports whether a task has a bad result.
func (q *queue) hasLeftWork() bool { return !join(q.unstarted, q.unsuccessful).First.IsZero() }

// span returns the firings of a task.
func (t *task) span() history.Span {
	if t.dismissal != nil {
		return history.Span{First: t.dismissal.First.Time, Last: t.dismissal.Last.Time}
	}
	return history.Span{First: t.Firing.Time, Last: t.Firing.Time}
}

// join returns the span that covers two spans, either of which may be zero.
func join(a, b history.Span) history.Span {
	return history.Span{First: timing.Earlier(cmp.Or(a.First, b.First), cmp.Or(b.First, a.First)), Last: timing.Later(a.Last, b.Last)}
}

// label completes the result of the task at an index.
func (q *queue) label(result api.OrderResult, index int) api.OrderResult {
	t := &q.tasks[index]
	result.Job, result.Host, result.Firing = q.job, q.host, t.Firing
	result.IsDismissal = t.dismissal != nil
	return result
}

// untried returns the results of the tasks from an index on, for a queue that ends early.
func (q *queue) untried(from int) (results []api.OrderResult) {
	for i := from; i < len(q.tasks); i++ {
		results = append(results, q.label(api.OrderResult{Result: api.ResultNotTried}, i))
	}
	return results
}
