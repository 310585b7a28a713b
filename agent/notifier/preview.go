package notifier

import (
	"context"
	"slices"

	"github.com/yacron2/yacron2/agent/alarm"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/jobset"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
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
	hookTakesPrecedence := slices.ContainsFunc(previews, report.Preview.NotifiesPeople) && !cfg.OnProblem.IsConfigured()
	if becomesProblem(cfg.OnProblem, e.Run) && !hookTakesPrecedence {
		notification := notificationOfFailure(e.Run)
		notification.Route = config.RouteOf(cfg.OnProblem.Routes, e.Run.Job, e.Job.Labels)
		sender.preview(cfg.OnProblem.Receivers(notification.Route), sender.aboutProblem(notification, e.Job))
	}
	_ = reporter.Stop(ctx) // nothing was queued
	return previews
}

// becomesProblem reports whether an onProblem section, which may be nil, covers the outcome of a run.
func becomesProblem(section *config.OnProblem, r *history.Run) bool {
	return section != nil && r.Outcome == history.Failure && !jobset.MatchAny(section.Except, r.Job)
}

func notificationOfFailure(r *history.Run) (n alarm.Notification) {
	n.Problem.Kind = api.ConditionFailing
	n.Problem.Job = r.Job
	n.Problem.Node = r.Node
	n.Problem.Cause, _ = r.Explain()
	return n
}
