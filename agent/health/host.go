package health

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
)

// Host is a member of the cluster, or the single agent.
type Host struct {
	Name         string
	Address      string // Address is set only with gossip, and only for other nodes.
	Tags         []string
	TagsUnknown  bool // This node has not heard from the host, so the host may match any job.
	Worker       bool
	Confined     bool
	NoSharedJobs bool
	Down         bool      // The host should answer, but does not.
	Untrusted    string    // Untrusted says why TLS authentication with the host fails, or is "".
	TooOld       bool      // See election.Peer.TooOld.
	Away         bool      // See api.Peer.Away.
	LastSeen     time.Time // LastSeen is zero if it is not known.
	Report       SelfReport
}

// Matches reports whether the host is known to be among the nodes of a job. perHost is as in Policy. A confined
// worker must also pass jobspec.Job.RefusesConfined.
func (h *Host) Matches(nodes election.Selector, perHost bool) bool {
	if h.Worker && !perHost {
		return nodes.Names(h.Name, h.Tags)
	}
	return nodes.Matches(h.Name, h.Tags)
}

// Place is a host on which a job may run.
type Place struct {
	Name                 string
	Down, Away, Confined bool // These are copied from the Host.
	JobReport
}

// AllDown reports whether there are places, and none of them answers.
func AllDown(places []Place) bool {
	return len(places) > 0 && !slices.ContainsFunc(places, func(p Place) bool { return !p.Down })
}

// HowToTag is the advice for a tag that no node has.
const HowToTag = "add the tag to cluster.tags of a node (for a confined worker, use yacron2 cluster tag)"

// withoutHost finds a job that no host can take, even if it is not due yet.
func (s subject) withoutHost() []condition {
	c := api.Condition{Kind: api.ConditionStopped, Code: api.CodeNoNode, Advice: "For the cause", Command: members}
	nodes := election.Selector(s.Nodes)
	switch {
	case s.Pause != nil, s.CutOff != "", s.Outvoted != "":
		return nil
	case s.Unmatched && len(s.Withheld) > 0:
		c.Detail = "only confined workers match " + nodes.String() + ": " + s.Withheld[0].Reason
		c.Advice = "Change the job, or select another node. To see the tags"
	case s.Unmatched:
		c.Detail = "no node matches " + nodes.String()
		c.Advice = "Correct the job's nodes setting, or " + HowToTag + ". To see the tags"
	case AllDown(s.Places):
		return s.hostsDown(c)
	case len(s.SteppedAside) > 0 && len(s.SteppedAside) == len(s.Places):
		c.Detail = "no node can run it" + s.clockCause()
	case s.Unavailable != "":
		c.Detail = s.Unavailable + s.clockCause()
	default:
		return nil
	}
	return []condition{{Condition: c}}
}

// hostsDown completes the condition of a job whose hosts are all down.
func (s subject) hostsDown(c api.Condition) []condition {
	names := s.PlaceNames()
	c.Code = api.CodeHostDown
	c.Detail = "only " + list(names) + " can run it, and there is no answer"
	missing := slices.IndexFunc(s.Places, func(p Place) bool { return !p.Away })
	switch {
	case missing >= 0: // The problem of that host lists the job.
		c.Node = names[missing]
		return []condition{{Condition: c, inhibited: true}}
	case s.Host != "": // The job comes and goes with its host; see RemovedHost.
		return nil
	}
	return []condition{{Condition: c}}
}

// unready finds the hosts that would get a firing, but report that they cannot start the job.
func (s subject) unready() (found []condition) {
	for _, p := range s.Places {
		if p.Lacks == "" || s.Pause != nil || !slices.Contains(s.unpausedRunners(), p.Name) {
			continue
		}
		f := stopped(api.CodeNotReady, p.Name, failureText(p.Name, p.Lacks), afterFix, reload)
		f.cause = p.Lacks
		if p.StillFires {
			f.Advice = "The job still fires, but fails until the cause is fixed. The agent notices a fix by itself. To check"
			f.advise(api.Remedy{Action: api.RemedyWhy, Job: s.Name, Node: s.Host})
		}
		found = append(found, f)
	}
	return found
}

// MissingHost returns the one problem of a host that is down, with the jobs that no other host takes over.
func MissingHost(h *Host, jobs []string, m Membership) Problem {
	p := Trouble(api.CodeMemberMissing, h.Name, "node "+h.Name+" does not answer")
	if h.Address != "" { // The key uses the address, because a node may not know the name after a restart.
		p.Key = Key(api.KindTrouble, p.Code, h.Address)
	}
	p.Jobs = jobs
	p.OfVoter = slices.Contains(m.Missing, h.Name)
	p.Since = api.At(h.LastSeen)
	advice, command := m.ifGone(h.Name)
	p.Repair = "Start its agent. " + advice + ": " + command
	if h.Untrusted != "" {
		p.Cause = "authentication with node " + h.Name + " fails: " + h.Untrusted
		p.Repair = m.certificateRepair(p.Repair)
	}
	if h.TooOld {
		p.Cause, p.Repair = tooOldCause(h.Name), tooOldRepair
	}
	return p
}

// RemovedHost returns the message that the voters have removed an absent worker, and with it its own jobs.
func RemovedHost(name string, at api.Instant, jobs []string) Problem {
	p := Trouble(api.CodeMemberRemoved, name, "node "+name+" was removed because it was unreachable for too long, and no other node runs that host's own jobs")
	p.Jobs = jobs
	p.Since = at
	p.Grace = 0
	p.Past = true
	p.Repair = "If these jobs are still needed, add the host to the cluster again, or move the jobs to a different host."
	return p
}
