package agent

import (
	"fmt"

	"github.com/yacron2/yacron2/agent/alarm"
	"github.com/yacron2/yacron2/agent/readiness"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history/replication"
	"github.com/yacron2/yacron2/scheduler/jobfiles"
	"github.com/yacron2/yacron2/scheduler/run"
)

// scheduling starts the jobs.
type scheduling struct {
	dispatcher     *scheduler.Dispatcher
	stdout, stderr *run.Shared // for the output that jobs do not capture
}

// schedulingConfig holds the dependencies of scheduling.
type schedulingConfig struct {
	storage  storage
	previous *handover // may be nil
	observe  func(scheduler.Event)

	readiness *readiness.Monitor
	copies    *jobfiles.Copies

	// These return parts that are built later.
	replicator func() *replication.Replicator
	alarms     func() *alarm.Watcher
}

func newScheduling(b *base, c schedulingConfig, down *cleanupStack) (scheduling, error) {
	stdout := &run.Shared{Writer: b.opts.Stdout}
	stderr := &run.Shared{Writer: b.opts.Stderr}
	dispatcher, err := scheduler.NewDispatcher(scheduler.DispatcherConfig{
		Node:    b.node(),
		Runner:  newRunner(b, c.previous, down),
		History: c.storage.history,
		Logger:  b.logger("scheduler"),
		Stdout:  stdout,
		Stderr:  stderr,
		TempDir: b.dataInUse,
		Output:  c.storage.stored,
		Files:   c.copies,

		Now:      b.clock.Now,
		ClockSet: watchClock(b, down),
		Synced:   func() bool { return c.replicator().Synced() },
		Shared:   func(peers int) uint64 { return c.replicator().Shared(peers) },
		Late:     func(job string) []string { return c.alarms().Late(job) },
		CronRuns: b.opts.host().CronRuns,
		Durable:  b.durable(),
		Events:   c.observe,

		Archived:  c.storage.archive.RecordsOfRound,
		BeforeEnd: c.readiness.CheckStepsAfter,
		Lacks:     c.readiness.Lacks,
	})
	if err != nil {
		return scheduling{}, fmt.Errorf("scheduler: %w", err)
	}
	return scheduling{dispatcher: dispatcher, stdout: stdout, stderr: stderr}, nil
}

// watchClock returns a channel that signals when the wall clock is set, or nil if that is unavailable.
func watchClock(b *base, down *cleanupStack) <-chan struct{} {
	if b.opts.Machine != nil {
		return nil
	}
	watch, err := scheduler.WatchClock()
	if err != nil {
		b.logger("scheduler").Debug("cannot watch for clock changes; polling instead", "reason", err)
		return nil
	}
	down.pushFunc(watch.Close)
	return watch.C()
}

// newRunner returns the process runner. As PID 1 in a container, it also reaps orphans.
func newRunner(b *base, previous *handover, down *cleanupStack) scheduler.Runner {
	if b.opts.Machine != nil {
		return b.opts.Machine
	}
	if run.IsReaper() {
		var resumed []*run.Handover
		if previous != nil {
			resumed = previous.Scheduler.Processes()
		}
		down.pushFunc(run.NewReaper(b.logger("reaper"), resumed...).Close)
	}
	return scheduler.ProcessRunner{}
}
