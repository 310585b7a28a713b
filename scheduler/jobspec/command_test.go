package jobspec

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/scheduler/run"
)

// A run lacks the option if the machine has no suitable shell, or if an agent of 0.10 has started it.
func TestStandardErrorCountsIfARunLacksPipefail(t *testing.T) {
	job := Job{Command: Command{Line: "a | b", Pipefail: run.PipefailInPipeline}, FailsWhen: FailsWhen{NonzeroReturn: true}}
	assert.False(t, job.FailureRules(run.PipefailInPipeline).ProducesStderr, "the rule with pipefail")
	assert.True(t, job.FailureRules(run.NoPipefail).ProducesStderr, "the rule without pipefail")
}

func TestStandardErrorCountsIfTheExitCodeDoesNot(t *testing.T) {
	job := Job{Command: Command{Line: "a"}}
	assert.True(t, job.FailureRules(run.NoPipefail).ProducesStderr, "the rule by default")
	job.StatesStderrRule = true
	assert.False(t, job.FailureRules(run.NoPipefail).ProducesStderr, "the rule if the file turns it off")
}
