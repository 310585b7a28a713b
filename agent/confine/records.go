package confine

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/wallclock"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/replication"
)

// reloadWait is how long records of unknown jobs wait while the worker has other jobs than this node, which may be
// about to load them.
const reloadWait = 15 * time.Second

var errOtherJobs = errors.New("this node has different jobs: send the records again")

// excerptOfOwnJobs makes a query ask for exactly the jobs whose states the worker has.
func (s *sender) excerptOfOwnJobs(q *replication.ExcerptQuery) error {
	from := make(map[string]uint64, len(s.scope.Keys))
	for _, job := range s.scope.Keys {
		from[job] = q.From[job]
	}
	q.From = from
	return nil
}

// ownChanges keeps the entries that the worker may write. After an error it sends the whole batch again.
func (s *sender) ownChanges(b *history.Batch) error {
	*b = allowedFields(batch, *b)
	if b.Node != s.name {
		return fmt.Errorf("%w: the records of another node", ErrRefused)
	}
	if err := s.claimReplicaID(b.ReplicaID); err != nil || len(b.Entries) == 0 {
		return err
	}
	if s.awaitsReload(b.Entries) {
		return errOtherJobs
	}

	var kept []history.Entry
	for _, e := range b.Entries {
		if own, ok := s.ownEntry(e); ok {
			kept = append(kept, own)
		} else if e.Run != nil || e.Missed != nil {
			s.warn("ignored a record from a confined worker", "job", fmt.Sprintf("%.128q", e.Job()))
		}
	}
	var err error
	b.Entries, err = s.withinQuotas(s.withinRunningLimit(kept))
	return err
}

// ownArchivedRecords is ownChanges for older records.
func (s *sender) ownArchivedRecords(records *[]history.Record) error {
	var kept []history.Entry
	for _, r := range *records {
		if r.Restored || !r.Valid() || r.Node() != s.name { // It has copies of other nodes' records too.
			continue
		}
		if e, ok := s.ownEntry(history.Entry{Run: r.Run, Missed: r.Missed, Annotation: r.Annotation}); ok {
			kept = append(kept, e)
		}
	}
	kept, err := s.withinQuotas(kept)
	*records = lists.Map(kept, recordIn)
	return err
}

func recordIn(e history.Entry) history.Record {
	return history.Record{Run: e.Run, Missed: e.Missed, Annotation: e.Annotation}
}

// withinQuotas returns the entries to store, or an error if the worker must send them again later.
func (s *sender) withinQuotas(entries []history.Entry) ([]history.Entry, error) {
	data, err := json.Marshal(entries)
	if err != nil {
		return nil, err
	}
	if err := s.charge(len(data)); err != nil {
		return nil, err
	}
	return s.withinStorage(entries), nil
}

// clock returns this node's time, and whether it is reliable enough to correct the dates of records.
func (s *sender) clock() (now time.Time, reliable bool) {
	now, view := time.Now().UTC(), s.cfg.View()
	return now, !wallclock.NeverSet(now) && (view == nil || !view.WrongClock())
}

// awaitsReload applies reloadWait.
func (s *sender) awaitsReload(entries []history.Entry) bool {
	unknown := func(e history.Entry) bool {
		return e.Run != nil && !e.Dropped && !e.Run.HostJob && !s.hasRecords(e.Run.Job)
	}
	inDoubt := slices.ContainsFunc(entries, unknown) && !s.agrees()

	s.mu.Lock()
	defer s.mu.Unlock()
	if !inDoubt {
		s.doubted = time.Time{}
		return false
	}
	s.doubted = cmp.Or(s.doubted, time.Now())
	return time.Since(s.doubted) < reloadWait
}

// agrees reports whether the worker is known to have the jobs of this node.
func (s *sender) agrees() bool {
	view := s.cfg.View()
	return view != nil && slices.ContainsFunc(view.PeersNamed(s.name), func(p *election.Peer) bool { return p.Status == election.StatusAgreed })
}

// withinRunningLimit leaves out the starts beyond maxRunning. The ends of those runs are still recorded.
func (s *sender) withinRunningLimit(entries []history.Entry) []history.Entry {
	room := maxRunning - s.cfg.History.Replica.RunningOn(s.name)
	return slices.DeleteFunc(entries, func(e history.Entry) bool {
		if e.Run == nil || e.Run.Outcome != "" || e.Dropped {
			return false
		}
		room--
		return room < 0
	})
}

