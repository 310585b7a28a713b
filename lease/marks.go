package lease

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"time"
)

// grace is for how long a job that was granted counts as running although it is not seen
// to run yet.
const grace = time.Second

// sawMarks stores the newest marks, and when those of other processes changed. mu is held.
func (m *Manager) sawMarks(marks []Mark, now time.Duration) {
	beats := make(map[string]string, len(marks))
	for _, mark := range marks {
		if mark.InstanceID != m.cfg.Identity.InstanceID {
			beats[mark.InstanceID] = strconv.FormatUint(mark.Beat, 10)
		}
	}
	m.others.see(beats, now)
	m.snapshot.Marks, m.marksRead = marks, now
}

// runningOn returns a node that reports the job as running, and whose mark has changed within
// the last lease duration. mu is held.
func (m *Manager) runningOn(job string) string {
	for _, mark := range m.snapshot.Marks {
		if mark.InstanceID != m.cfg.Identity.InstanceID && !m.markExpired(mark.InstanceID) && slices.Contains(mark.Jobs, job) {
			return mark.NodeName
		}
	}
	return ""
}

// markExpired reports whether a process had not renewed its mark for a whole duration when the marks
// were last read. The time since then does not count, because a holder rarely reads. mu is held.
func (m *Manager) markExpired(instance string) bool {
	return m.others.unchanged(instance, m.marksRead) >= m.cfg.Timing.Duration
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
	m.beat++
	return Mark{InstanceID: m.cfg.Identity.InstanceID, NodeName: m.cfg.Identity.NodeName, Jobs: m.marked(guarded, now), Beat: m.beat}
}

// refreshMarks renews this process's mark, and removes those of processes that are gone.
func (m *Manager) refreshMarks(ctx context.Context) {
	guarded := m.cfg.Guarded()
	m.mu.Lock()
	now := m.clock()
	jobs := m.marked(guarded, now)
	// No node waits for the leader's own jobs, so finished ones may stay in its mark
	// until the next renewal.
	due := len(jobs)+len(m.written) > 0 && now-m.writtenAt >= m.cfg.Timing.Duration/3 ||
		m.hold == nil && !slices.Equal(jobs, m.written)
	var gone []string
	if m.hold != nil {
		for _, mark := range m.snapshot.Marks {
			if mark.InstanceID != m.cfg.Identity.InstanceID && m.markExpired(mark.InstanceID) {
				gone = append(gone, mark.InstanceID)
			}
		}
	}
	m.mu.Unlock()
	if due {
		if err := m.mark(ctx, m.cfg.Guarded); err != nil {
			m.log.Debug("failed to write the running mark", "error", err)
		}
	}
	if len(gone) > 0 {
		err := m.call(ctx, "mark", func(ctx context.Context) error { return m.store.DropMarks(ctx, gone) })
		m.mu.Lock()
		if err != nil {
			m.log.Debug("failed to delete expired running marks", "error", err)
		} else {
			m.snapshot.Marks = slices.DeleteFunc(slices.Clone(m.snapshot.Marks), func(mark Mark) bool {
				return slices.Contains(gone, mark.InstanceID)
			})
		}
		m.mu.Unlock()
	}
}

// mark writes this process's mark with the running jobs, unless it is and stays empty.
func (m *Manager) mark(ctx context.Context, running func() []string) error {
	m.marking.Lock()
	defer m.marking.Unlock()
	guarded := running()
	m.mu.Lock()
	now := m.clock()
	if len(m.marked(guarded, now))+len(m.written) == 0 {
		m.mu.Unlock()
		return nil
	}
	mark := m.nextMark(guarded, now)
	m.mu.Unlock()
	err := m.call(ctx, "mark", func(ctx context.Context) error { return m.store.SetMark(ctx, mark) })
	m.mu.Lock()
	defer m.mu.Unlock()
	if err != nil {
		m.writtenAt = m.clock() // delays the next attempt
		return err
	}
	m.written, m.writtenAt = mark.Jobs, now
	return nil
}
