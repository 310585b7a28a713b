package agent

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// entryOf returns a stable identity for a crontab entry. It avoids the job's name, which can change when other
// entries are edited.
func entryOf(j *jobspec.Job) string {
	file, _, _ := strings.Cut(j.Name, ":")
	return fmt.Sprintf("%q %q", []string{j.Crontab.Root, file, j.ScheduleText, j.Command.Line, j.Crontab.Input}, j.Environment)
}

// pauseMover keeps pauses with the entries of the machine's crontabs.
type pauseMover struct {
	log        hclog.Logger
	history    *history.DB
	dispatcher *scheduler.Dispatcher
}

// move carries pauses over to crontab entries that a reload renames but does not otherwise change. The
// returned function removes the pauses under the old names. Call it once the new names are in effect.
func (m pauseMover) move(before, after []*jobspec.Job) (forget func()) {
	pausedEntry := func(j *jobspec.Job) bool {
		_, paused := m.history.Pause(j.Name)
		return paused && j.Crontab != nil
	}
	if !slices.ContainsFunc(before, pausedEntry) {
		return func() {}
	}
	pauses, left := make(map[string][]history.Pause), make(map[string]bool) // one for each entry, also if it is not paused
	for _, j := range before {
		if j.Crontab != nil {
			p, _ := m.history.Pause(j.Name)
			pauses[entryOf(j)] = append(pauses[entryOf(j)], p)
		}
	}
	var moved []string
	for _, j := range after {
		if j.Crontab == nil || len(pauses[entryOf(j)]) == 0 {
			continue
		}
		entry := entryOf(j)
		p := pauses[entry][0]
		pauses[entry] = pauses[entry][1:]
		if !p.Active(time.Now()) || p.Pattern || p.Job == j.Name {
			continue
		}
		m.log.Info("a paused crontab entry has a new name, and stays paused on this node", "before", p.Job, "job", j.Name)
		left[p.Job] = true
		moved = append(moved, j.Name)
		p.Job, p.Everywhere = j.Name, false
		_ = m.history.Pauses.Set(p) // it is in effect even if the disk fails, which the history logs
	}
	return func() {
		for name := range left {
			if !slices.Contains(moved, name) {
				_ = m.dispatcher.ResumeJob(name) // a pause of all nodes stays
			}
		}
	}
}
