package scheduler

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"iter"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/history"
)

// SkipKind is the history.Note.Kind of firings that were not to start. Such a note is at the newest of them.
const SkipKind = "skip"

// Skip is the data of such a note.
type Skip struct {
	First  time.Time `json:"first,omitzero"`  // the oldest firing, if there are several
	Count  int64     `json:"count,omitzero"`  // how many they are then; 0: not known
	Repeat time.Time `json:"repeat,omitzero"` // as in history.Run
	Code   string    `json:"code"`
	// Blocked: a job before it did not succeed. That job may be gone from the chain.
	Blocked bool `json:"blocked,omitzero"`
}

// keepSkip stores a skip, so that an audit can tell it from a firing that has disappeared.
func (s *recorder) keepSkip(e *entry, o core.Outcome, code string) {
	if o.Firing == 0 || o.Attempt != 1 {
		return
	}
	skip := Skip{Code: code, Repeat: timeOf(o.Asked), Blocked: o.Result == core.Blocked}
	if o.First != o.Firing {
		skip.First, skip.Count = timeOf(o.First), o.Count
	}
	data, _ := json.Marshal(skip) // it has only times, a number and text
	// The next owner may publish the outcome again, and then gets the same ID.
	sum := sha256.Sum256(fmt.Appendf(data[:len(data):len(data)], "%q%q", e.name, s.d.plan.scope(e.lastJob)))
	s.logHistoryError(e.lastJob, s.d.history.AddNote(history.Note{
		ID: fmt.Sprintf("%012x%x", o.Firing, sum[:8]), Kind: SkipKind, Job: e.name, Node: s.d.node(), At: timeOf(o.Firing), Data: data,
		HostJob: e.lastJob.Local,
	}))
}

// skipTexts explain stored skips by their code.
var skipTexts = map[string]string{
	CodePaused: pausedText, CodeRunning: RunningText, CodeLastFailed: LastFailedText,
	CodeRunningElsewhere: "the job was still running on another node",
	CodeUpstream:         "a job before it did not succeed, or was skipped", CodeReplaced: "a newer firing replaced it",
	CodeRemoved: "when it was due, it or a job before it was removed, disabled or in another chain",
}

// Skips explains notes of SkipKind about a job, as far as they apply to this node. Unlike Decisions, these outlast a
// restart, and include those of the job's owner.
func (d *Dispatcher) Skips(name string, notes []history.Note) []Decided {
	d.mu.Lock()
	node := d.plan.scope(d.plan.recorded(name).lastJob)
	d.mu.Unlock()
	return SkipsOn(node, notes)
}

// SkipsOn explains the notes of SkipKind that a node has written, or with "" those about a shared job.
func SkipsOn(node string, notes []history.Note) (skips []Decided) {
	for _, n := range notes {
		var skip Skip
		if json.Unmarshal(n.Data, &skip) == nil && history.InScope(node, n.Node, n.HostJob) {
			v := Decided{First: cmp.Or(skip.First, n.At), Firing: n.At, Count: int(max(skip.Count, 1)), At: n.At, Trigger: TriggerSchedule, Node: n.Node}
			skips = append(skips, v.with(DecidedSkipped, skip.Code, skipTexts[skip.Code]))
		}
	}
	return skips
}

// storedSkips yields the recent skips of a job that do not end before an instant, each with its newest firing.
func (r *rounds) storedSkips(job *Job, from time.Time) iter.Seq2[time.Time, Skip] {
	return func(yield func(time.Time, Skip) bool) {
		node := r.d.plan.scope(job)
		for _, n := range r.d.history.Notes(SkipKind, job.Name) {
			if n.At.Before(from) || !history.InScope(node, n.Node, n.HostJob) {
				continue
			}
			var skip Skip
			if json.Unmarshal(n.Data, &skip) == nil && !yield(n.At, skip) {
				return
			}
		}
	}
}

// blocked reports whether a stored skip shows that a step was blocked in a round, as last repeated.
func (r *rounds) blocked(step *Step, at time.Time) bool {
	for firing, skip := range r.storedSkips(step.Job, at) {
		if firing.Equal(at) && skip.Blocked && !skip.Repeat.Before(step.repeat) {
			return true
		}
	}
	return false
}

// replaced returns the rounds in which one of some jobs was replaced. They may have no record of a run.
func (r *rounds) replaced(jobs ...*entry) (all []time.Time) {
	for _, e := range jobs {
		if e.lastJob.ConcurrencyPolicy != Replace {
			continue
		}
		for firing, skip := range r.storedSkips(e.lastJob, time.Time{}) {
			if skip.Code == CodeReplaced {
				all = append(all, firing)
			}
		}
	}
	return all
}

// replacedHere stores the skip of a run of this node that a newer one has replaced.
func (s *recorder) replacedHere(run core.Run, asked core.Time) {
	s.keepSkip(s.d.plan.recorded(run.Job), core.Outcome{Run: run, First: run.Firing, Asked: asked}, CodeReplaced)
}

// keepReplaced stores a skip for a run that a newer one has replaced, since that leaves no record.
func (s *recorder) keepReplaced(e *entry, o core.Outcome) {
	r := s.d.history.Attempt(o.Job, timeOf(o.Firing), s.d.plan.scope(e.lastJob))
	if r == nil || r.Outcome == "" {
		s.keepSkip(e, o, CodeReplaced)
	}
}

// whySkipped explains a stored skip of a first job in a round; "" if there is none, or the job was replaced.
func (r *rounds) whySkipped(job *Job, at time.Time) string {
	if job.step() {
		return ""
	}
	for newest, skip := range r.storedSkips(job, at) {
		if skip.Code != CodeReplaced && !cmp.Or(skip.First, newest).After(at) {
			return skipTexts[skip.Code]
		}
	}
	return ""
}

// paused reports whether a pause has applied to a firing. Another node may have run it during a pause of only this one.
func (r *rounds) paused(job *Job, at time.Time) bool {
	if !r.d.plan.shares(job) {
		return spansHave(r.d.roles.Pauses(job.Name), millis(at))
	}
	return spansHave(spansOf(r.d.history.Pauses.Periods(job.Name)), millis(at)) || r.whySkipped(job, at) == pausedText
}
