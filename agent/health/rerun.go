package health

import (
	"maps"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
)

// Advice to run a job again names the firing of the problem. A plain start would give the job today's date, so the work of
// that firing would stay undone.

// adviseRepair sets the command that repairs all undone firings of a condition. r describes the newest of them for programs.
// The times are absolute, so that the command still finds these firings a day later. An alert is sent when an outage begins, so
// the period has no end, unless the command would then repeat later doubtful firings, or the problem is about an old firing.
func (s subject) adviseRepair(f *condition, r api.Rerun, mayHaveRun bool) {
	if s.isBeyondRepair() {
		s.adviseRerun(&f.Condition, f.Node, r)
		return
	}
	options := []string{"-from", rfc3339(f.undone.First)}
	if mayHaveRun || f.isBackfill {
		options = append(options, "-to", rfc3339(f.undone.Last))
	}
	if host := s.hostOf(f.Node); host != "" {
		options = append(options, "-node", host)
	}
	if mayHaveRun {
		options = append(options, "-lost")
	}
	f.Rerun, f.Command = &r, commandLine("repair", s.Name, options...)
}

// isBeyondRepair reports whether only a confined worker can start a job of the cluster. Such a worker lacks the records for a plan.
func (s subject) isBeyondRepair() bool {
	host := s.startHost()
	isConfined := host == s.Self && s.Membership.Confined ||
		slices.ContainsFunc(s.Places, func(p Place) bool { return p.Name == host && p.Confined })
	return !s.PerHost && isConfined && !s.forwardsTo(host)
}

// adviseRerun sets the command for a firing that a repair would leave alone, because it needs the user's decision or values.
func (s subject) adviseRerun(c *api.Condition, node string, r api.Rerun) {
	c.Rerun = &r
	switch {
	case s.isApproval():
		c.Command = s.inRound("chain approve", r.Firing, "-again")
	case s.Chained:
		c.Command = s.retryCommand(r)
	default:
		c.Command = s.runOn(node, append([]string{"-at", rfc3339(r.Firing.Time), "-again"}, missingOptions(r.Missing)...)...)
	}
}

func (s subject) retryCommand(r api.Rerun) string {
	options := missingOptions(r.Missing)
	for _, job := range r.From {
		options = append(options, "-from", job)
	}
	return s.inRound("chain retry", r.Firing, options...)
}

// adviseRepeat sets the command that repeats a failed run.
func (s subject) adviseRepeat(f *condition, run *api.Run) {
	failed := run
	if earlier, found := s.FailedFirings[run.ID]; found {
		failed = &earlier
	}
	if failed.Firing.IsZero() || s.IsService {
		f.Command = s.runOn(run.Node, setOptions(run.Values)...)
		return
	}

	// A repeat gets the recorded values automatically.
	r := api.Rerun{Firing: failed.Firing, Again: true}
	if v := failed.Values; v != nil {
		r.Missing = slices.Concat(v.Unknown, strings.Fields(v.Missing))
		if v.BadSource != "" && !strings.ContainsFunc(v.BadSource, election.Misleads) {
			r = api.Rerun{Firing: failed.Firing, Again: true, From: []string{v.BadSource}}
		}
	}
	wasCancelled := failed.Outcome == api.OutcomeCancelled && !slices.Contains(s.Killed, failed.ID)
	isUnscheduled := !s.Chained && !s.Definition.firesAt(failed.Firing.Time)
	if wasCancelled || isUnscheduled || s.isApproval() || len(r.From)+len(r.Missing) > 0 {
		s.adviseRerun(&f.Condition, run.Node, r)
		return
	}
	s.adviseRepair(f, r, failed.Outcome != api.OutcomeFailure && failed.Outcome != api.OutcomeCancelled)
}

// adviseCatchUp sets the command that runs the undone firings of a condition, which have not started.
func (s subject) adviseCatchUp(f *condition) {
	r := api.Rerun{Firing: api.At(f.undone.Last), Again: f.mayHaveRun}
	switch isStep := len(s.After) > 0; {
	case s.IsService, !isStep && !s.Definition.firesAt(f.undone.Last): // The schedule may have changed.
		f.Command = s.startOn(f.Node)
	case s.isApproval():
		s.adviseRerun(&f.Condition, f.Node, r)
	default:
		s.adviseRepair(f, r, f.mayHaveRun)
	}
}

// setOptions returns the options that start a job with the values of an earlier run. For a value that is unknown or cannot
// be printed, the option has only the name, so the command is refused until the user adds the value.
func setOptions(v *api.Values) (options []string) {
	if v == nil {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(v.Set)) {
		if value := v.Set[name]; !strings.ContainsFunc(value, election.Misleads) {
			name += "=" + value
		}
		options = append(options, "-set", name)
	}
	return append(options, missingOptions(v.Unknown)...)
}

func missingOptions(names []string) (options []string) {
	for _, name := range names {
		options = append(options, "-set", name)
	}
	return options
}
