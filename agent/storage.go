package agent

import (
	"context"
	"fmt"
	"path/filepath"

	"github.com/yacron2/yacron2/agent/audit/trail"
	"github.com/yacron2/yacron2/internal/readfile"
	"github.com/yacron2/yacron2/internal/safefile"
	"github.com/yacron2/yacron2/scheduler/container"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/archive"
	"github.com/yacron2/yacron2/scheduler/output"
)

// historyFile is the name of the recent history in the data directory.
const historyFile = "history.db"

// storage is what the agent keeps about its runs, in the data directory or in memory.
type storage struct {
	history   *history.DB
	archive   *archive.Archive
	stored    *output.Store // nil without a data directory
	actions   trail.Actions
	schedules *trail.Schedules
}

// archiveSource asks another node for older records.
type archiveSource func(ctx context.Context, node string, q archive.Request) (archive.Reply, error)

// openStorage opens the history, and the stores that depend on it. previous may be nil.
func openStorage(b *base, previous *handover, ask archiveSource, down *cleanupStack) (storage, error) {
	log := b.logger("history")
	isMarked := b.dataDirIsMarked()
	// An upgrade in place and a history from memory both continue the states of the last agent without a gap.
	isContinued := b.opts.Handover != nil || previous.hasHistory()
	isOutdated := isMarked && !isContinued
	recent, err := openHistory(b, previous, isOutdated)
	if err != nil {
		return storage{}, err
	}
	down.push("history", func(context.Context) error { return recent.Close() })
	if isMarked {
		if err := b.clearOutdatedMark(isOutdated); err != nil {
			return storage{}, fmt.Errorf("outdated data directory: %w", err)
		}
	}

	older := archive.Open(archive.Config{Dir: b.dataInUse, Recent: recent, Logger: log, Ask: ask, Now: b.clock.Now, RetentionTime: recent.RetentionTime})
	down.push("archive", func(context.Context) error { return older.Close() })

	annotator := trail.Annotator{Node: b.node, History: recent, Archive: older, Logger: log}
	return storage{
		history:   recent,
		archive:   older,
		stored:    openOutput(b, older, down),
		actions:   trail.Actions{Annotator: annotator},
		schedules: &trail.Schedules{Annotator: annotator},
	}, nil
}

// isDataDirLocked reports whether an agent, which may be this one, has opened a data directory. dir may be "".
func isDataDirLocked(dir string) bool {
	if dir == "" {
		return false
	}
	path := filepath.Join(dir, historyFile)
	isLocked, _ := readfile.Within(path, func() (bool, error) { return history.IsLocked(path), nil })
	return isLocked
}

// openHistory opens the history in the data directory, or creates an in-memory history if there is no data
// directory. It continues the history of a previous agent that ran in memory.
func openHistory(b *base, previous *handover, isOutdated bool) (*history.DB, error) {
	inherited := previous.hasHistory()
	if inherited && !b.durable() {
		return history.Restore(previous.History)
	}
	if !b.durable() {
		return history.NewMemoryWith(history.DefaultLimits(), b.clock.Now), nil
	}
	if err := safefile.PrivateDir(b.dataInUse); err != nil {
		return nil, fmt.Errorf("data directory: %w", err)
	}
	file := history.DefaultFileConfig(filepath.Join(b.dataInUse, historyFile))
	file.Logger = b.logger("history")
	file.Now = b.clock.Now
	file.Node = b.node()
	file.HandedOver = previous.runIDs()
	for _, id := range container.Unfinished(b.dataInUse) {
		file.HandedOver[id] = true
	}
	file.Boot = b.opts.bootID()
	file.Outdated = isOutdated
	if m := b.opts.Machine; m != nil {
		file.WrapWAL = m.WrapWAL
	}
	if inherited {
		if err := previous.History.Save(file); err != nil {
			return nil, err
		}
	}
	return history.OpenFile(file)
}
