package agent

import (
	"path/filepath"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/internal/lists"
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
	a.down.pushFunc(store.Close)
	return store
}

// outputFiles lets the archive prune the stored output.
type outputFiles struct{ *output.Store }

func (o outputFiles) List() ([]archive.Output, error) {
	files, err := o.Store.List()
	return lists.Map(files, func(f output.File) archive.Output { return archive.Output(f) }), err
}

func (o outputFiles) Remove(f archive.Output) error { return o.Store.Remove(output.File(f)) }
