package api

import (
	"context"
	"net/url"
	"strconv"
	"time"
)

// The kinds of orders.
const (
	OrderRepair   = "repair"   // repairs the firings of a RepairPlan, for 16 jobs at a time
	OrderBackfill = "backfill" // runs past firings of jobs, one after the other
	OrderRounds   = "rounds"   // is like OrderBackfill, but starts all first jobs of a chain, and waits for the whole round
)

// MaxOrderFirings is the number of firings that one order may have.
const MaxOrderFirings = 100_000

// OrderRequest is the body of POST /orders. It lists the firings that a person has approved.
type OrderRequest struct {
	// ID is optional, and has up to 64 letters, digits and hyphens. A client that chooses a random ID can find the order if the
	// response is lost.
	ID   string      `json:"id,omitempty"`
	Kind string      `json:"kind"`
	Work []OrderWork `json:"work"`

	// Lost and Paused are those of the RepairQuery. Dismissals are those of a plan with RepairQuery.Latest, with a note. Each is
	// stored once the firing of its job is repaired. All three are only for OrderRepair.
	Lost       bool        `json:"lost,omitempty"`
	Paused     bool        `json:"paused,omitempty"`
	Dismissals []Dismissal `json:"dismissals,omitempty"`

	// Again runs the firings even if they have run. It is not for OrderRepair.
	Again bool `json:"again,omitempty"`
}

// OrderWork lists some firings of one job or chain.
type OrderWork struct {
	Job string `json:"job"`
	// Host is RepairWork.Host for a repair. Otherwise it is the node on which to start the job, and is optional.
	Host    string        `json:"host,omitempty"`
	Steps   []string      `json:"steps,omitempty"` // as in RepairWork; only for OrderRepair
	Firings []OrderFiring `json:"firings"`
	// Parameters is as in StartRequest. It is not for OrderRepair, and no response shows its secret values.
	Parameters map[string]string `json:"parameters,omitempty"`
}

// OrderFiring is one firing of an order.
type OrderFiring struct {
	Firing Instant `json:"firing"`
	// RunIDs is as in RepairFiring. If any other run of the firing has failed, the order does not start it.
	RunIDs []string `json:"run_ids,omitempty"`
}

// OrderWork returns the part of an order that repairs all firings of a plan. It is empty if the plan repairs none.
func (p *RepairPlan) OrderWork() (all []OrderWork) {
	for _, w := range p.Work {
		work := OrderWork{Job: w.Job, Host: w.Host, Steps: w.Steps}
		for _, f := range w.Firings {
			work.Firings = append(work.Firings, OrderFiring{Firing: f.Firing, RunIDs: f.RunIDs})
		}
		if len(work.Firings) > 0 {
			all = append(all, work)
		}
	}
	return all
}

// The values of Order.State.
const (
	OrderRunning  = "running"
	OrderFinished = "finished" // each firing has a result, which need not be a success
	OrderStopped  = "stopped"  // a person has ended the order, or a part of it
	OrderGivenUp  = "given-up" // the agent has not continued it after a restart
)

// Order shows the progress of an order, as far as it concerns the selected jobs that the token may see.
type Order struct {
	ID        string  `json:"id"`
	Node      string  `json:"node"` // the node that carries it out
	Kind      string  `json:"kind"`
	By        string  `json:"by"` // the author, in words
	State     string  `json:"state"`
	CreatedAt Instant `json:"created_at"`
	EndedAt   Instant `json:"ended_at,omitzero"`

	Jobs     []string `json:"jobs"`      // the first 20 jobs
	JobCount int      `json:"job_count"` // A job counts once for each host.
	Total    int      `json:"total"`     // the number of firings
	Ended    int      `json:"ended"`     // the firings that have a result
	Done     int      `json:"done"`      // the firings whose result is good; see OrderResult.IsGood

	// Waiting says why some jobs have made no progress for a few seconds.
	Waiting []OrderWait `json:"waiting,omitempty"`
	// Reason says why the order was given up, or who has stopped it. Command finishes the work that an ended order has left.
	Reason  string `json:"reason,omitempty"`
	Command string `json:"command,omitempty"`
	// Reported is set if the order has left work without its author having seen that, so that onProblem reports it.
	Reported bool `json:"reported,omitempty"`

	// Results has up to 1,000 results in the order in which they came about, from OrderQuery.After on. Next is the After that
	// continues them. Both are absent in an OrderList.
	Results []OrderResult `json:"results,omitempty"`
	Next    int           `json:"next,omitempty"`
}

