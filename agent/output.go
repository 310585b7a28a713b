package agent

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/agent/httpapi"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/archive"
	"github.com/yacron2/yacron2/scheduler/output"
)

// openOutput opens the store for the output of runs, within the limits of the archive; nil without a data directory.
func openOutput(a *Agent, log hclog.Logger) *output.Store {
	if a.dataInUse == "" {
		return nil
	}
	store := output.Open(output.Config{
		Dir: filepath.Join(a.dataInUse, "output"), HasRoom: a.archive.HasRoom, Logger: log.Named("history"),
		Limit: func() int64 { return a.config.Load().History.MaxOutput },
	})
	a.archive.SetOutputs(outputFiles{store})
	a.down.push("output", func(context.Context) error {
		store.Close()
		return nil
	})
	return store
}

// outputFiles lets the archive prune the stored output.
type outputFiles struct{ *output.Store }

func (o outputFiles) List() ([]archive.Output, error) {
	files, err := o.Store.List()
	all := make([]archive.Output, len(files))
	for i, f := range files {
		all[i] = archive.Output(f)
	}
	return all, err
}

func (o outputFiles) Remove(f archive.Output) error { return o.Store.Remove(output.File(f)) }

// OutputPage returns the next page of the whole output of a run on any node.
func (r records) OutputPage(ctx context.Context, run history.Run, q httpapi.OutputQuery) (httpapi.OutputPage, error) {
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
func (r records) explain(node string, err error) error {
	if c := r.config.Load().Cluster; err != nil && node != r.node() && c != nil && c.Gossip == nil {
		return fmt.Errorf("the output is on node %s; ask the agent there, because nodes with a lease backend do not connect to each other", node)
	}
	return err
}
