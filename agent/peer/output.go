package peer

import (
	"context"
	"fmt"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/output"
)

// OutputQuery asks a node for the next page of the whole output of one of its runs.
type OutputQuery struct {
	Job    string        `json:"job"`
	Run    string        `json:"run"`
	Cursor output.Cursor `json:"cursor"`
}

// OutputPage is the answer to an OutputQuery.
type OutputPage struct {
	output.Page
	Printed uint64 `json:"printed,omitempty"` // lines so far; 0 if the run is no longer in memory
	Ended   bool   `json:"ended,omitempty"`   // the run has ended, and its node has no more of it
}

// Output returns the last lines of a run on any node.
func (c *Client) Output(ctx context.Context, run history.Run) ([]history.Line, error) {
	if c.Config().Confined && run.Node != c.Name() { // The voters would log a refusal.
		return nil, ErrAskVoter
	}
	lines, err := c.Replicator.Output(ctx, run)
	return lines, c.explain(run.Node, err)
}

// OutputPage returns the next page of the whole output of a run on any node.
func (c *Client) OutputPage(ctx context.Context, run history.Run, q OutputQuery) (OutputPage, error) {
	if run.Node == c.Name() {
		return c.outputPage(q)
	}
	out, err := c.ask(ctx, run.Node, request{Output: &q})
	switch {
	case err != nil && c.Stored.Has(q.Job, q.Run): // this node had another name, as a new container has
		return c.outputPage(q)
	case err != nil:
		return OutputPage{}, c.explain(run.Node, err)
	case out.Output == nil:
		return OutputPage{}, emptyReply(run.Node)
	}
	return *out.Output, nil
}

// explain replaces the error of asking another node for output, if the backend is the reason.
func (c *Client) explain(node string, err error) error {
	cluster := c.Config().Cluster
	usesLease := cluster != nil && cluster.Gossip == nil
	if err != nil && usesLease && node != c.Name() {
		return fmt.Errorf("the output is on node %s; ask the agent there, because nodes with a lease backend do not connect to each other", node)
	}
	return err
}

// outputPage returns the available output of a local run without waiting. The lines in memory stand in for those that
// are not stored: the node may have no data directory, or a full disk.
func (n Node) outputPage(q OutputQuery) (out OutputPage, err error) {
	log, pending := n.Dispatcher.RunLog(q.Job, q.Run)
	recent := TailLines{Ended: !pending}
	if log != nil {
		recent, out.Printed = tailOf(log, q.Cursor.Begun()), log.Lines()
	}
	out.Next = q.Cursor
	if log == nil || q.Cursor.Line < out.Printed { // a follower of a silent run costs no disk access
		out.Page, err = n.Stored.Read(q.Job, q.Run, q.Cursor)
		if err != nil || len(out.Pieces) > 0 {
			return out, err
		}
	}
	at := output.Position{Line: recent.After}
	for _, line := range recent.Lines {
		if !out.Add(at, output.Piece{Line: line}) {
			break
		}
		at.Line++
	}
	out.Ended = recent.Ended
	return out, nil
}
