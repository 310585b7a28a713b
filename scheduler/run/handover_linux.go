package run

import (
	"cmp"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/yacron2/yacron2/scheduler/run/cgroup"
)

// finishWait is how long Detach waits for the end of a run whose process has ended.
const finishWait = 100 * time.Millisecond

// Detach stops watching the run and returns its state. The process continues, and Done is never closed.
// If the run ends first, Detach returns nil. It must be called at most once, and be followed by Inherit
// or Release.
func (p *Process) Detach() *Handover {
	c := p.child
	if c == nil {
		return nil
	}
	c.mu.Lock()
	c.detached = true
	reaped := c.reaped
	c.mu.Unlock()
	if reaped != nil {
		select {
		case <-p.done:
		case <-time.After(finishWait):
		}
	}
	p.mu.Lock()
	if p.over {
		p.mu.Unlock()
		return nil
	}
	p.over, p.detached = true, true
	if p.remote != nil {
		p.stopFollowing()
	}
	h := &Handover{
		Identity: p.Identity(), Settings: p.settings, Child: c.adopted == nil, PIDFD: duplicate(c.pidfd), Floor: c.floor,
		TimedOut: p.timedOut, Cancelled: p.cancelled, Notes: p.result.Notes, DetachedAt: c.members.firstLastSeen(),
		Sessions: c.members.nestedSessions(),
	}
	if !p.killAt.IsZero() {
		h.KillIn = time.Until(p.killAt)
	}
	p.mu.Unlock()
	if e := reaped; e != nil {
		h.Exit = &handedExit{e.code, e.at, e.user, e.system, e.maxRSS}
	}
	for tag, s := range p.streams {
		if s != nil {
			h.Streams[tag] = s.detach()
		}
	}
	p.log.mu.Lock()
	defer p.log.mu.Unlock()
	h.Log, h.Lines = p.log.queue.all(), p.log.next
	return h
}

// duplicate returns another descriptor of a file; 0 if the file is nil or closed.
func duplicate(f *os.File) (fd int) {
	if conn, err := f.SyscallConn(); err == nil {
		_ = conn.Control(func(own uintptr) { fd, _ = unix.FcntlInt(own, unix.F_DUPFD_CLOEXEC, 3) })
	}
	return max(fd, 0)
}

// detach ends the pump and returns the state of the stream.
func (s *stream) detach() *handedStream {
	h := &handedStream{Pipe: duplicate(s.file)}
	s.handedOver.Store(true)
	s.cut()
	select {
	case <-s.done:
		h.Pending, h.Skipping = s.pending, s.skipping
		if s.spool != nil {
			h.Pending = make([]byte, s.spool.size())
			h.Skipping = s.spool.read(h.Pending, 0) != nil
			h.Pending = append(h.Pending, s.spool.partial...)
		}
		if h.Skipping {
			h.Pending = nil
		}
		if m := s.masker; m != nil {
			h.Held = m.held[m.covered:]
		}
	case <-time.After(stuckWait): // the unfinished line is lost
	}
	s.log.mu.Lock()
	defer s.log.mu.Unlock()
	r := &s.retained
	h.Head, h.Discarded, h.Open, h.TooLong = string(slices.Concat(r.head...)), r.discarded(), r.open, s.tooLong
	for _, line := range r.tail.all() {
		h.Tail = append(h.Tail, line.Text)
	}
	return h
}

// restore continues from the state of a detached stream.
func (s *stream) restore(h *handedStream) {
	r := &s.retained
	if head, ok := strings.CutSuffix(h.Head, "\n"); ok {
		r.add([]byte(head), true)
	}
	if h.Discarded > 0 { // The dropped lines lie between the two parts.
		r.headLines = 0
	}
	for _, line := range h.Tail {
		r.add([]byte(line), true)
	}
	r.tail.dropped += h.Discarded
	r.open, s.pending, s.skipping, s.tooLong = h.Open, h.Pending, h.Skipping, h.TooLong
	s.readAt = time.Now().UnixMilli()
	if len(h.Held) > 0 {
		s.take(h.Held)
	}
}

// descriptors lists the descriptors that the run has.
func (h *Handover) descriptors() []*int {
	all := []*int{&h.PIDFD}
	for _, s := range h.Streams {
		if s != nil {
			all = append(all, &s.Pipe)
		}
	}
	return slices.DeleteFunc(all, func(fd *int) bool { return *fd == 0 })
}

// Inherit sets whether the descriptors of the run stay open when a program is executed. Set it right
// before the agent executes its successor, and clear it there before any other process is started.
func (h *Handover) Inherit(inherit bool) {
	flags := unix.FD_CLOEXEC
	if inherit {
		flags = 0
	}
	for _, fd := range h.descriptors() {
		_, _ = unix.FcntlInt(uintptr(*fd), unix.F_SETFD, flags)
	}
}

