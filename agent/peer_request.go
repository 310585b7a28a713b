package agent

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/agent/apply"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/httpapi"
	"github.com/yacron2/yacron2/agent/roster"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/gossip"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/archive"
	"github.com/yacron2/yacron2/scheduler/history/replication"
	"github.com/yacron2/yacron2/scheduler/output"
)

// peers exchanges requests and records with the other nodes. The HTTP API reaches all nodes through it, this one too.
type peers struct {
	backend    func() backend // that runs, or nil
	log        hclog.Logger   // the root
	node       func() string
	config     func() *config.Config
	loaded     func() *httpapi.LoadStatus
	view       func() *election.View
	fleet      func() ([]gossip.FleetNode, bool)
	ledger     *replication.Ledger
	members    *roster.Node // for nodes without a session
	dispatcher *scheduler.Dispatcher
	history    *history.DB
	archive    *archive.Archive
	stored     *output.Store
	applied    *apply.Node
}

// peerRequest is a request to another node. One of its fields is set.
type peerRequest struct {
	Jobs    config.JobSums      `json:"jobs,omitzero"`     // in which jobs does the node differ?
	Search  string              `json:"search,omitempty"`  // which lines of output have this text?
	Among   httpapi.JobPatterns `json:"among,omitempty"`   // the jobs for Search
	Tail    *httpapi.Tail       `json:"tail,omitempty"`    // what has a run printed since?
	Order   *httpapi.Order      `json:"order,omitempty"`   // start or cancel a job
	Records *outsideMessage     `json:"records,omitempty"` // its response is that of the ledger
	Fleet   bool                `json:"fleet,omitempty"`   // what is the state of its jobs?
	Loaded  bool                `json:"loaded,omitempty"`  // has its last reload failed?
	Apply   *apply.Request      `json:"apply,omitempty"`
	Archive *archive.Request    `json:"archive,omitempty"` // which older records does the node have?

	Output *httpapi.OutputQuery `json:"output,omitempty"` // as Tail, for the whole output
}

// reply is the response to a peerRequest.
type reply struct {
	Archive archive.Reply `json:"archive,omitzero"`

	Differences *config.JobDifferences `json:"differences,omitempty"`
	Found       []httpapi.Found        `json:"found,omitempty"`
	Tail        httpapi.TailLines      `json:"tail,omitzero"`
	Output      *httpapi.OutputPage    `json:"output,omitempty"`
	Start       *api.Start             `json:"start,omitempty"` // result of Order
	Fleet       *gossip.FleetNode      `json:"fleet,omitempty"`
	LoadFailed  bool                   `json:"load_failed,omitempty"`
	Apply       *apply.Reply           `json:"apply,omitempty"`
}

// answer handles a request from another node; see replication.Config.
func (r *peers) answer(asked json.RawMessage) (json.RawMessage, error) {
	var q peerRequest
	if err := json.Unmarshal(asked, &q); err != nil {
		return nil, err
	}
	if q.Records != nil {
		return r.ledger.Serve(q.Records.Process, q.Records.Body)
	}
	out := reply{LoadFailed: q.Loaded && r.loaded().Failure != nil}
	if q.Archive != nil {
		var err error
		if out.Archive, err = r.archive.Answer(*q.Archive); err != nil {
			return nil, err
		}
	}
	if q.Jobs != nil {
		out.Differences = new(config.Differ(r.config().Jobs, q.Jobs))
	}
	if q.Search != "" {
		out.Found = r.search(q.Search, q.Among)
	}
	if q.Tail != nil {
		out.Tail = q.Tail.Read(r.dispatcher, r.history, r.stored)
	}
	if q.Output != nil {
		page, err := q.Output.Read(r.dispatcher, r.stored)
		if err != nil {
			return nil, err
		}
		out.Output = &page
	}
	if q.Fleet {
		if nodes, ok := r.fleet(); ok {
			out.Fleet = &nodes[0]
		}
	}
	if q.Order != nil {
		out.Start = new(r.executeOrder(*q.Order))
	}
	if q.Apply != nil {
		applied, err := r.applied.Answer(*q.Apply)
		if err != nil {
			return nil, err
		}
		out.Apply = &applied
	}
	return json.Marshal(out)
}

// executeOrder executes an order from another node, unless the configuration forbids it.
func (r *peers) executeOrder(o httpapi.Order) api.Start {
	if web := r.config().Web; web != nil && !web.RemoteStart {
		return api.Start{State: api.StartFailed, Reason: "node " + r.node() + " does not accept start or cancel requests from other nodes (web.remoteStart)"}
	}
	ctx, cancel := context.WithTimeout(context.Background(), orderTimeout)
	defer cancel()
	r.log.Named("http").Info("request from another node", "job", o.Job, "via", o.By, "cancel", o.Cancel)
	return o.Execute(ctx, r.dispatcher)
}

// orderTimeout is how long an order may take. The node that sent it waits a second longer.
const orderTimeout = 4 * time.Second

