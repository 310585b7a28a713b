package scheduler

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler/container"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/report"
	"github.com/yacron2/yacron2/scheduler/run"
	"github.com/yacron2/yacron2/scheduler/valuefile"
)

// suspendWait is how long Suspend lets scheduling continue while grants are being written.
const suspendWait = time.Second

// Handover is the data that a Dispatcher passes to its successor during an in-place upgrade, in addition to
// the history. Other versions read its JSON form.
type Handover struct {
	// At is the instant at which scheduling stopped.
	At time.Time `json:"at"`
	// Booted is set if the @reboot jobs have already been handled. The next agent then starts only the pending
	// jobs listed in Reboots.
	Booted  bool     `json:"booted,omitempty"`
	Reboots []string `json:"reboots,omitempty"`

	Runs []HandedRun `json:"runs,omitempty"`
}

// HandedRun is a run that has not ended yet, and that a Dispatcher passes to its successor in a Handover.
type HandedRun struct {
	Record history.Run `json:"record"`
	// Process is nil for a manual start that is waiting for its grant.
	Process *run.Handover `json:"process,omitempty"`
	// Request is set only for a waiting manual start.
	Request    *core.Request    `json:"request,omitempty"`
	Parameters []jobspec.EnvVar `json:"parameters,omitempty"`
	// Parts is nil if the run has only a command.
	Parts *history.RunParts `json:"parts,omitempty"`
	// Cancelled and CancelCode are the history.Cancellation of a run that is being ended.
	Cancelled  string         `json:"cancelled,omitempty"`
	CancelCode history.Ending `json:"cancel_code,omitempty"`
}

// Processes lists the runs that have a process.
func (h *Handover) Processes() (all []*run.Handover) {
	for _, r := range h.Runs {
		if r.Process != nil {
			all = append(all, r.Process)
		}
	}
	return all
}

// Suspend is like Quiesce, but prepares for an in-place upgrade. The states of local jobs are kept for the
// next agent, even if the history is not stored on disk. HandOver must follow.
func (d *Dispatcher) Suspend(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, suspendWait)
	defer cancel()
	d.AwaitClaims(ctx)
	at := d.now()
	d.pass() // This starts the firings that are due.
	d.mu.Lock()
	defer d.mu.Unlock()
	h := &Handover{At: at, Booted: d.reboots.booted, Reboots: slices.Sorted(maps.Keys(d.reboots.pending))}
	for _, active := range d.runs.asked {
		h.Runs = append(h.Runs, HandedRun{Record: active.record, Request: active.request, Parameters: active.parameters})
		d.loop.Withdraw(*active.request)
		d.runs.dismiss(active, &WaitingError{"the agent is being upgraded, and will start the job after the upgrade"})
	}
	d.runs.outgoing = h
	d.hasSuccessor = true
	d.quiesce()
}

// HandOver detaches all runs after Suspend, and returns the state for Resume. Work that was granted starts first.
func (d *Dispatcher) HandOver() *Handover {
	close(d.runs.detach)
	_ = d.Drain(context.Background())
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.runs.outgoing
}

// handedOver waits until a run has ended or was passed to the next agent, and reports whether it was
// passed on. mu is not held.
func (s *supervisor) handedOver(active *activeRun) bool {
	if active.process == nil {
		return false
	}
	select {
	case <-active.process.Done():
		return false
	case <-s.leave:
		return s.leaveIfService(active) || s.leaveIfUnconfirmed(active)
	case <-s.detach:
	}
	process, ok := active.process.(*run.Process)
	if !ok {
		return false
	}
	r := HandedRun{Record: active.record, Parameters: active.parameters, Process: process.Detach()}
	if r.Process == nil {
		return false
	}
	if active.parts != nil {
		r.Parts = &active.parts.RunParts
	}
	active.output.Close()
	r.Record.Process = &r.Process.Identity
	cancelled := active.cancelled()
	r.Cancelled, r.CancelCode = cancelled.Text, cancelled.Code
	s.mu.Lock()
	defer s.mu.Unlock()
	s.outgoing.Runs = append(s.outgoing.Runs, r)
	s.remove(active)
	return true
}

