package core

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// The owner has started the next firing and ended the polling. The clock of the poll's node has not reached that firing.
func TestNodeOfASupersededPollCancelsTheNextPoll(t *testing.T) {
	c := hourly("await", 1)
	c.Jobs[0].Retry = Retry{Maximum: 10, Polls: true}
	poll := Work{Job: "await", Attempt: 1, Phase: Granted, Holder: 7, WasGranted: true, NoRetry: true}
	s := State{Progress: Progress{Decided: 2 * hour}, Rounds: Rounds{{Firing: hour, Work: []Work{poll}}}}
	run := c.run(&s.Rounds[0], &poll)

	for name, journal := range map[string]map[Run]*Entry{"not yet": {run: {Run: run, Result: Failed}}, "lost in a crash": nil} {
		t.Run(name, func(t *testing.T) {
			next := Plan(c, s, Input{
				Now: 2*hour - 1, Agent: Agent{Holder: 7}, Roles: map[JobID]Role{"await": Bystander}, Journal: journal,
				Facts: map[JobID]JobFacts{"await": {Ended: []Record{{Firing: hour, Attempt: 1, Result: Failed, RetryFollows: true}}}},
			}).State.Rounds[0].Work[0]

			assert.Equal(t, 2, next.Attempt, "attempt")
			assert.Equal(t, verdict{Cancelled, Superseded}, verdict{next.Result, next.Cause}, "result and cause")
		})
	}
}
