package scheduler

import (
	"slices"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// An edit of a crontab can rename its entries while they run. Such a run keeps its name in the records, but counts as a
// run of the entry's successor.

// crontabEntries returns the arguments of history.DB.SetEntries.
func crontabEntries(jobs []*jobspec.Job) (configured, ofMachine []history.CrontabEntry) {
	for _, job := range jobs {
		switch {
		case job.Entry == nil:
		case job.Crontab == nil:
			configured = append(configured, *job.Entry)
		default:
			ofMachine = append(ofMachine, *job.Entry)
		}
	}
	return configured, ofMachine
}

// passRunsToSuccessors moves the active runs of renamed crontab entries to the jobs with the new names.
func (s *supervisor) passRunsToSuccessors() {
	for _, active := range s.byRun {
		from, to := active.tracked, s.plan.configured(s.history.PresentName(&active.record))
		if to == nil || to == from || active.record.StartedAt.IsZero() {
			continue
		}
		from.activeRuns = slices.DeleteFunc(from.activeRuns, func(other *activeRun) bool { return other == active })
		if from.job == nil {
			s.plan.remove(from)
		}
		active.tracked, to.activeRuns = to, slices.Insert(to.activeRuns, 0, active)
	}
}

// isOfOtherEntry reports whether a run was started for a different crontab entry than the one that now has a name.
func (s *supervisor) isOfOtherEntry(active *activeRun, name string) bool {
	e := s.plan.configured(name)
	if e == nil || e.job.Entry == nil || active.record.StartedAt.IsZero() {
		return false
	}
	return s.history.PresentName(&active.record) != name
}

// outlived returns history.Run.Outlived for a run that has ended.
func (s *supervisor) outlived(active *activeRun) history.Outlived {
	e := active.tracked
	switch {
	case e.job == nil, e.retired, s.isOfOtherEntry(active, e.name):
		return history.JobRemoved
	case e.name != active.record.Job:
		return history.JobRenamed
	}
	return ""
}

// activeRunsNamed returns the active runs of a job, and those of crontab entries that began under its name.
func (s *supervisor) activeRunsNamed(name string) []*activeRun {
	var activeRuns []*activeRun
	if e := s.plan.tracked(name); e != nil {
		activeRuns = slices.Clone(e.activeRuns)
	}
	for _, active := range s.byRun {
		if active.record.Job == name && active.tracked.name != name && active.job.Entry != nil {
			activeRuns = append(activeRuns, active)
		}
	}
	return activeRuns
}