// Resume takes over the previous agent's runs. These are the runs in h, which may be nil, and the runs in the
// history whose processes still exist. The runs use the current definitions of their jobs. Firings that were
// due since the handover start late. Resume is called once, after the first Apply and before Start.
func (d *Dispatcher) Resume(h *Handover) {
	d.mu.Lock()
	defer d.mu.Unlock()
	var runs []HandedRun
	d.runs.incoming = h
	if h != nil {
		d.loop.Continue(millis(h.At))
		runs = slices.DeleteFunc(slices.Clone(h.Runs), func(r HandedRun) bool { return r.Process == nil })
	}
	inContainers, parts := container.Unfinished(d.cfg.TempDir), d.history.LocalKV.Parts()
	for _, r := range d.history.Started() {
		owesCleanup := parts[r.ID] != nil && parts[r.ID].Ended != nil
		if r.Process == nil && (owesCleanup || slices.Contains(inContainers, r.ID)) { // The earlier agent has died during the start.
			r.Process = new(run.Identity)
		}
		if r.Process != nil && !slices.ContainsFunc(runs, func(handed HandedRun) bool { return handed.Record.ID == r.ID }) {
			cancelled := d.runs.left[r.ID].Cancellation
			runs = append(runs, HandedRun{Record: r, Parts: parts[r.ID], Cancelled: cancelled.Text, CancelCode: cancelled.Code})
			d.log.Info("a job of an earlier agent is still running", "job", r.Job, "run", r.ID, "pid", r.Process.PID, "started", r.StartedAt)
		}
	}
	var unread []*activeRun
	slices.SortFunc(runs, func(a, b HandedRun) int { return a.Record.StartedAt.Compare(b.Record.StartedAt) })
	for _, r := range runs {
		if active := d.runs.adopt(r); r.Process == nil {
			unread = append(unread, active)
		}
	}
	d.runs.passRunsToSuccessors()
	inProgress := lists.Map(runs, func(r HandedRun) string { return r.Record.ID })
	d.runs.containers.ReleaseOthers(inProgress)
	d.runs.forgetPartsOfOthers(parts, inProgress)
	valuefile.RemoveOthers(d.cfg.TempDir, lists.Map(runs, func(r HandedRun) string { return r.Record.OutputFile }))

	// No agent is reading the output pipes of these runs. Wait until the pipes are open, because buffered
	// output is lost if the process exits first.
	d.mu.unlocked(func() {
		for _, active := range unread {
			<-active.begun
		}
	})
}

// UnknownHooks is a placeholder for the notification settings of an adopted run whose job is not configured.
// It contains no receivers, but causes the run's report to be stored as pending.
var UnknownHooks = new(report.Hooks)

