package agent

import (
	"path/filepath"

	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler/history/archive"
	"github.com/yacron2/yacron2/scheduler/output"
)

// openOutput opens the store for the output of runs, within the limits of the archive; nil without a data directory.
func openOutput(b *base, records *archive.Archive, down *cleanupStack) *output.Store {
	if !b.durable() {
		return nil
	}
	store := output.Open(output.Config{
		Dir: filepath.Join(b.dataInUse, "output"), HasRoom: records.HasRoom, Logger: b.logger("history"),
		Limit: func() int64 { return b.config.Load().History.MaxOutput },
	})
	records.SetOutputs(outputFiles{store})
	down.pushFunc(store.Close)
	return store
}

// outputFiles lets the archive prune the stored output.
type outputFiles struct{ *output.Store }

func (o outputFiles) List() ([]archive.Output, error) {
	files, err := o.Store.List()
	return lists.Map(files, func(f output.File) archive.Output { return archive.Output(f) }), err
}

func (o outputFiles) Remove(f archive.Output) error { return o.Store.Remove(output.File(f)) }
