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

// passRunsToSuccessors moves the instances of renamed jobs and crontab entries to the jobs with the new names.
func (s *supervisor) passRunsToSuccessors() {
	for _, inst := range s.byRun {
		from, to := inst.tracked, s.plan.configured(s.history.PresentName(&inst.record))
		if to == nil || to == from || inst.record.StartedAt.IsZero() {
			continue
		}
		from.instances = slices.DeleteFunc(from.instances, func(other *instance) bool { return other == inst })
		if from.job == nil {
			s.plan.remove(from)
		}
		inst.tracked, to.instances = to, slices.Insert(to.instances, 0, inst)
	}
}

// isOfOtherEntry reports whether an instance was started for a different crontab entry than the one that now has a name.
func (s *supervisor) isOfOtherEntry(inst *instance, name string) bool {
	e := s.plan.configured(name)
	if e == nil || e.job.Entry == nil || inst.record.StartedAt.IsZero() {
		return false
	}
	return s.history.PresentName(&inst.record) != name
}

// outlived returns history.Run.Outlived for an instance that has ended.
func (s *supervisor) outlived(inst *instance) history.Outlived {
	e := inst.tracked
	switch {
	case e.job == nil, e.retired, s.isOfOtherEntry(inst, e.name):
		return history.JobRemoved
	case e.name != inst.record.Job:
		return history.JobRenamed
	}
	return ""
}

// instancesNamed returns the instances of a job, and the instances that began under its name.
func (s *supervisor) instancesNamed(name string) []*instance {
	instances := slices.Clone(s.plan.recorded(name).instances)
	for _, inst := range s.byRun {
		if inst.record.Job == name && inst.tracked.name != name {
			instances = append(instances, inst)
		}
	}
	return instances
}