// ownEntry returns an entry with exactly one record, and whether the worker may write that.
func (s *sender) ownEntry(e history.Entry) (own history.Entry, ok bool) {
	own.Number = e.Number
	recordIn(e).Migrate() // The checks must see the fields that the merge would add.
	if job := e.Job(); job != "" && !election.Printable(job, history.MaxName) {
		return own, false // Checks of the cluster have such names.
	}
	if now, reliable := s.clock(); reliable {
		recordIn(e).Redate(now.Add(history.MaxLead), now)
	}
	switch {
	case e.Run != nil && e.Dropped:
		own.Run = &history.Run{ID: e.Run.ID, Job: e.Run.Job}
		own.Dropped = true
		return own, s.mayUseID(e.Run.Job, e.Run.ID) // The start may be in the same batch.
	case e.Run != nil:
		own.Run = history.Record{Run: e.Run}.Shortened().Run
		if s.bytes.Tokens() > recordBurst/2 { // The rest is for records. The worker still has the output.
			own.Output = history.LastOutput(e.Output)
		}
		return own, s.ownRun(own.Run)
	case e.Missed != nil:
		own.Missed = e.Missed
		return own, s.ownMiss(own.Missed)
	case e.Alarm != nil:
		own.Alarm = e.Alarm
		return own, s.ownAlarm(own.Alarm)
	case e.Annotation != nil:
		own.Annotation = e.Annotation
		return own, s.ownAnnotation(own.Annotation)
	}
	return own, false
}

// mayRecord reports whether the worker may write records of a job. Those of its own jobs are kept apart from all others.
func (s *sender) mayRecord(job string, hostJob bool) bool {
	if hostJob {
		return job != "" && s.hasRoomFor(job)
	}
	return s.hasRecords(job)
}

// runWithID returns the known record of a run, or nil. IDs are random, so the worker can know only those of its jobs.
func (s *sender) runWithID(job, id string) *history.Run {
	return s.cfg.History.Replica.RunWithID(id, append([]string{job}, s.scope.Keys...))
}

// mayUseID reports whether a record with the ID of a run would displace none of another node or job.
func (s *sender) mayUseID(job, id string) bool {
	known := s.runWithID(job, id)
	unused := known == nil || known.Job == job && (known.Node == s.name || known.Node == "")
	return unused && scheduler.IsRunID(id)
}

func (s *sender) ownRun(run *history.Run) bool {
	run.Process = nil
	run.Uses = nil
	run.OutputFile = ""
	if run.Values.Size() > history.MaxValues {
		run.Values = &history.RunValues{Unknown: []string{history.AllUnknown}}
	}
	run.Unreported = false
	run.Order = 0 // The voter computes the order itself.
	bound(run)
	run.Trigger = s.code(run.Trigger)
	run.Outcome = history.Outcome(s.code(string(run.Outcome)))
	if run.Node != s.name {
		return s.inferredRun(run)
	}
	return s.mayUseID(run.Job, run.ID) && (s.mayRecord(run.Job, run.HostJob) || s.endsEarlierRun(run))
}

// endsEarlierRun reports whether a record is the end of a run that began while the worker still got the job.
func (s *sender) endsEarlierRun(run *history.Run) bool {
	start := s.runWithID(run.Job, run.ID)
	if start == nil || start.Node != s.name || start.Certainty() > history.LostAfterStart {
		return false
	}
	// With a different attempt or request, the record could end the run of another node; see history.Run.SeenToEnd.
	sameGrant := start.Firing.Equal(run.Firing) && start.Attempt == run.Attempt && start.Request == run.Request
	return sameGrant && start.HostJob == run.HostJob && start.AloneSince.Equal(run.AloneSince)
}

// inferredRun handles the record that the owner of a job writes for a node that is gone. The firing may have no other,
// so it is kept. But its node and its start are only what this voter knows, and that node's own record of the end replaces it.
func (s *sender) inferredRun(run *history.Run) bool {
	known := s.runWithID(run.Job, run.ID)
	ofOtherJob := known != nil && known.Job != run.Job
	isInferredEnd := run.Inferred && run.Outcome != ""
	mayOwnJob := !run.HostJob && s.hasState(run.Job)
	if !isInferredEnd || !mayOwnJob || ofOtherJob {
		return false
	}
	run.Notes = []string{fmt.Sprintf("recorded by the confined worker %s for the node %.256q", s.name, run.Node)}
	run.Node = ""
	run.StartedAt = time.Time{}
	if known != nil { // Without its start, the record would rank below the record of the run in progress.
		run.Node, run.StartedAt = known.Node, known.StartedAt
	}
	return scheduler.IsRunID(run.ID)
}

func (s *sender) ownMiss(m *history.Missed) bool {
	m.Unreported = false
	bound(m)
	m.Code = s.code(m.Code)
	if m.Once && (m.HostJob || !s.hasState(m.Job)) {
		return false
	}
	return m.Node == s.name && s.mayRecord(m.Job, m.HostJob)
}

// ownAlarm allows the checks of the worker's jobs on its host, and those for all hosts of the jobs whose states it has.
func (s *sender) ownAlarm(a *history.Alarm) bool {
	a.Subject, a.Mark = history.AlarmSubject{}, ""
	bound(a)
	if now := time.Now(); a.At.After(now.Add(election.ClockSkew)) {
		a.At = now // It would never expire.
	}
	ofOwnHost := a.Node == s.name && a.Job != "" && !s.isForeign(a.Job)
	ofAllHosts := a.Node == "" && s.hasState(a.Job)
	wellFormed := election.Printable(a.Check, history.MaxName) && leavesRoom(a.Revision, core.Time(time.Now().UnixMilli()))
	return (ofOwnHost || ofAllHosts) && wellFormed && s.alarms.admits(a.Job+"\x00"+a.Check+"\x00"+a.Node)
}
