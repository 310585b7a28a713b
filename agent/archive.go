package agent

import (
	"context"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/scheduler/history/archive"
)

// openArchive opens the archive of the history, which must be open.
func openArchive(a *Agent, log hclog.Logger) *archive.Archive {
	return archive.Open(archive.Config{
		Dir: a.dataInUse, Recent: a.history, Logger: log.Named("history"),
		Ask: func(ctx context.Context, node string, r archive.Request) (archive.Reply, error) {
			return a.peers.Archive(ctx, node, r)
		},
	})
}