// Order asks another node to start or cancel a job.
func (r *peers) Order(ctx context.Context, node string, o httpapi.Order) (api.Start, error) {
	out, err := r.ask(ctx, node, peerRequest{Order: &o})
	if err == nil && out.Start == nil {
		err = fmt.Errorf("node %s runs a version that does not support remote starts", node)
	}
	if err != nil {
		return api.Start{}, err
	}
	return *out.Start, nil
}

// Tail returns the next output lines of a run on any node.
func (r *peers) Tail(ctx context.Context, node string, t httpapi.Tail) (httpapi.TailLines, error) {
	if node == r.node() {
		return t.Read(r.dispatcher, r.history, r.stored), nil
	}
	out, err := r.ask(ctx, node, peerRequest{Tail: &t})
	if err != nil && r.stored.Has(t.Job, t.Run) { // see OutputPage
		return t.Read(r.dispatcher, r.history, r.stored), nil
	}
	return out.Tail, r.explain(node, err)
}

// ask sends a request to another node and decodes the reply.
func (r *peers) ask(ctx context.Context, node string, q peerRequest) (out reply, err error) {
	var data json.RawMessage
	if !r.members.Outside(node) {
		data, err = r.ledger.Question(ctx, node, q)
	} else if data, err = json.Marshal(q); err == nil {
		data, err = r.members.Ask(ctx, node, data)
	}
	switch {
	case err != nil:
		return out, err
	case data == nil:
		return out, fmt.Errorf("node %s runs a version that does not support this request", node)
	}
	err = json.Unmarshal(data, &out)
	return out, err
}

// Differences compares another node's jobs with the local ones.
func (r *peers) Differences(ctx context.Context, node string) (d config.JobDifferences, err error) {
	out, err := r.ask(ctx, node, peerRequest{Jobs: config.Sums(r.config().Jobs)})
	if out.Differences != nil {
		d = *out.Differences
	}
	return d, err
}

// search finds text in the stored output of this node's runs.
func (r *peers) search(text string, among httpapi.JobPatterns) []httpapi.Found {
	jobs := slices.DeleteFunc(slices.Clone(r.config().Jobs), func(j *scheduler.Job) bool { return !among.Match(j.Name) })
	return httpapi.SearchOutput(r.history, jobs, r.node(), text)
}

// askAll sends a request to all reachable peers concurrently. The reply of one that fails is empty.
func (r *peers) askAll(ctx context.Context, q peerRequest) ([]string, []reply) {
	nodes := r.members.Outsiders()
	if view := r.view(); view != nil {
		for _, p := range view.Peers() {
			if p.Status.Fresh() && !slices.Contains(nodes, p.NodeName) {
				nodes = append(nodes, p.NodeName)
			}
		}
	}
	replies := make([]reply, len(nodes))
	lists.Parallel(nodes, func(i int, node string) { replies[i], _ = r.ask(ctx, node, q) })
	return nodes, replies
}

// Search queries this node and all reachable peers concurrently.
func (r *peers) Search(ctx context.Context, text string, among httpapi.JobPatterns) (found []httpapi.Found) {
	var own sync.WaitGroup
	own.Go(func() { found = r.search(text, among) })
	_, replies := r.askAll(ctx, peerRequest{Search: text, Among: among})
	own.Wait()
	for _, out := range replies {
		found = append(found, out.Found...)
	}
	return found
}

// FailedReloads asks the reachable peers, for a second at most.
func (r *peers) FailedReloads(ctx context.Context) (failed []string) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	nodes, replies := r.askAll(ctx, peerRequest{Loaded: true})
	for i, out := range replies {
		if out.LoadFailed {
			failed = append(failed, nodes[i])
		}
	}
	return failed
}

// OutputPage returns the next page of the whole output of a run on any node.
func (r *peers) OutputPage(ctx context.Context, run history.Run, q httpapi.OutputQuery) (httpapi.OutputPage, error) {
	if run.Node == r.node() {
		return q.Read(r.dispatcher, r.stored)
	}
	out, err := r.ask(ctx, run.Node, peerRequest{Output: &q})
	switch {
	case err != nil && r.stored.Has(q.Job, q.Run): // this node had another name, as a new container has
		return q.Read(r.dispatcher, r.stored)
	case err != nil:
		return httpapi.OutputPage{}, r.explain(run.Node, err)
	case out.Output != nil:
		return *out.Output, nil
	case run.Outcome == "":
		return httpapi.OutputPage{}, errors.New("node " + run.Node + " runs a version that keeps only the last lines")
	}
	return httpapi.OutputPage{Ended: true}, nil // the history has all that this version keeps
}

// explain replaces the error of asking another node for output, if the backend is the reason.
func (r *peers) explain(node string, err error) error {
	if c := r.config().Cluster; err != nil && node != r.node() && c != nil && c.Gossip == nil {
		return fmt.Errorf("the output is on node %s; ask the agent there, because nodes with a lease backend do not connect to each other", node)
	}
	return err
}
