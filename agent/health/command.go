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

// start returns the command that runs the job now, with the steps after it.
func (s subject) start() string {
	if s.Chained {
		return commandLine("chain run", s.Name)
	}
	return s.runOnce()
}

// runOnce returns the command that runs only this job, on a node that it allows.
func (s subject) runOnce() string {
	if s.Host != "" {
		return commandLine("job run", s.Name, "-node", s.Host)
	}
	if len(s.Nodes) > 0 && len(s.Runners) > 0 {
		return commandLine("job run", s.Name, "-node", s.Runners[0])
	}
	return commandLine("job run", s.Name)
}

// onHost says where to type the command of a condition, if this node cannot pass it on to the job's host.
func (s subject) onHost(c api.Condition) api.Condition {
	passedOn := strings.HasPrefix(c.Command, "yacron2 job ") && !s.Unconnected
	if s.Remote && !passedOn {
		c.Advice += ", on " + s.Host
	}
	return c
}