// Release closes the descriptors of the run, for a next agent that is another process.
func (h *Handover) Release() {
	h.Child = false
	for _, s := range h.Streams {
		if s != nil && s.Pipe != 0 && h.Exit != nil { // that agent could not find the processes that still write
			relay(os.NewFile(uintptr(s.Pipe), "pipe")).Close()
			s.Pipe = 0
		}
	}
	for _, fd := range h.descriptors() {
		syscall.Close(*fd)
		*fd = 0
	}
}

// Resume continues a detached run. The output and the limits of the run are those from before, whatever
// spec says. After Release, the exit code is known only under the conditions of Adopt.
func Resume(spec Spec, h *Handover) *Process {
	id, was := h.Identity, h.Settings
	spec.ExecutionTimeout, spec.KillTimeout, spec.Limits, spec.Nice = was.ExecutionTimeout, was.KillTimeout, was.Limits, was.Nice
	spec.SaveLimit, spec.SaveBytes, spec.MaxLineLength, spec.StreamPrefix = was.SaveLimit, was.SaveBytes, was.MaxLineLength, was.StreamPrefix
	spec.MaskUncaptured = was.MaskUncaptured
	p := newProcess(&spec)
	p.result.PID, p.result.Notes = id.PID, h.Notes
	p.result.StartedAt = time.Now().Add(id.After - sinceBoot())
	p.timedOut, p.cancelled = h.TimedOut, h.Cancelled
	p.log.restore(h.Log, h.Lines)

	c := &child{pid: id.PID, after: id.After, before: id.Before, floor: h.Floor}
	c.members.first = trackedSession{ID: id.PID, Before: id.Before}
	wasBeingEnded := h.TimedOut || h.Cancelled
	if wasBeingEnded {
		c.members.inherit(h.Sessions)
	}
	if !h.Child {
		c.adopted = &id
	} else if h.Exit == nil {
		unreaped.runs.Store(c.pid, c)
	}
	if h.PIDFD != 0 {
		c.pidfd = pollable(h.PIDFD)
	} else if h.Exit == nil {
		c.pidfd = pollable(openPidfd(id.PID))
	}
	if e := h.Exit; e != nil {
		c.reaped = &exit{e.Code, e.At, e.User, e.System, e.MaxRSS}
	}
	// Check after opening the pidfd: the PID may have been reused.
	gone := !h.Child && h.PIDFD == 0 && (h.Exit != nil || !id.Alive())
	if gone || h.Exit != nil {
		c.members.leaderEndedAt(h.lastSeen())
	}
	if gone {
		c.release()
		c.reaped = cmp.Or(c.reaped, &exit{code: ExitUnknown, at: time.Now()})
		mustBeEnded := wasBeingEnded && id.isOfThisBoot() && len(c.members.search().all) > 0
		p.onlyRemote = p.remote != nil
		gone = !mustBeEnded && !p.onlyRemote
	}
	if p.onlyRemote { // The machine may have rebooted.
		p.result.StartedAt = cmp.Or(p.remote.StartedAt(), time.Now())
	}
	p.child = c
	var err error
	p.cgroup, err = cgroup.Open(id.cgroup(), spec.cgroupLimits())
	p.notSet("a resource limit", err)

	for tag, from := range h.Streams {
		if from == nil {
			continue
		}
		s := newStream(&spec, uint8(tag), p)
		s.restore(from)
		s.inode, p.streams[tag] = id.Pipes[tag], s
		if from.Pipe != 0 {
			s.file = os.NewFile(uintptr(from.Pipe), "pipe")
		} else if !gone && !p.onlyRemote {
			s.file = p.reopen(id, tag)
		}
		if gone {
			s.finish()
		}
	}
	if h.replay { // last, because it takes time in which the process may end
		spec.Recorder.Replay(func(line Line) {
			if s := p.streams[slices.Index(streamNames[:], line.Stream)]; s != nil {
				s.retained.add([]byte(line.Text), true)
			}
		})
	}
	if gone {
		p.finish(*c.reaped, nil)
		return p
	}
	p.exited = c.reaped != nil && p.remote == nil
	if wasBeingEnded {
		close(p.ending)
		p.mu.Lock()
		p.killAfter(h.KillIn)
		p.mu.Unlock()
	} else {
		p.limit(spec.ExecutionTimeout)
	}
	p.watch()
	return p
}

// lastSeen returns the latest time since the boot at which the run's session is known to have existed.
func (h *Handover) lastSeen() time.Duration {
	return max(h.DetachedAt, h.Identity.Before)
}

// restore fills a new log with the last lines of a run, which has had count lines so far.
func (l *Log) restore(last []Line, count uint64) {
	for _, line := range last {
		l.push(line)
	}
	l.next = max(l.next, count)
}
