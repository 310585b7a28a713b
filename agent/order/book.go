package order

import (
	"context"
	"crypto/rand"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/agent/inspect"
	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/jobset"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/ledger"
)

const (
	// maxAbsence is how long the agent may be away before it gives up its orders. After that, people have made other plans.
	maxAbsence = time.Hour
	// keptFor is how long an ended order is kept.
	keptFor = time.Hour
	// maxRunning limits the orders in progress. maxKept limits all orders, except for those that are being reported.
	maxRunning = 100
	maxKept    = 200
)

// The errors of Book.Accept, apart from scheduler.ErrStopping.
var (
	ErrTooMany = errors.New("this agent has 100 orders in progress: wait for some, or end them with yacron2 repair -stop")
	ErrExists  = errors.New("an order with this ID exists")
)

// Records tells an order what has happened to its firings. It is implemented by inspect.Inspector.
type Records interface {
	JobAsOf(name, host string, at time.Time) (scheduler.JobStatus, bool)
	ChainSelector(jobs jobset.Selection) func(job, host string) bool
	PlanFiring(ctx context.Context, q inspect.FiringQuery) (inspect.PlannedFiring, error)
	RoundOf(job *scheduler.JobStatus, node string, firing time.Time) ledger.Round
	FindRun(job, id, node string) (history.Run, bool)
	IsHeard(run *history.Run) bool
	IsRunning(job string) bool
	IsUpToDate() bool
}

// Requests sends the requests that the author of an order could have sent. A refusal is a failed api.Start, or a *Refusal. Any
// other error may pass.
type Requests interface {
	// Permit checks that the author may still start all jobs in the chain of a job.
	Permit(author *Author, job *scheduler.JobStatus) error
	// Start asks a node, or else the job's present owner, to start a firing. It may leave out q.With.
	Start(ctx context.Context, author *Author, node string, q peer.RunRequest) (api.Start, error)
	Dismiss(ctx context.Context, author *Author, d api.Dismissal) error
	// Round returns a round of a chain as a node sees it. node may be "" for this node.
	Round(ctx context.Context, node string, q peer.RoundQuery) (api.Chain, error)
}

// Refusal is an error that repeating the request would not resolve. Code is as in api.ErrorBody.
type Refusal struct{ Code, Reason string }

func (r *Refusal) Error() string { return r.Reason }

// Unconfirmed is the error of a request that may have taken effect.
type Unconfirmed struct{ Reason string }

func (u *Unconfirmed) Error() string { return u.Reason }

// Config holds the dependencies of a Book.
type Config struct {
	Node     func() string
	History  *history.DB
	Records  Records
	Requests Requests
	Logger   hclog.Logger
}

// Book has the orders of this node, and carries them out. Its methods are safe for concurrent use.
type Book struct {
	cfg         Config
	life        context.Context // ends when the agent begins to stop
	suspend     context.CancelFunc
	workers     sync.WaitGroup
	lastPresent time.Time // of the previous agent

	mu     sync.Mutex
	orders []*order           // oldest first
	busy   map[*worker]string // the present name of the job on which each worker is working
}

// New returns a Book with the stored orders. It shows them, but does not continue them before Start.
func New(cfg Config) *Book {
	b := &Book{cfg: cfg, busy: make(map[*worker]string)}
	b.life, b.suspend = context.WithCancel(context.Background())
	b.orders, b.lastPresent = b.load()
	return b
}

// Start continues or gives up the orders of the previous agent.
func (b *Book) Start() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, o := range b.orders {
		if o.hasEnded() {
			continue
		}
		o.end.GivenUp = whyNotContinued(o, time.Since(b.lastPresent))
		if o.end.GivenUp == "" {
			b.cfg.Logger.Info("continuing an order", "order", o.ID, "kind", o.Kind)
			b.workers.Go(func() { b.resume(o) })
		}
		for _, q := range o.queues {
			if o.end.GivenUp != "" && q.isOpen() {
				b.record(o, batch{Queue: q.index, Results: q.untried(q.next)})
			}
		}
		b.endIfComplete(o) // The agent may have crashed after the last result.
	}
	b.tidy()
	b.workers.Go(func() {
		for b.life.Err() == nil {
			_ = timing.Sleep(b.life, time.Minute) // The last pass notes when the agent has left.
			b.mu.Lock()
			b.tidy()
			b.mu.Unlock()
		}
	})
}

// whyNotContinued says why an agent that has been away must not continue an order, or returns "".
func whyNotContinued(o *order, absence time.Duration) string {
	switch {
	case o.open == 0:
		return ""
	case len(o.Secrets) > 0:
		return "the agent has restarted, and does not store the value of " + strings.Join(o.Secrets, ", ")
	case o.Again:
		return "the agent has restarted, and with -again it might run a firing twice"
	case absence.Abs() > maxAbsence:
		return "the agent was away for more than an hour"
	}
	return ""
}

// Suspend makes the orders start nothing more. They stay stored for the next agent. Suspend does not wait.
func (b *Book) Suspend() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.suspend()
}

// Stop is like Suspend, but waits for the requests in progress.
func (b *Book) Stop() {
	b.Suspend()
	b.workers.Wait()
}

