package apply

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
)

const (
	// chunkSize is how many bytes of an archive fit into one reply.
	chunkSize = 512 << 10
	// answerLimit is how long a node works on a request before it replies. The requesting node has a longer timeout.
	answerLimit = 2 * time.Second
)

// Request is a request to another node. The zero value asks for its state.
type Request struct {
	Check *api.Bundle `json:"check,omitempty"` // check this version, whose archive is on the node From
	From  string      `json:"from,omitempty"`
	// DryRun replaces Check for a dry run.
	DryRun *api.Bundle `json:"dry_run,omitempty"`

	Fetch  string `json:"fetch,omitempty"`  // send the archive of the version with this hash
	Offset int64  `json:"offset,omitempty"` // start at this byte; if negative, send the signed statement instead
	// Changes says that the node has the previous version, so the changes since then may replace the archive.
	Changes bool `json:"changes,omitempty"`

	Update bool   `json:"update,omitempty"` // send the head that a majority has, for a node without a vote
	Commit string `json:"commit,omitempty"` // with Update: first commit the checked version with this hash
}

// Reply is the response to a Request.
type Reply struct {
	Version int64  `json:"version,omitempty"` // in effect
	Agreed  head   `json:"agreed,omitzero"`
	Error   string `json:"error,omitempty"` // why Agreed is not in effect, or why a checked version is rejected

	Disabled       bool `json:"disabled,omitempty"`        // the node has no apply section
	AlreadyInvalid bool `json:"already_invalid,omitempty"` // the worker's current version fails the check too

	Pending    bool           `json:"pending,omitempty"`  // the check is not finished: ask again
	Fetching   bool           `json:"fetching,omitempty"` // with Pending: the node is still downloading the archive
	JobSetID   string         `json:"job_set_id,omitempty"`
	PortableID string         `json:"portable_id,omitempty"` // see election.JobSet
	Sums       config.JobSums `json:"sums,omitempty"`        // absent if there are too many
	Errors     []api.Problem  `json:"errors,omitempty"`
	Warnings   []api.Problem  `json:"warnings,omitempty"`

	Bundle *api.Bundle `json:"bundle,omitempty"`
	Chunk  []byte      `json:"chunk,omitempty"` // shorter than chunkSize at the end
}

func (r *Reply) jobSet() election.JobSet {
	return election.JobSet{ID: r.JobSetID, PortableID: r.PortableID}
}

// Answer handles a request from another node, within a few seconds.
func (n *Node) Answer(q Request) (r Reply, err error) {
	ctx, cancel := context.WithTimeout(n.ctx, answerLimit)
	defer cancel()
	switch {
	case q.Update && (!n.enabled() || n.cfg.NoVote()):
		return r, errNoMajority
	case !n.enabled():
		return Reply{Disabled: true, Error: "this node has no apply section"}, nil
	case q.Check != nil:
		return n.awaitCheck(ctx, *q.Check, q.From), nil
	case q.DryRun != nil:
		return n.awaitCheck(ctx, *q.DryRun, q.From), nil
	case q.Fetch != "":
		return n.send(q)
	case q.Update && q.Commit == "":
		r.Agreed, err = n.readHead(ctx)
		return r, err
	case q.Update:
		v, ok := n.versions.get(q.Commit)
		if !ok {
			return r, ErrUnknown
		}
		r.Agreed, err = n.updateHead(ctx, v.Signed)
		return r, err
	}
	return n.state(), nil
}

// state returns the version that this node runs, the agreed version, and the error that keeps the agreed version from
// taking effect.
func (n *Node) state() Reply {
	r := Reply{Version: n.cfg.Current().Version}
	n.mu.Lock()
	defer n.mu.Unlock()
	r.Agreed = n.agreed
	// A reload that failed may have succeeded since.
	inEffect := n.versions.isCurrent(n.agreed.Hash) && n.agreed.Version == r.Version
	if !inEffect && n.failure != nil {
		r.Error = n.failure.Error()
	}
	return r
}

// send returns a version's statement, or a chunk of its archive or of its changes.
func (n *Node) send(q Request) (Reply, error) {
	hash, offset := q.Fetch, q.Offset
	if o := n.offer.Load(); q.Changes && o != nil && o.hash == hash && offset >= 0 {
		return chunkOf(bytes.NewReader(o.changes), offset)
	}
	if archive, ok := n.dryRuns.archive(hash); ok && offset >= 0 {
		return chunkOf(bytes.NewReader(archive), offset)
	}
	v, ok := n.versions.get(hash)
	switch {
	case !ok:
		return Reply{}, ErrUnknown
	case offset < 0:
		return Reply{Bundle: &v.Wire}, nil
	}
	f, err := os.Open(n.versions.path(v.Content + archiveSuffix))
	if err != nil {
		return Reply{}, err
	}
	defer f.Close()
	return chunkOf(f, offset)
}

func chunkOf(archive io.ReaderAt, offset int64) (Reply, error) {
	chunk, err := io.ReadAll(io.NewSectionReader(archive, offset, chunkSize))
	return Reply{Chunk: chunk}, err
}

// reachable returns the names of the reachable peers.
func reachable(peers []Peer) (names []string) {
	for _, p := range peers {
		if p.Reachable {
			names = append(names, p.Name)
		}
	}
	return names
}

var errNoMajority = errors.New("this node does not reach a majority")

// isMajority reports whether the voting peers that satisfy ok form a majority. This node counts too if it has a vote.
func (c Cluster) isMajority(ok func(Peer) bool) bool {
	votes := 0
	for _, p := range c.Peers {
		if p.Vote && ok(p) {
			votes++
		}
	}
	return votes >= c.Needed
}

// collectStates returns the state of this node, followed by the states of peers. It also returns the newest head that
// this node or a voter knows.
func (n *Node) collectStates(ctx context.Context, peers []Peer) (nodes []api.ApplyNode, newest head) {
	ctx, cancel := context.WithTimeout(ctx, answerLimit)
	defer cancel()
	nodes = make([]api.ApplyNode, 1+len(peers))
	replies := make([]Reply, 1+len(peers))
	nodes[0].Node = n.cfg.Name()
	replies[0] = n.state()
	askEach(ctx, peers, confinedWait, func(ctx context.Context, i int, p Peer) {
		var err error
		if p.Reachable {
			replies[i+1], err = n.cfg.Ask(ctx, p.Name, Request{})
		}
		nodes[i+1] = api.ApplyNode{Node: p.Name, Confined: p.Confined, Unreachable: !p.Reachable || err != nil}
	})
	for i, r := range replies {
		if i > 0 && !peers[i-1].Vote {
			continue // A node without a vote may have kept the head of a different cluster.
		}
		if r.Agreed.Version > newest.Version && (newest.Version == 0 || r.Agreed.Cluster == newest.Cluster) {
			newest = r.Agreed
		}
	}
	for i, r := range replies {
		nodes[i].Version = r.Version
		nodes[i].Error = r.Error
		nodes[i].Behind = r.Version != newest.Version || r.Error != ""
	}
	// A worker without an apply section has only jobs of its own, so it is not behind.
	for i, p := range slices.Backward(peers) {
		if p.Worker && replies[i+1].Disabled {
			nodes = slices.Delete(nodes, i+1, i+2)
		}
	}
	return nodes, newest
}
