package agent

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/httpapi"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/slots"
)

// question is a request to another node. One of its fields is set.
type question struct {
	Slots  *slots.Sheet   `json:"slots,omitempty"`  // who holds the slots of shared limits?
	Jobs   config.JobSums `json:"jobs,omitempty"`   // in which jobs does the node differ?
	Search string         `json:"search,omitempty"` // which lines of output have this text?
	Tail   *httpapi.Tail  `json:"tail,omitempty"`   // what has a run printed since?
	Order  *httpapi.Order `json:"order,omitempty"`  // what is to be done
}

// reply is the answer to a question.
type reply struct {
	Slots       []slots.Sheet          `json:"slots,omitempty"`
	Differences *config.JobDifferences `json:"differences,omitempty"`
	Found       []httpapi.Found        `json:"found,omitempty"`
	Tail        httpapi.TailLines      `json:"tail,omitzero"`
	Start       *api.Start             `json:"start,omitempty"` // what came of the order
}

// answer answers another node, see ledger.Config.
func (a *Agent) answer(asked json.RawMessage) (json.RawMessage, error) {
	var q question
	if err := json.Unmarshal(asked, &q); err != nil {
		return nil, err
	}
	var out reply
	if q.Slots != nil {
		var err error
		if out.Slots, err = a.dispatcher.AnswerSlots(*q.Slots); err != nil {
			return nil, err
		}
	}
	if q.Jobs != nil {
		out.Differences = new(config.Differ(a.config.Load().Jobs, q.Jobs))
	}
	if q.Search != "" {
		out.Found = a.search(q.Search)
	}
	if q.Tail != nil {
		out.Tail = q.Tail.Read(a.dispatcher, a.history)
	}
	if q.Order != nil {
		out.Start = new(a.carry(*q.Order))
	}
	return json.Marshal(out)
}

// carry executes an order from another node, unless the configuration forbids it.
func (a *Agent) carry(o httpapi.Order) api.Start {
	if web := a.config.Load().Web; web != nil && !web.RemoteStart {
		return api.Start{State: api.StartFailed, Reason: "node " + a.node() + " takes no orders from other nodes (web.remoteStart)"}
	}
	ctx, cancel := context.WithTimeout(context.Background(), orderTime)
	defer cancel()
	a.logs.Root.Named("http").Info("request of another node", "job", o.Job, "via", o.By, "cancel", o.Cancel)
	return o.Carry(ctx, a.dispatcher)
}

// orderTime is how long an order may take. The node that sent it waits a second longer.
const orderTime = 4 * time.Second

// Order implements httpapi.Records.
func (r records) Order(ctx context.Context, node string, o httpapi.Order) (api.Start, error) {
	out, err := r.ask(ctx, node, question{Order: &o})
	if err == nil && out.Start == nil {
		err = fmt.Errorf("node %s is too old to start jobs for others", node)
	}
	if err != nil {
		return api.Start{}, err
	}
	return *out.Start, nil
}

// Tail implements httpapi.Records.
func (r records) Tail(ctx context.Context, node string, t httpapi.Tail) (httpapi.TailLines, error) {
	if node == r.node() {
		return t.Read(r.dispatcher, r.history), nil
	}
	out, err := r.ask(ctx, node, question{Tail: &t})
	return out.Tail, err
}

// ask asks another node.
func (a *Agent) ask(ctx context.Context, node string, q question) (out reply, err error) {
	data, err := a.ledger.Question(ctx, node, q)
	switch {
	case err != nil:
		return out, err
	case data == nil:
		return out, fmt.Errorf("node %s is too old to be asked", node)
	}
	return out, json.Unmarshal(data, &out)
}

// askSlots exchanges the slots of shared limits with another node.
func (a *Agent) askSlots(ctx context.Context, node string, own slots.Sheet) ([]slots.Sheet, error) {
	out, err := a.ask(ctx, node, question{Slots: &own})
	return out.Slots, err
}

// Differences implements httpapi.Records.
func (r records) Differences(ctx context.Context, node string) (d config.JobDifferences, err error) {
	out, err := r.ask(ctx, node, question{Jobs: config.Sums(r.config.Load().Jobs)})
	if out.Differences != nil {
		d = *out.Differences
	}
	return d, err
}

// The limits of a search on one node.
const (
	searchedRuns  = 10 // newest runs of each job
	searchTime    = 2 * time.Second
	mostFound     = 50
	mostFoundText = 300 // bytes of a line
)

// search finds text, ignoring case, in the stored output of this node's runs.
func (a *Agent) search(text string) (found []httpapi.Found) {
	text = strings.ToLower(text)
	end := time.Now().Add(searchTime)
	for _, job := range a.config.Load().Jobs {
		for _, run := range slices.Backward(a.history.RecentRuns(job.Name, searchedRuns)) {
			if len(found) >= mostFound || time.Now().After(end) {
				return found
			}
			lines, err := a.history.Output(job.Name, run.ID)
			if err != nil {
				continue
			}
			at := slices.IndexFunc(lines, func(line history.Line) bool { return strings.Contains(strings.ToLower(line.Text), text) })
			if at < 0 {
				continue
			}
			line := lines[at]
			if len(line.Text) > mostFoundText {
				line.Text = strings.ToValidUTF8(line.Text[:mostFoundText], "") + " …"
			}
			found = append(found, httpapi.Found{Job: job.Name, Run: run.ID, Node: a.node(), Line: line})
		}
	}
	return found
}

// Search implements httpapi.Records.
func (r records) Search(ctx context.Context, text string) []httpapi.Found {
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
			if out, err := r.ask(ctx, node, question{Search: text}); err == nil {
				found[i+1] = out.Found
			}
		})
	}
	found[0] = r.search(text)
	asked.Wait()
	return slices.Concat(found...)
}
