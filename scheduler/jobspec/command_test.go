package jobspec

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestStandardErrorCountsIfTheExitCodeDoesNot(t *testing.T) {
	job := Job{Command: Command{Line: "a"}}
	assert.True(t, job.FailureRules().ProducesStderr, "the rule by default")
	job.StatesStderrRule = true
	assert.False(t, job.FailureRules().ProducesStderr, "the rule if the file turns it off")
}
