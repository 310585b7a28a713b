package agent

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/yacron2/yacron2/agent/apply"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/httpapi"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history/archive"
)

// peerRequest is a request to another node. One of its fields is set.
type peerRequest struct {
	Jobs    config.JobSums      `json:"jobs,omitzero"`    // in which jobs does the node differ?
	Search  string              `json:"search,omitempty"` // which lines of output have this text?
	Among   httpapi.JobPatterns `json:"among,omitempty"`  // the jobs for Search
	Tail    *httpapi.Tail       `json:"tail,omitempty"`   // what has a run printed since?
	Order   *httpapi.Order      `json:"order,omitempty"`  // start or cancel a job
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
	Apply       *apply.Reply           `json:"apply,omitempty"`
}

// answer handles a request from another node; see ledger.Config.
func (a *Agent) answer(asked json.RawMessage) (json.RawMessage, error) {
	var q peerRequest
	if err := json.Unmarshal(asked, &q); err != nil {
		return nil, err
	}
	var out reply
	if q.Archive != nil {
		var err error
		if out.Archive, err = a.archive.Answer(*q.Archive); err != nil {
			return nil, err
		}
	}
	if q.Jobs != nil {
		out.Differences = new(config.Differ(a.config.Load().Jobs, q.Jobs))
	}
	if q.Search != "" {
		out.Found = a.search(q.Search, q.Among)
	}
	if q.Tail != nil {
		out.Tail = q.Tail.Read(a.dispatcher, a.history, a.stored)
	}
	if q.Output != nil {
		page, err := q.Output.Read(a.dispatcher, a.stored)
		if err != nil {
			return nil, err
		}
		out.Output = &page
	}
	if q.Order != nil {
		out.Start = new(a.executeOrder(*q.Order))
	}
	if q.Apply != nil {
		r, err := a.applied.Answer(*q.Apply)
		if err != nil {
			return nil, err
		}
		out.Apply = &r
	}
	return json.Marshal(out)
}

// executeOrder executes an order from another node, unless the configuration forbids it.
func (a *Agent) executeOrder(o httpapi.Order) api.Start {
	if web := a.config.Load().Web; web != nil && !web.RemoteStart {
		return api.Start{State: api.StartFailed, Reason: "node " + a.node() + " does not accept start or cancel requests from other nodes (web.remoteStart)"}
	}
	ctx, cancel := context.WithTimeout(context.Background(), orderTimeout)
	defer cancel()
	a.logs.Root.Named("http").Info("request from another node", "job", o.Job, "via", o.By, "cancel", o.Cancel)
	return o.Execute(ctx, a.dispatcher)
}

// orderTimeout is how long an order may take. The node that sent it waits a second longer.
const orderTimeout = 4 * time.Second

// Order asks another node to start or cancel a job.
func (r records) Order(ctx context.Context, node string, o httpapi.Order) (api.Start, error) {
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
func (r records) Tail(ctx context.Context, node string, t httpapi.Tail) (httpapi.TailLines, error) {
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
func (a *Agent) ask(ctx context.Context, node string, q peerRequest) (out reply, err error) {
	var data json.RawMessage
	if !a.members.Outside(node) {
		data, err = a.ledger.Question(ctx, node, q)
	} else if data, err = json.Marshal(q); err == nil {
		data, err = a.members.Ask(ctx, node, data)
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
func (r records) Differences(ctx context.Context, node string) (d config.JobDifferences, err error) {
	out, err := r.ask(ctx, node, peerRequest{Jobs: config.Sums(r.config.Load().Jobs)})
	if out.Differences != nil {
		d = *out.Differences
	}
	return d, err
}

// search finds text in the stored output of this node's runs.
func (a *Agent) search(text string, among httpapi.JobPatterns) []httpapi.Found {
	jobs := slices.DeleteFunc(slices.Clone(a.config.Load().Jobs), func(j *scheduler.Job) bool { return !among.Match(j.Name) })
	return httpapi.SearchOutput(a.history, jobs, a.node(), text)
}

// Search queries this node and all reachable peers concurrently. Peers that fail are skipped.
func (r records) Search(ctx context.Context, text string, among httpapi.JobPatterns) []httpapi.Found {
	var nodes []string
	if view := r.coordination.View(); view != nil {
		for _, p := range view.Peers() {
			if p.Status.Fresh() {
				nodes = append(nodes, p.NodeName)
			}
		}
	}
	found := make([][]httpapi.Found, len(nodes)+1)
	var asked sync.WaitGroup
	for i, node := range nodes {
		asked.Go(func() {
			if out, err := r.ask(ctx, node, peerRequest{Search: text, Among: among}); err == nil {
				found[i+1] = out.Found
			}
		})
	}
	found[0] = r.search(text, among)
	asked.Wait()
	return slices.Concat(found...)
}
