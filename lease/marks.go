package lease

import (
	"context"
	"maps"
	"slices"
	"time"
)

// grace is for how long a job that was granted counts as running although it is not seen
// to run yet.
const grace = time.Second

// seenMark is the mark of another process.
type seenMark struct {
	Mark
	since time.Duration // when this process first saw its Beat
	// expired: it was unchanged for a whole lease duration when it was last read. The time since then does
	// not count, because a holder rarely reads.
	expired bool
}

// sawMarks stores the newest marks. mu is held.
func (m *Manager) sawMarks(marks []Mark, now time.Duration) {
	before := m.others
	m.others = nil
	for _, mark := range marks {
		since := now
		if i := slices.IndexFunc(before, func(o seenMark) bool { return o.InstanceID == mark.InstanceID && o.Beat == mark.Beat }); i >= 0 {
			since = before[i].since
		}
		if mark.InstanceID != m.cfg.Identity.InstanceID {
			m.others = append(m.others, seenMark{Mark: mark, since: since, expired: now-since >= m.cfg.Timing.Duration})
		}
	}
}

// runningOn returns a node that reports the job as running, and whose mark has changed within
// the last lease duration. mu is held.
func (m *Manager) runningOn(job string) string {
	for _, mark := range m.others {
		if !mark.expired && slices.Contains(mark.Jobs, job) {
			return mark.NodeName
		}
	}
	return ""
}

// marked returns the jobs of this process's mark: those that must not overlap, and run here or
// were granted just now. mu is held; guarded is the result of Config.Guarded, which must be
// called without mu because it takes locks of its own.
func (m *Manager) marked(guarded []string, now time.Duration) []string {
	maps.DeleteFunc(m.granted, func(_ string, at time.Duration) bool { return now-at >= grace })
	return union(guarded, slices.Collect(maps.Keys(m.granted)))
}

// union returns the names of both lists, sorted and without duplicates.
func union(a, b []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}

// nextMark returns the mark as it is to be written now. mu is held.
func (m *Manager) nextMark(guarded []string, now time.Duration) Mark {
	m.markBeat++
	return Mark{InstanceID: m.cfg.Identity.InstanceID, NodeName: m.cfg.Identity.NodeName, Jobs: m.marked(guarded, now), Beat: m.markBeat}
}

// refreshMarks renews this process's mark, and removes those of processes that are gone. mu is held.
func (m *Manager) refreshMarks(ctx context.Context) {
	var guarded []string
	m.unlocked(func() { guarded = m.cfg.Guarded() })
	now := m.clock()
	jobs := m.marked(guarded, now)
	// No node waits for the leader's own jobs, so finished ones may stay in its mark
	// until the next renewal.
	if len(jobs)+len(m.written) > 0 && now-m.writtenAt >= m.cfg.Timing.Duration/3 || m.hold == nil && !slices.Equal(jobs, m.written) {
		if err := m.mark(ctx, m.cfg.Guarded); err != nil {
			m.log.Debug("failed to write the running mark", "error", err)
		}
	}
	var gone []string
	for _, mark := range m.others {
		if mark.expired && m.hold != nil {
			gone = append(gone, mark.InstanceID)
		}
	}
	if len(gone) == 0 {
		return
	}
	if err := m.call(ctx, "mark", func(ctx context.Context) error { return m.store.DropMarks(ctx, gone) }); err != nil {
		m.log.Debug("failed to delete expired running marks", "error", err)
		return
	}
	m.others = slices.DeleteFunc(m.others, func(mark seenMark) bool { return slices.Contains(gone, mark.InstanceID) })
}

// lockMark takes the lock marking, and then returns the running jobs. mu is held, and released meanwhile.
func (m *Manager) lockMark(running func() []string) (jobs []string) {
	m.unlocked(func() {
		m.marking.Lock()
		jobs = running()
	})
	return jobs
}

// mark writes this process's mark with the running jobs, unless it is and stays empty. mu is held.
func (m *Manager) mark(ctx context.Context, running func() []string) error {
	guarded := m.lockMark(running)
	defer m.marking.Unlock()
	now := m.clock()
	mark := m.nextMark(guarded, now)
	if len(mark.Jobs)+len(m.written) == 0 {
		return nil
	}
	if err := m.call(ctx, "mark", func(ctx context.Context) error { return m.store.SetMark(ctx, mark) }); err != nil {
		m.writtenAt = m.clock() // delays the next attempt
		return err
	}
	m.written, m.writtenAt = mark.Jobs, now
	return nil
}
