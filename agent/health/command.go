package health

import (
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/shell"
)

const (
	afterFix = "Once the cause is fixed"
	ifGone   = "If the node is gone for good"
	members  = "yacron2 members"
	reload   = "yacron2 reload"
)

// commandLine returns a command with one argument, which may look like an option.
func commandLine(command, argument string, options ...string) string {
	words := slices.Concat([]string{argument}, options)
	if strings.HasPrefix(argument, "-") {
		words = slices.Concat(options, []string{"--", argument})
	}
	return "yacron2 " + command + " " + shell.Join(words...)
}

// inRound returns a command for the job in a round, or in the newest one if that is zero.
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
func (s subject) runOnce() string {
	if s.Host != "" {
		return commandLine("job run", s.Name, "-node", s.Host)
	}
	mayBeRefusedHere := len(s.Nodes) > 0 || s.Excluded
	if mayBeRefusedHere && len(s.Runners) > 0 {
		return commandLine("job run", s.Name, "-node", s.Runners[0])
	}
	return commandLine("job run", s.Name)
}

// startOn returns the command that runs the job now, with the steps after it. node is as in runOn.
func (s subject) startOn(node string) string {
	if s.Chained {
		return commandLine("chain run", s.Name)
	}
	return s.runOn(node)
}

// runOn is runOnce for a finding on a node, which may be "". A run on another host would not end that finding.
func (s subject) runOn(node string) string {
	needsNode := s.PerHost && !s.Alone && node != ""
	if needsNode {
		return commandLine("job run", s.Name, "-node", node)
	}
	return s.runOnce()
}

// onHost says where to type the command of a condition, if this node cannot pass it on to the host.
func (s subject) onHost(c api.Condition) api.Condition {
	host := s.Host
	if host == "" && (s.onSeveralHosts() || c.Command == reload) {
		host = c.Node
	}
	passedOn := strings.HasPrefix(c.Command, "yacron2 job ") && !s.Unconnected
	hostIsGone := c.Code == api.CodeHostDown || c.Code == api.CodeInterrupted || c.Code == api.CodeStranded
	if host != "" && host != s.Self && !passedOn && !hostIsGone {
		c.Advice += ", on " + host
	}
	return c
}
