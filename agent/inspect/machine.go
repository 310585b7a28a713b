package inspect

import (
	"time"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/describe"
	"github.com/yacron2/yacron2/api"
)

// LoadStatus is the result of the newest attempt to load the configuration.
type LoadStatus struct {
	Trigger           string // the cause of the attempt
	By                string // who requested it through the API
	At                time.Time
	LoadedAt          time.Time // of the configuration in effect
	Problems          config.Diagnostics
	Failure           error // nil: what was read is in effect
	SettingsLoaded    bool  // despite Failure, everything but the jobs is in effect
	Reloads, Failures int
}

// Errors returns at least one cause of Failure, which must not be nil.
func (s LoadStatus) Errors() []api.Problem {
	if found := s.Problems.Errors(); len(found) > 0 {
		return describe.Problems(found)
	}
	return []api.Problem{{Message: s.Failure.Error()}}
}

// Machine returns the state of this node's disk, log, certificates and reports.
func (in *Inspector) Machine() api.Node {
	out := in.machine()
	if !in.cfg.Current().Confined { // A confined worker does not learn the settings of the voters.
		out.NoAlerts = in.cfg.WhyNoAlerts()
	}
	comparison, _ := in.compareAlerts(in.snapshot().findVoters())
	out.AlertsDiffer = comparison.Difference
	out.Overridden = in.cfg.Current().Alerts.Overridden()
	return out
}

// machine is Machine without the facts about other nodes.
func (in *Inspector) machine() api.Node {
	out := api.Node{Name: in.cfg.Node(), Certificates: in.cfg.Certificates(), LogBlocked: in.cfg.LogBlocked()}
	out.TooManyHostJobs = in.cfg.History.HostJobsAreFull()
	if onProblem := in.cfg.Current().OnProblem; onProblem != nil {
		out.Unfolded = !onProblem.Fold
	}
	if u := in.cfg.Archive.Usage(); in.cfg.Durable {
		out.Disk = &api.Disk{Used: u.Used, Limit: u.Limit, Free: u.Free, Full: u.DiskFull, Error: errorText(u.Err)}
		out.Disk.OutputError = errorText(in.cfg.OutputError())
	}
	for _, u := range in.cfg.Undelivered() {
		out.Undelivered = append(out.Undelivered, api.Undelivered{At: api.At(u.At), Job: u.Job, Hook: string(u.Hook), Route: u.Route, Reporter: u.Reporter, Error: u.Error})
	}
	return out
}

func errorText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}