// adopt takes over a process of an earlier agent.
func (s *supervisor) adopt(r HandedRun) *activeRun {
	name := r.Record.Job
	id := s.plan.names().ID(s.history.JobOf(history.Record{Run: &r.Record}))
	e := s.plan.byID[id]
	if e == nil { // The job has been removed since the run started.
		e = &trackedJob{id: id, name: name, lastJob: &jobspec.Job{Name: name, Local: r.Record.HostJob, FailsWhen: jobspec.FailsWhen{NonzeroReturn: true}, KillTimeout: 30 * time.Second, MaxLineLength: 1 << 20, MaskSecrets: true}}
		e.lastJob.OnFailure, e.lastJob.OnSuccess = UnknownHooks, UnknownHooks
		s.plan.byID[id] = e
	}
	active := s.add(e, e.lastJob, r.Record)
	active.record.Job = name // The output is stored under that name.
	entry := s.left[r.Record.ID]
	delete(s.left, r.Record.ID)
	active.parameters, active.isAdopted = r.Parameters, true
	active.inheritParts(r)
	if active.job.Crontab == nil { // A crontab entry never has files, and may run until the machine shuts down.
		active.releaseCopy = s.cfg.Files.HoldLeftovers()
	}
	active.run, active.bootSum = entry.Run, entry.BootSum
	active.limit, active.termination = entry.ContactLimit, entry.Termination
	active.noRetry.Store(entry.NoRetry)
	s.reclaim(active, entry.Left)
	if active.run.Chain == "" { // No state tracks the run, but it may hold slots.
		active.run = core.Run{Chain: fallbackLane.Key(id), Job: id, Request: core.NewRequestID(uint64(2*len(s.byRun)), false), Attempt: 1}
		s.loop.Adopt(core.Entry{Run: active.run, Uses: limitNames(r.Record.Uses)})
	}
	s.byRun[active.run] = active
	if cancelled := (history.Cancellation{Text: r.Cancelled, Code: r.CancelCode}); cancelled.Text != "" {
		active.inheritedCancel = true
		active.cancel(cancelError{Text: cancelled.Text, Code: cancelled.Code})
	}
	if active.cancelled().Code == history.OutOfContact { // A second killTimeout could last until the retry has started.
		s.kill(active)
	}
	s.workers.Go(func() {
		active.output = s.cfg.Output.Resume(name, r.Record.ID)
		s.attach(active, s.resumeProcess(active, r, entry.Termination), r.Record.StartedAt)
		close(active.begun)
		s.finish(active)
	})
	return active
}

// resumeProcess takes over the process of a run's current part. t is as in run.Adopt. mu is not held.
func (s *supervisor) resumeProcess(active *activeRun, r HandedRun, t *run.Termination) Process {
	if active.part() == history.CleanupPart { // The termination was that of the command.
		t = nil
	}
	id := r.Record.Process
	if r.Process != nil {
		id = &r.Process.Identity
	}
	active.startedWith = environOf(id, t)
	spec := s.specOf(active, s.now())
	if active.container = s.containers.Find(r.Record.ID, active.part(), active.job); active.container != nil {
		active.container.Attach(&spec)
	}
	if r.Process != nil {
		return run.Resume(spec, r.Process)
	}
	return run.Adopt(spec, *id, t)
}

// endUnadopted ends the runs in the journal that could not be adopted.
func (s *supervisor) endUnadopted() {
	for _, j := range s.left {
		if j.Code == history.Replaced {
			s.outcomes.replacedHere(j.Run, j.RequestedAt)
		}
		s.loop.Ended(j.Run, j.resultFor(core.Lost), millis(s.now()))
	}
	s.left = nil
}

// resubmit resubmits the manual starts that were waiting under the previous agent, in their old order. h may
// be nil.
func (s *manualStarts) resubmit(h *Handover) {
	if h == nil {
		return
	}
	slices.SortFunc(h.Runs, func(a, b HandedRun) int { return strings.Compare(a.Record.ID, b.Record.ID) })
	for _, r := range h.Runs {
		if r.Request == nil {
			continue
		}
		q := *r.Request
		e := s.plan.recorded(q.Job)
		err := s.plan.startable(e.name)
		if err == nil {
			err = s.route(&q, e)
		}
		if err != nil {
			s.runs.dropAsked(r.Record, err.Error())
			continue
		}
		s.runs.keepAsked(s.ask(e, q, r.Record, r.Parameters))
	}
	h.Runs = nil
}

// processIdentity returns the data that a later agent needs to adopt the process, or nil if the process cannot
// be adopted.
func processIdentity(p Process) *run.Identity {
	process, ok := p.(*run.Process)
	if !ok {
		return nil
	}
	if id := process.Identity(); id.Boot != "" {
		return &id
	}
	return nil
}