// OrderWait says what a job of an order is waiting for.
type OrderWait struct {
	Job    string  `json:"job"`
	Host   string  `json:"host,omitempty"`
	Firing Instant `json:"firing"`
	Reason string  `json:"reason"`
}

// The values of OrderResult.Result. Later versions may add values.
const (
	ResultRepaired   = "repaired"    // the firing's work is done
	ResultNotNeeded  = "not-needed"  // a later success has made the repair unnecessary
	ResultDismissed  = "dismissed"   // one of OrderRequest.Dismissals was stored
	ResultSucceeded  = "succeeded"   // the run or the round of a backfill has succeeded
	ResultHasRun     = "has-run"     // a backfill has passed over a firing that had run
	ResultPassedOver = "passed-over" // like ResultHasRun, but that firing needs a repair
	ResultFailed     = "failed"      // the new run has not succeeded
	ResultLeft       = "left"        // the firing was not started, or its result is unknown
	ResultNotTried   = "not-tried"   // the job's part of the order had ended before this firing
)

// OrderResult says what has become of one firing, or of one dismissal.
type OrderResult struct {
	Job    string  `json:"job"` // as in the OrderWork, even after a rename
	Host   string  `json:"host,omitempty"`
	Firing Instant `json:"firing"`
	Result string  `json:"result"`

	// The other fields are absent for a token that is limited to some jobs, unless the author's token had the same limit.
	Reason string `json:"reason,omitempty"`
	// Start and Run are set only for OrderBackfill, as far as the firing has got.
	Start *Start `json:"start,omitempty"`
	Run   *Run   `json:"run,omitempty"`

	// IsDismissal is set for the result of a dismissal. Firing is then its newest firing.
	IsDismissal bool `json:"is_dismissal,omitempty"`
}

// IsGood reports whether the result leaves nothing to do.
func (r *OrderResult) IsGood() bool {
	switch r.Result {
	case ResultRepaired, ResultNotNeeded, ResultDismissed, ResultSucceeded, ResultHasRun:
		return true
	}
	return false
}

// OrderList is the response to GET /orders.
type OrderList struct {
	Orders []Order `json:"orders"` // those in progress, and those that have ended in the last hour; oldest first
	// NotAsked names the nodes that may have further orders.
	NotAsked []string `json:"not_asked,omitempty"`
}

// OrderQuery selects one order, and some of its jobs. If it selects one job of a chain, it selects the chain.
type OrderQuery struct {
	Selection
	ID   string
	Node string // Order.Node, or "" for the connected agent
	// After is the number of results to skip; see Order.Next.
	After int
	// Wait delays the response while the order is running, by up to three seconds.
	Wait time.Duration
}

func (q OrderQuery) path(action string) string {
	return q.addTo(withQuery("/orders/"+url.PathEscape(q.ID)+action, "node", q.Node, "after", strconv.Itoa(q.After),
		"wait_ms", strconv.FormatInt(q.Wait.Milliseconds(), 10)))
}

// CreateOrder makes the connected agent carry out an order. The agent continues even if the client leaves. An agent of version
// 0.12 responds with the status 404.
func (c *Client) CreateOrder(ctx context.Context, request OrderRequest) (Order, error) {
	return post[Order](ctx, c, "/orders", request)
}

// Orders returns the orders of the connected agent that have selected jobs. With AllNodes, that agent also asks the other nodes.
func (c *Client) Orders(ctx context.Context, jobs Selection) (OrderList, error) {
	return get[OrderList](ctx, c, jobs.addTo(c.scoped("/orders")))
}

// Order returns an order with its results. To follow it, repeat the call until its state is not OrderRunning and it has no
// further results. The status is 404 if the node does not have the order.
func (c *Client) Order(ctx context.Context, q OrderQuery) (Order, error) {
	return get[Order](ctx, c, q.path(""))
}

// StopOrder ends an order for the selected jobs. The runs that have started continue. Once the state is not OrderRunning, the
// order starts no further firing of these jobs, even after a restart.
func (c *Client) StopOrder(ctx context.Context, q OrderQuery) (Order, error) {
	return post[Order](ctx, c, q.path("/stop"), nil)
}
