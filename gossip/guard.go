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

// Guard decides what a voter takes from confined workers, and what it tells them. Each input of such a worker passes
// it before anything else reads that input. The name of the worker follows from the key of its connection.
// No method blocks.
type Guard interface {
	// Trusts reports whether a node is a member, and is not confined.
	Trusts(node string) bool
	// AllowsProtocol reports whether a confined worker may use a protocol of the listener.
	AllowsProtocol(protocol string) bool
	// AllowsStream is the same for a kind of stream.
	AllowsStream(kind byte) bool
	// Request returns the part of a request that counts, or why it is refused.
	Request(worker string, body json.RawMessage) (json.RawMessage, error)
	// Response is the same for the answer to a request of this node.
	Response(worker string, body json.RawMessage) (json.RawMessage, error)
	// Report is the same for the worker's part in the election. Its InstanceID is that of the session.
	Report(worker string, r election.Report) (election.Report, error)
	// StoreMessage returns the part of a message to this node's part of the store that counts.
	StoreMessage(worker string, m register.Message, acceptor *register.Node, now core.Time) register.Message
	// Scope returns what a worker may know. Manager.ScopesChanged must follow a change.
	Scope(worker string) Scope
}

// Scope is the part of the cluster that concerns a confined worker.
type Scope struct {
	// Keys are those of the store that it may write, sorted. They are the names of its Leader and PreferLeader jobs.
	Keys []string `json:"keys,omitempty"`
	// Readable has the Keys and those that it may only read, sorted.
	Readable []string `json:"-"`
	// Rivals are the other workers that may run one of those jobs.
	Rivals []election.Distant `json:"rivals,omitempty"`
}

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

// checkpoint is what the sessions of one confined worker share on a voter. It is nil for all other sessions.
type checkpoint struct {
	guard  Guard
	worker string
	budget *rate.Limiter

	briefing sync.Mutex // held while a briefing is made, so that no change falls between that and its note
	fetched  briefing   // the newest that the worker has got
}

func newCheckpoint(guard Guard, worker string) *checkpoint {
	return &checkpoint{guard: guard, worker: worker, budget: rate.NewLimiter(confinedRate, confinedBurst)}
}

// await waits until the worker's rate has room for a message.
func (c *checkpoint) await(ctx context.Context, message []byte) error {
	if c == nil {
		return nil
	}
	return c.budget.WaitN(ctx, max(len(message), minMessageCost))
}

// charge counts the answer to a request, which delays the next messages of the worker.
func (c *checkpoint) charge(r *response) {
	if c != nil {
		c.budget.ReserveN(time.Now(), len(r.Records)+len(r.State))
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
