package health

import (
	"maps"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/ledger"
)

// Advice to run a job again names the firing of the problem. A plain start would give the job today's date, so the work of
// that firing would stay undone.

// adviseWork sets the command that settles the undone work of a condition.
func (s subject) adviseWork(f *condition, w *Work) {
	f.undone, f.Undone = w.Open.Span, undoneOf(w.Open)
	f.mayHaveRun = w.Open.IsInDoubt
	if w.Why != "" {
		f.Detail += "; " + w.Why
	}
	at := api.At(w.Firing)
	repeat := api.Rerun{Firing: at, Again: w.HasRun || w.Open.IsInDoubt, From: w.Remedy.From, Missing: w.Remedy.Missing}
	if slices.ContainsFunc(repeat.From, func(job string) bool { return strings.ContainsFunc(job, election.Misleads) }) {
		repeat.From = nil // A different host may have chosen the name.
	}
	switch action := w.Remedy.Action; {
	case at.IsZero(), s.IsService:
		f.advise(s.start(f.Node))
	case w.IsNotNeeded:
		f.Advice, f.needsFix = "A later run has succeeded. To see the runs", false
		f.advise(api.Remedy{Action: api.RemedyHistory, Job: s.Name, Node: s.Host})
	case action == ledger.Start:
		f.Advice = "The round cannot be continued. To start a new round"
		f.advise(api.Remedy{Action: api.RemedyRunChain, Job: w.Remedy.From[0]})
	case action == ledger.Approve, s.Definition.Approval && action != ledger.Continue:
		f.advise(api.Remedy{Action: api.RemedyApprove, Job: s.Name, At: at, Again: true})
		f.Rerun = &repeat
	case action == ledger.Confirm:
		f.Advice = "If the manual run has done the work"
		f.advise(api.Remedy{Action: api.RemedyDismiss, Job: s.Name, Node: s.hostOf(f.Node), From: at, To: at})
	case action == ledger.Reschedule:
		f.Advice = "The present schedule lacks the firing, so it cannot run. To accept that"
		f.advise(api.Remedy{Action: api.RemedyDismiss, Job: s.Name, Node: s.hostOf(f.Node), From: api.At(w.Unscheduled), To: at})
	case action == ledger.Continue:
		f.Advice = "To continue the round"
		s.adviseRepeat(f, repeat)
	case action != ledger.Repair, s.isBeyondRepair():
		f.Advice = strings.Replace(f.Advice, runNowText(w.Open.Firings), runNewestText(w.Open.Firings), 1)
		s.adviseRepeat(f, repeat)
	default:
		s.adviseRepair(f, w, repeat)
	}
}

// adviseRepair sets the command that repairs all undone firings of a condition. The times are absolute, so that the command
// still finds these firings a day later. The period usually has no end, because the alert is sent when an outage begins, and
// more firings may fail afterwards. It does have an end if the command includes -lost, which must not apply to later firings,
// or if the problem concerns an old firing.
func (s subject) adviseRepair(f *condition, w *Work, newest api.Rerun) {
	r := api.Remedy{Action: api.RemedyRepair, Job: s.Name, Node: s.hostOf(f.Node), From: api.At(w.Open.First), Lost: w.Open.IsInDoubt}
	if r.Lost || w.IsBackfill {
		r.To = api.At(w.Open.Last)
	}
	if w.Open.Firings > 1 && !w.HasRun {
		newest.First = r.From
	}
	f.advise(r)
	f.Rerun = &newest
}

// isBeyondRepair reports whether a job of the cluster must be started on a confined worker that this node cannot forward to.
// Such a worker lacks the records for a plan, so repair does not work there.
func (s subject) isBeyondRepair() bool {
	host := s.startHost()
	isConfined := host == s.Self && s.Membership.Confined ||
		slices.ContainsFunc(s.Places, func(p Place) bool { return p.Name == host && p.Confined })
	return !s.PerHost && isConfined && !s.forwardsTo(host)
}

// adviseRepeat sets the command for one firing that a repair would leave alone, because it needs the user's decision or values.
// A repeat gets the recorded values automatically.
func (s subject) adviseRepeat(f *condition, r api.Rerun) {
	r.Again = true
	remedy := s.runOn(f.Node)
	remedy.Again = true
	if s.Chained {
		remedy = api.Remedy{Action: api.RemedyRetry, Job: s.Name, Steps: r.From}
	}
	remedy.At, remedy.Set = r.Firing, r.Missing
	f.advise(remedy)
	f.Rerun = &r
}

// valuesOf returns api.Remedy.Set for a start with the values of an earlier run. If a value is unknown or cannot be printed,
// only the parameter's name is listed, so the command is refused until the user adds the value.
func valuesOf(v *api.Values) (set []string) {
	if v == nil {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(v.Set)) {
		if value := v.Set[name]; !strings.ContainsFunc(value, election.Misleads) {
			name += "=" + value
		}
		set = append(set, name)
	}
	return append(set, v.Unknown...)
}
