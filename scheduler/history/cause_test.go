package history

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestCauseSaysWhereTheCommandHasStopped(t *testing.T) {
	for want, failure := range map[string]RuleFailure{
		"exited with code 3": {Rule: FailsNonzeroReturn},
		"exited with code 3; stopped at its first failure":            {Rule: FailsNonzeroReturn, Stopped: true},
		"exited with code 3; stopped at its first failure, in line 7": {Rule: FailsNonzeroReturn, Stopped: true, Line: 7},
	} {
		r := Run{ExitCode: new(3), Failure: failure}
		assert.Equal(t, want, r.Cause(), "cause")
		assert.Equal(t, "exited with code 3", WithoutStop(r.Cause()), "cause without the stop")
	}
}
