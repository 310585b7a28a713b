package gossip

import (
	"context"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/core/register"
	"github.com/yacron2/yacron2/election"
)

// Guard decides what a voter accepts from confined workers, and what it reveals to them. All input from such a worker
// passes the Guard before any other code reads it. The worker's name is derived from the key of its connection. The
// methods must not block.
type Guard interface {
	// Trusts reports whether a node is a member, and is not confined.
	Trusts(node string) bool
	// AllowsProtocol reports whether a confined worker may use a protocol of the listener.
	AllowsProtocol(protocol string) bool
	// AllowsStream reports whether a confined worker may open a kind of stream.
	AllowsStream(kind byte) bool
	// Request returns the permitted part of a worker's request, or an error if the request is refused.
	Request(worker string, body json.RawMessage) (json.RawMessage, error)
	// Response returns the permitted part of a worker's answer to a request of this node.
	Response(worker string, body json.RawMessage) (json.RawMessage, error)
	// Report returns the permitted part of a worker's election report. r.InstanceID comes from the session.
	Report(worker string, r election.Report) (election.Report, error)
	// StoreMessage returns the permitted part of a worker's message to the store.
	StoreMessage(worker string, m register.Message, acceptor *register.Node, now core.Time) register.Message
	// Scope returns what a worker may know. Call Manager.ScopesChanged whenever the result changes.
	Scope(worker string) Scope
}

// Scope says what a confined worker may access: the keys of the store that it may read or write, and the other workers
// that a voter may tell it about.
type Scope struct {
	// Keys are the sorted store keys that the worker may write: the names of its Leader and PreferLeader jobs.
	Keys []string `json:"keys,omitempty"`
	// Readable lists all keys that the worker may read, including Keys. It is sorted.
	Readable []string `json:"-"`
	// Pool is nil if the worker has no Keys.
	Pool *Pool `json:"-"`
	// Contest says which workers of the Pool matter. All scopes with a Pool share it.
	Contest *Contest `json:"-"`
	// RemovedHolders are the sorted names of the removed nodes that still have a run of one of the worker's jobs.
	RemovedHolders []string `json:"-"`
}

// Pool lists the workers that may run at least one of a confined worker's jobs, including the confined worker itself. A
// Pool must not be modified. Confined workers with equal pools should share one *Pool, because a voter then prepares
// its report on the pool's workers only once for all of them.
type Pool struct{ Workers []election.IndirectWorker }

func (s Scope) hasKey(key string) bool {
	_, found := slices.BinarySearch(s.Keys, key)
	return found
}

// ScopesChanged passes new results of Guard.Scope on to the confined workers.
func (m *Manager) ScopesChanged() { m.table.refresh() }

// The limits on the input from one confined worker, in bytes. Messages beyond the rate wait.
const (
	confinedRate     = 1 << 20 // per second
	confinedBurst    = 16 << 20
	minMessageCost   = 4 << 10
	maxConfinedFrame = 2 << 20 // of the store
)

// checkpoint holds the guard and the rate limit that a voter applies to all sessions of one confined worker. It is nil
// for the sessions of other nodes.
type checkpoint struct {
	guard  Guard
	worker string
	budget *rate.Limiter

	briefing sync.Mutex // makes computing a briefing and recording it in fetched one atomic step
	fetched  briefing   // the last briefing that was sent to the worker
}

func newCheckpoint(guard Guard, worker string) *checkpoint {
	return &checkpoint{guard: guard, worker: worker, budget: rate.NewLimiter(confinedRate, confinedBurst)}
}

// await waits until the worker's rate limit allows a message.
func (c *checkpoint) await(ctx context.Context, message []byte) error {
	if c == nil {
		return nil
	}
	return c.budget.WaitN(ctx, max(len(message), minMessageCost))
}

// charge counts the size of a response against the worker's rate limit, which delays its next messages.
func (c *checkpoint) charge(r *response) {
	if c != nil {
		c.budget.ReserveN(time.Now(), len(r.Records)+len(r.State)+len(r.Pool))
	}
}

// admit passes a message through Guard.Request or Guard.Response.
func (c *checkpoint) admit(ctx context.Context, body []byte, check func(Guard, string, json.RawMessage) (json.RawMessage, error)) ([]byte, error) {
	if c == nil {
		return body, nil
	}
	if err := c.await(ctx, body); err != nil {
		return nil, err
	}
	return check(c.guard, c.worker, body)
}

func (c *checkpoint) allowsStream(kind byte) bool { return c == nil || c.guard.AllowsStream(kind) }

// frameLimit returns the size limit of a message of the store.
func (c *checkpoint) frameLimit() uint32 {
	if c == nil {
		return maxFrame
	}
	return maxConfinedFrame
}
