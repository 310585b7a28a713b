package health

import (
	"cmp"
	"slices"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/shell"
)

const (
	afterFix     = "Once the cause is fixed"
	afterRetries = "If all attempts fail, fix the cause and repeat the job"
	checkFirst   = "Check first whether the work was done. "
	members      = "yacron2 members"
	reload       = "yacron2 reload"
)

// reloading is the remedy that advises yacron2 reload.
var reloading = api.Remedy{Action: api.RemedyReload}

// advise sets the command of a condition.
func (f *condition) advise(r api.Remedy) { advise(&f.Condition, r) }

func advise(c *api.Condition, r api.Remedy) { c.Remedy, c.Command, c.Rerun = &r, lineOf(&r), nil }

// lineOf returns the command line of a remedy.
func lineOf(r *api.Remedy) string {
	var options []string
	add := func(option string, values ...string) {
		for _, value := range values {
			if value != "" {
				options = append(options, option, value)
			}
		}
	}
	addTime := func(option string, at api.Instant) {
		if !at.IsZero() {
			add(option, rfc3339(at.Time))
		}
	}
	addIf := func(isSet bool, words ...string) {
		if isSet {
			options = append(options, words...)
		}
	}

	command := r.Action
	switch r.Action {
	case api.RemedyReload:
		return reload
	case api.RemedyRetry, api.RemedyApprove:
		addIf(r.Again, "-again")
		add("-set", r.Set...)
		add("-from", r.Steps...)
		addTime("-at", r.At)
	default:
		addTime("-at", r.At)
		addIf(r.Again, "-again")
		add("-set", r.Set...)
	}
	addTime("-from", r.From)
	addTime("-to", r.To)
	add("-node", r.Node)
	add("-run", r.RunID)
	addIf(r.Lost, "-lost")
	if r.Action == api.RemedyDismiss {
		command = api.RemedyRepair
		options = append(options, "-dismiss", "-note", "not needed")
	}
	return shell.Command(command, r.Job, options...)
}

// startHost returns a host for a manual start, or "" if every node accepts one.
func (s subject) startHost() string {
	runsAnywhere := len(s.Nodes) == 0 && !s.Excluded
	switch {
	case s.Host != "", runsAnywhere:
		return s.Host
	case len(s.Runners) > 0:
		return s.Runners[0]
	case len(s.Places) > 0:
		return s.Places[max(0, slices.IndexFunc(s.Places, func(p Place) bool { return !p.Down }))].Name
	}
	return ""
}

// cancelOn returns the remedy that cancels the runs of the job on a node, or on all nodes if node is "".
func (s subject) cancelOn(node string) api.Remedy {
	if host := s.cancelHost(node); host != "" && !s.forwardsTo(host) {
		node = host
	}
	return api.Remedy{Action: api.RemedyCancel, Job: s.Name, Node: cmp.Or(node, "all")}
}

func (s subject) cancelHost(node string) string {
	if node == "" && len(s.RunningOn) > 0 {
		return s.RunningOn[0].Node
	}
	return node
}

// start returns the remedy that runs the job now, with the steps after it. node is as in runOn.
func (s subject) start(node string) api.Remedy {
	if s.Chained {
		return api.Remedy{Action: api.RemedyRunChain, Job: s.Name}
	}
	return s.runOn(node)
}

// runOn returns the remedy that runs only this job, on a node where the job is allowed to run. If each host has its own
// firings, the remedy names the given node, because a run on a different host would not end that node's condition. node may be
// "".
func (s subject) runOn(node string, set ...string) api.Remedy {
	return api.Remedy{Action: api.RemedyRun, Job: s.Name, Node: cmp.Or(s.hostOf(node), s.startHost()), Set: set}
}

// hostOf returns the node of a condition if each host of a cluster has its own firings, and "" otherwise.
func (s subject) hostOf(node string) string {
	if s.PerHost && !s.Alone {
		return node
	}
	return ""
}

func (s subject) forwardsTo(host string) bool {
	return s.Alone || s.ForwardsTo == nil || s.ForwardsTo(host)
}

func startsJob(c *api.Condition) bool {
	return c.Remedy.Is(api.RemedyRun, api.RemedyRepair, api.RemedyRunChain, api.RemedyRetry)
}

// targetOf returns the host on which the command of a condition acts, or "" if the host does not
// matter. forwarded reports whether other nodes pass the command on to that host.
func (s subject) targetOf(c *api.Condition) (host string, forwarded bool) {
	switch {
	case s.Alone, c.Code == api.CodeHostDown, c.Code == api.CodeInterrupted, c.Code == api.CodeStranded:
		return "", false
	case s.Membership.Confined && !s.PerHost && c.Remedy.Is(api.RemedyRepair, api.RemedyDismiss): // This node lacks the records for a plan.
		return s.Membership.someVoter(), false
	case s.Host != "":
		host = s.Host
	case c.Remedy.Is(api.RemedyCancel):
		host = s.cancelHost(c.Node)
	case s.onSeveralHosts() || c.Remedy.Is(api.RemedyReload):
		host = c.Node
	case startsJob(c):
		host = s.startHost()
		startsOnOwner := !s.Lease && !s.PerHost || !c.Remedy.Is(api.RemedyRun, api.RemedyRepair)
		if host == "" && startsOnOwner && len(s.Runners) > 0 {
			host = s.Runners[0]
		}
		return host, s.forwardsTo(host)
	}
	isForwarded := c.Remedy.Is(api.RemedyHistory, api.RemedyLogs, api.RemedyRun, api.RemedyRepair, api.RemedyDismiss, api.RemedyCancel, api.RemedyResume)
	return host, isForwarded && s.forwardsTo(host)
}

// onHost completes the advice of a condition. It adds what must happen before the command can work.
// It also adds the host on which to type the command, if this node cannot forward it.
func (s subject) onHost(f condition) api.Condition {
	c := f.Condition
	host, forwarded := s.targetOf(&c)
	var awaited string
	switch {
	case !startsJob(&c), f.awaitsRetry:
	case slices.ContainsFunc(s.Places, func(p Place) bool { return p.Name == host && p.Down }):
		awaited = host + " is back"
	case s.Unmatched:
		awaited = "a node matches the job"
	case s.NoQuorum && !s.PerHost:
		awaited = "the cluster has a quorum"
	}
	if awaited != "" && f.needsFix {
		awaited += " and the cause is fixed"
	}
	if awaited != "" {
		c.Advice = "Once " + awaited
	}
	if host != "" && host != s.Self && !forwarded {
		c.Advice += ", on " + host
	}
	return c
}

// repairOf returns the advice of a condition for use in a notification. The reader may be logged in
// to any node, so the advice names the host even if it is this node.
func (s subject) repairOf(c *api.Condition) string {
	if host, forwarded := s.targetOf(c); host != "" && host == s.Self && !forwarded {
		return c.Advice + ", on " + host + ": " + c.Command
	}
	return c.Advice + ": " + c.Command
}