// Accept stores an order, and begins to carry it out. The request must be valid. secrets names the parameters whose values
// must be neither stored nor shown.
func (b *Book) Accept(ctx context.Context, request api.OrderRequest, author Author, secrets []string) (api.Order, error) {
	if request.ID == "" {
		request.ID = strings.ToLower(rand.Text())
	}
	o := newOrder(terms{OrderRequest: request, Author: author, CreatedAt: time.Now(), Secrets: secrets})
	if err := b.begin(o); err != nil {
		return api.Order{}, err
	}
	b.awaitStored(ctx)
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.viewOf(o, o.queues, author.Jobs), nil
}

func (b *Book) begin(o *order) error {
	stored := encodeTerms(o.terms)
	b.mu.Lock()
	defer b.mu.Unlock()
	switch {
	case b.life.Err() != nil:
		return scheduler.ErrStopping
	case b.find(o.ID) != nil:
		return ErrExists
	case b.running() >= maxRunning:
		return ErrTooMany
	}
	b.takeUpEarlier(o)
	b.orders = append(b.orders, o)
	b.tidy()
	b.cfg.History.LocalKV.Set(termsKey(o.ID), stored)
	b.workers.Go(func() { b.carryOut(o) })
	return nil
}

// takeUpEarlier ends the advice of the orders whose remaining jobs a new order has. mu is held.
func (b *Book) takeUpEarlier(next *order) {
	names := lists.Set(b.presentNames(next, next.queues))
	for _, o := range b.orders {
		left := b.presentNames(o, withLeftWork(o.queues))
		if o.hasEnded() && !o.end.IsTakenUp && len(left) > 0 && !slices.ContainsFunc(left, func(name string) bool { return !names[name] }) {
			o.end.IsTakenUp = true
			b.put(endKey(o.ID), o.end)
		}
	}
}

// Answer returns the orders of a query, after it has stopped them if the query asks for that.
func (b *Book) Answer(ctx context.Context, q peer.OrderQuery) []api.Order {
	b.mu.Lock()
	orders := slices.Clone(b.orders)
	b.mu.Unlock()
	if len(orders) == 0 {
		return nil
	}

	var views []api.Order
	selects := b.cfg.Records.ChainSelector(q.Selection())
	for _, o := range orders {
		if q.ID != "" && o.ID != q.ID {
			continue
		}
		queues := slices.DeleteFunc(slices.Clone(o.queues), func(each *queue) bool { return !q.Only.Match(each.job) || !selects(each.job, each.host) })
		if len(queues) == 0 {
			continue
		}
		if q.Stop {
			b.stop(ctx, o, queues, q.By)
		}
		select {
		case <-o.ended:
		case <-ctx.Done():
		case <-time.After(q.Wait):
		}
		views = append(views, b.show(o, queues, q))
	}
	return views
}

// stop ends some queues. It waits until their workers have finished the requests in progress, and that is stored.
func (b *Book) stop(ctx context.Context, o *order, queues []*queue, by string) {
	var busy []chan struct{}
	b.mu.Lock()
	for _, q := range queues {
		switch {
		case !q.isOpen():
		case q.interrupt == nil:
			b.record(o, batch{Queue: q.index, Results: q.untried(q.next), StoppedBy: by})
		default:
			q.stoppedBy = by
			q.interrupt()
			busy = append(busy, q.idle)
		}
	}
	b.mu.Unlock()
	for _, idle := range busy {
		select {
		case <-idle:
		case <-ctx.Done():
		}
	}
	b.awaitStored(ctx)
}

// IsWorkingOn reports whether an order has begun the firings of a job, and has not ended them.
func (b *Book) IsWorkingOn(job string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Contains(slices.Collect(maps.Values(b.busy)), job)
}

// record adds and stores some results. mu is held.
func (b *Book) record(o *order, results batch) {
	b.put(batchKey(o.ID, o.batches), results)
	o.add(results)
	b.endIfComplete(o)
}

// endIfComplete ends an order whose tasks all have a result. mu is held.
func (b *Book) endIfComplete(o *order) {
	if o.open > 0 || o.hasEnded() {
		return
	}
	o.end.At = time.Now()
	b.put(endKey(o.ID), o.end)
	close(o.ended)
	view, level := b.viewOf(o, o.queues, ""), hclog.Info
	if view.Done < view.Total && view.State != api.OrderStopped {
		level = hclog.Warn
	}
	b.cfg.Logger.Log(level, "an order has ended", "order", o.ID, "kind", o.Kind, "state", view.State, "done", view.Done, "firings", view.Total)
}

// tidy deletes old orders, and notes that the agent is present. mu is held.
func (b *Book) tidy() {
	excess := len(b.orders) - maxKept
	b.orders = slices.DeleteFunc(b.orders, func(o *order) bool {
		isExpired := o.hasEnded() && (time.Since(o.end.At).Abs() > keptFor || excess > 0 && !o.needsReport())
		if isExpired {
			excess--
			b.delete(o)
		}
		return isExpired
	})
	if b.running() > 0 {
		b.put(presenceKey, time.Now())
	}
}

// running counts the orders in progress. mu is held.
func (b *Book) running() (n int) {
	for _, o := range b.orders {
		if !o.hasEnded() {
			n++
		}
	}
	return n
}

// find returns the order with an ID, or nil. mu is held.
func (b *Book) find(id string) *order {
	if i := slices.IndexFunc(b.orders, func(o *order) bool { return o.ID == id }); i >= 0 {
		return b.orders[i]
	}
	return nil
}
