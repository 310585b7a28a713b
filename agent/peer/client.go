package peer

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/yacron2/yacron2/agent/apply"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/roster"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler/history/archive"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// ErrAskVoter is the error of a request that a confined worker may not make.
var ErrAskVoter = errors.New("this node is a confined worker, and has data only about its own host: ask a voter")

// askTimeout limits the requests that carry little data. The other requests last as long as they make progress.
const askTimeout = 5 * time.Second

// Client sends requests to other nodes. It answers those for output from this node too, so that callers need not
// know where a job ran.
type Client struct{ Node }

// ask sends a request to another node and decodes the reply.
func (c *Client) ask(ctx context.Context, node string, q request) (reply, error) {
	if err := c.checkConfinement(node, q); err != nil {
		return reply{}, err
	}
	if carriesMuch := q.Archive != nil || q.Apply != nil || q.Output != nil || q.Tail != nil || q.Lines != nil; !carriesMuch {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, askTimeout)
		defer cancel()
	}
	data, err := c.Replicator.Question(ctx, node, q)
	if err != nil {
		return reply{}, err
	}
	if data == nil {
		return reply{}, emptyReply(node)
	}
	var out reply
	err = json.Unmarshal(data, &out)
	return out, err
}

// checkConfinement explains a request that would fail because either node is a confined worker.
func (c *Client) checkConfinement(node string, q request) error {
	switch view := c.Cluster.View(); {
	case view == nil:
	case view.Confined() && q.Apply == nil && q.Drained.IsZero():
		return ErrAskVoter
	case view.Worker() && view.IsConfined(node):
		return fmt.Errorf("node %s is a confined worker, which only voters can reach: ask a voter", node)
	}
	return nil
}

// emptyReply is the error for a node that has ignored a request.
func emptyReply(node string) error { return fmt.Errorf("node %s has sent an empty reply", node) }

// askAll sends a request to all reachable peers concurrently. The reply of one that fails is empty.
func (c *Client) askAll(ctx context.Context, q request) ([]string, []reply) {
	var nodes []string
	if view := c.Cluster.View(); view != nil {
		listed := make(map[string]bool)
		for _, p := range view.Peers() {
			if p.Status.Fresh() && !listed[p.NodeName] {
				listed[p.NodeName] = true
				nodes = append(nodes, p.NodeName)
			}
		}
	}
	replies := make([]reply, len(nodes))
	lists.Parallel(nodes, func(i int, node string) { replies[i], _ = c.ask(ctx, node, q) })
	return nodes, replies
}

// Differences compares another node's jobs with the local ones.
func (c *Client) Differences(ctx context.Context, node string) (d config.JobDifferences, err error) {
	out, err := c.ask(ctx, node, request{Jobs: config.Sums(c.Config().Jobs)})
	if out.Differences != nil {
		d = *out.Differences
	}
	return d, err
}

// FailedReloads names the reachable peers whose last reload has failed. It waits for a second at most.
func (c *Client) FailedReloads(ctx context.Context) (failed []string) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	nodes, replies := c.askAll(ctx, request{Loaded: true})
	for i, out := range replies {
		if out.LoadFailed {
			failed = append(failed, nodes[i])
		}
	}
	return failed
}

// Archive asks another node for older records.
func (c *Client) Archive(ctx context.Context, node string, q archive.Request) (archive.Reply, error) {
	out, err := c.ask(ctx, node, request{Archive: &q})
	return out.Archive, err
}

// Apply sends a request of package apply to another node.
func (c *Client) Apply(ctx context.Context, node string, q apply.Request) (apply.Reply, error) {
	out, err := c.ask(ctx, node, request{Apply: &q})
	if err != nil {
		return apply.Reply{}, err
	}
	if out.Apply == nil {
		return apply.Reply{}, emptyReply(node)
	}
	return *out.Apply, nil
}

// DifferencesAtJoin is Client.Differences for a node that has no agent yet. It asks the member that has just admitted
// it, and returns nil if that does not tell.
func DifferencesAtJoin(ctx context.Context, admitted *roster.Admission, jobs []*jobspec.Job) (*config.JobDifferences, error) {
	body, err := json.Marshal(request{Jobs: config.Sums(jobs)})
	if err != nil {
		return nil, err
	}
	data, err := admitted.Ask(ctx, body)
	if err != nil {
		return nil, err
	}
	var out reply
	err = json.Unmarshal(data, &out)
	return out.Differences, err
}
