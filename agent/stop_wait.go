package agent

import (
	"context"
	"fmt"
	"strings"

	"github.com/yacron2/yacron2/scheduler"
)

// maxNamedJobs limits the list of jobs that a stopping agent shows.
const maxNamedJobs = 10

// awaitJobs waits for the running jobs other than the services of the machine's crontabs, until ctx or the
// shutdownTimeout ends. It then cancels the runs that it has not left running.
func (a *Agent) awaitJobs(ctx context.Context) {
	cfg := a.config.Load()
	if cfg.ShutdownTimeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, cfg.ShutdownTimeout)
		defer cancel()
	}
	if limited(restartWait, a.dispatcher.Drain)(ctx) == nil { // A short run keeps its result, even if it is a service.
		return
	}
	a.dispatcher.LeaveServices(scheduler.Services{Patterns: cfg.Health.Except, Boot: a.opts.bootID()})
	if err := a.dispatcher.AwaitJobs(ctx, a.showAwaitedJobs); err != nil {
		a.log.Warn("shutdown wait ended: cancelling the remaining jobs", "reason", err)
	}
	a.dispatcher.CancelAll()
	a.opts.showStatus("stopping")
}

func (a *Agent) showAwaitedJobs(jobs []string) {
	list := strings.Join(jobs[:min(len(jobs), maxNamedJobs)], ", ")
	if more := len(jobs) - maxNamedJobs; more > 0 {
		list += fmt.Sprintf(" and %d more", more)
	}
	a.log.Info("stopping: waiting for running jobs", "jobs", list)
	a.opts.showStatus("stopping: waiting for " + list)
}
