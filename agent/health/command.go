package health

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/shell"
)

const (
	afterFix     = "Once the cause is fixed"
	afterRetries = "If all attempts fail, fix the cause and repeat the job"
	members      = "yacron2 members"
	reload       = "yacron2 reload"
)

// commandLine returns a command with one argument, which may look like an option.
func commandLine(command, argument string, options ...string) string {
	words := slices.Concat([]string{argument}, options)
	if strings.HasPrefix(argument, "-") {
		words = slices.Concat(options, []string{"--", argument})
	}
	return "yacron2 " + command + " " + shell.Join(words...)
}

// inRound returns a command that acts on the job in a round. If round is zero, the command acts on
// the newest round.
func (s subject) inRound(command string, round api.Instant, options ...string) string {
	if !round.IsZero() {
		options = append(options, "-at", round.UTC().Format(time.RFC3339))
	}
	return commandLine(command, s.Name, options...)
}

// history returns the command that lists the runs of the job.
func (s subject) history() string {
	if s.Host != "" {
		return commandLine("job history", s.Name, "-node", s.Host)
	}
	return commandLine("job history", s.Name)
}

// runOnce returns the command that runs only this job, on a node that it allows.
func (s subject) runOnce(options ...string) string {
	if host := s.startHost(); host != "" {
		options = append(options, "-node", host)
	}
	return commandLine("run", s.Name, options...)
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

// cancelOn returns the command that cancels the runs of the job on a node, or on all nodes if node is "".
func (s subject) cancelOn(node string) string {
	if host := s.cancelHost(node); host != "" && !s.forwardsTo(host) {
		node = host
	}
	return commandLine("cancel", s.Name, "-node", cmp.Or(node, "all"))
}

func (s subject) cancelHost(node string) string {
	if node == "" && len(s.RunningOn) > 0 {
		return s.RunningOn[0].Node
	}
	return node
}

// startOn returns the command that runs the job now, with the steps after it. node is as in runOn.
func (s subject) startOn(node string) string {
	if s.Chained {
		return commandLine("chain run", s.Name)
	}
	return s.runOn(node)
}

// runOn is like runOnce, but starts the job on the node that has a condition, because a run on a
// different host would not end that condition. node may be "".
func (s subject) runOn(node string, options ...string) string {
	if s.hostOf(node) != "" {
		return commandLine("run", s.Name, append(options, "-node", node)...)
	}
	return s.runOnce(options...)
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

// suggests reports whether a condition suggests one of the subcommands.
func suggests(c *api.Condition, subcommands ...string) bool {
	return slices.ContainsFunc(subcommands, func(name string) bool { return strings.HasPrefix(c.Command, "yacron2 "+name+" ") })
}

func startsJob(c *api.Condition) bool {
	return suggests(c, "run", "repair", "chain run", "chain retry")
}

// targetOf returns the host on which the command of a condition acts, or "" if the host does not
// matter. forwarded reports whether other nodes pass the command on to that host.
func (s subject) targetOf(c *api.Condition) (host string, forwarded bool) {
	switch {
	case s.Alone, c.Code == api.CodeHostDown, c.Code == api.CodeInterrupted, c.Code == api.CodeStranded:
		return "", false
	case s.Membership.Confined && !s.PerHost && suggests(c, "repair"): // This node lacks the records for a plan.
		return s.Membership.someVoter(), false
	case s.Host != "":
		host = s.Host
	case suggests(c, "cancel"):
		host = s.cancelHost(c.Node)
	case s.onSeveralHosts() || c.Command == reload:
		host = c.Node
	case startsJob(c):
		host = s.startHost()
		startsOnOwner := !s.Lease && !s.PerHost || !suggests(c, "run", "repair")
		if host == "" && startsOnOwner && len(s.Runners) > 0 {
			host = s.Runners[0]
		}
		return host, s.forwardsTo(host)
	}
	return host, suggests(c, "job", "run", "repair", "cancel", "resume") && s.forwardsTo(host)
}

// onHost completes the advice of a condition. It adds what must happen before the command can work.
// It also adds the host on which to type the command, if this node cannot forward it.
func (s subject) onHost(c api.Condition) api.Condition {
	host, forwarded := s.targetOf(&c)
	var awaited string
	switch {
	case !startsJob(&c), strings.HasSuffix(c.Advice, afterRetries):
	case slices.ContainsFunc(s.Places, func(p Place) bool { return p.Name == host && p.Down }):
		awaited = host + " is back"
	case s.Unmatched:
		awaited = "a node matches the job"
	case s.NoQuorum && !s.PerHost:
		awaited = "the cluster has a quorum"
	}
	if awaited != "" && strings.HasSuffix(c.Advice, afterFix) {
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
