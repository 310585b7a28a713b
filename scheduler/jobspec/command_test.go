package jobspec

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/scheduler/run"
)

// A run lacks the option if the machine has no suitable shell, or if an agent of 0.10 has started it.
func TestStandardErrorCountsIfARunLacksPipefail(t *testing.T) {
	job := Job{Command: Command{Line: "a | b", Pipefail: run.PipefailInPipeline}}
	assert.False(t, job.FailureRules(run.PipefailInPipeline).ProducesStderr, "the rule with pipefail")
	assert.True(t, job.FailureRules(run.NoPipefail).ProducesStderr, "the rule without pipefail")
}
