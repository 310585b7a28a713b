//go:build unix

package agentsim

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
)

func TestLeaderThatIsCutOffDoesNotShowItsUnconfirmedDecision(t *testing.T) {
	jobs := []object{
		{"name": "dump", "schedule": "* * * * *", "command": "0"},
		{"name": "gate", "after": []string{"dump"}, "approval": true},
	}
	for _, decision := range []string{api.Approve, api.Reject} {
		playJobs(t, places[1], jobs, func(f *fleet) {
			sleepUntilSecond(time.Second)
			leader := f.leader()
			defer leader.disconnect()()
			err := leader.running.call(http.MethodPost, "/jobs/gate/decision", api.DecisionRequest{Decision: decision}, nil)
			require.ErrorContains(f.t, err, "has not confirmed the decision")

			gate := get[api.Chain](leader, "/jobs/gate/chain").Steps[1]
			assert.Equal(f.t, api.StepWaiting, gate.State, "state after %s", decision)
			assert.Contains(f.t, gate.Reason, "cannot confirm the decision", "reason after %s", decision)
		})
	}
}
