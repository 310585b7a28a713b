package notifier

import (
	"context"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/report"
)

// Preview returns the reports that an agent would send for a RunFinished event.
func Preview(ctx context.Context, cfg *config.Config, e scheduler.Event) (previews []report.Preview) {
	reporter := report.New(report.Config{})
	sender := Sender{
		Config: func() *config.Config { return cfg },
		Node:   func() string { return e.Run.Node },
		preview: func(hooks *report.Hooks, out *report.Report) {
			previews = append(previews, reporter.Preview(hooks, out)...)
		},
	}
	sender.finished(e)
	_ = reporter.Stop(ctx) // nothing was queued
	return previews
}
