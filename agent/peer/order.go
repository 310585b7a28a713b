package peer

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/jobset"
	"github.com/yacron2/yacron2/internal/lists"
)

// MaxOrderWait limits OrderQuery.Wait. It is less than the time that a request may take.
const MaxOrderWait = 3 * time.Second

// OrderQuery asks a node about its orders. The fields that api.OrderQuery has too mean the same.
type OrderQuery struct {
	ID       string            `json:"id,omitempty"` // "" selects all orders, without their results
	Patterns []string          `json:"patterns,omitempty"`
	Labels   map[string]string `json:"labels,omitempty"`
	After    int               `json:"after,omitempty"`
	Wait     time.Duration     `json:"wait,omitempty"`
	Stop     bool              `json:"stop,omitempty"`

	By   string      `json:"by"`             // as in RunRequest
	Only JobPatterns `json:"only,omitempty"` // of the token
}

// Selection returns the jobs that the user has selected.
func (q *OrderQuery) Selection() jobset.Selection {
	return jobset.Selection{Patterns: q.Patterns, Labels: q.Labels}
}

// Orders asks another node about its orders. A node of version 0.12 has none.
func (c *Client) Orders(ctx context.Context, node string, q OrderQuery) ([]api.Order, error) {
	out, err := c.ask(ctx, node, request{Orders: &q})
	for i := range out.Orders {
		out.Orders[i].Node = node
	}
	return out.Orders, err
}

// OrdersOf is like Orders for several nodes. It also returns the nodes that have not answered within a second.
func (c *Client) OrdersOf(ctx context.Context, nodes []string, q OrderQuery) (orders []api.Order, silent []string) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	answers, errs := make([][]api.Order, len(nodes)), make([]error, len(nodes))
	lists.Parallel(nodes, func(i int, node string) { answers[i], errs[i] = c.Orders(ctx, node, q) })
	for i, err := range errs {
		if err != nil {
			silent = append(silent, nodes[i])
		}
	}
	return slices.Concat(answers...), silent
}

func (s *Server) orders(q OrderQuery) (reply, error) {
	if q.Stop && s.refusesStarts() {
		return reply{}, fmt.Errorf("node %s does not let other nodes stop its orders (web.remoteStart)", s.Name())
	}
	ctx, cancel := context.WithTimeout(context.Background(), runTimeout)
	defer cancel()
	q.After = max(0, q.After)
	return reply{Orders: s.Orders(ctx, q)}, nil
}
