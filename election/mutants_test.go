package election

import (
	"testing"
	"time"

	"pgregory.net/rapid"
)

// mutants are voters and claimants that each break one rule. The simulation is worth
// something only if it catches every one of them.
func mutants() map[string]rules {
	const longAgo = 10_000 * time.Hour
	uptime := func(more time.Duration) func(*Votes, VoterContext, ClaimRequest) Ballot {
		return func(v *Votes, c VoterContext, r ClaimRequest) Ballot {
			c.Clock.Uptime += more
			return v.Evaluate(c, r)
		}
	}
	return map[string]rules{
		"no fence":                    {judge: uptime(longAgo)},
		"fence without clock skew":    {judge: uptime(ClockSkew)},
		"vote twice":                  {judge: judgeTwice},
		"majority one short":          {tallySize: func(n int) int { return n - 2 }},
		"closed firings forgotten":    {pruned: func(v *Votes) { clear(v.closed) }},
		"closed range too short":      {pruned: func(v *Votes) { widen(v, -1) }},
		"closed range too wide":       {pruned: func(v *Votes) { widen(v, 2) }},
		"unsettled votes forgotten":   {forgetUnsettled: true},
		"next number without a proof": {unproven: true},
		"answer before the sync":      {answerBeforeSync: true},
		"claim again what was run":    {forgetConsumed: true},
		"one-shot granted unrecorded": {judge: judgeUnrecorded},
	}
}

// widen moves the ends of all closed ranges by some seconds.
func widen(v *Votes, by int64) {
	for job, ranges := range v.closed {
		for i := range ranges {
			ranges[i].From -= by
			ranges[i].To += by
		}
		v.closed[job] = ranges
	}
}

// judgeTwice grants what another process holds.
func judgeTwice(v *Votes, c VoterContext, r ClaimRequest) Ballot {
	b := v.Evaluate(c, r)
	for i := range b.Answers {
		if b.Answers[i].Refusal == RefusedTaken {
			b.Answers[i] = Answer{}
		}
	}
	return b
}

// judgeUnrecorded forgets each grant of a one-shot.
func judgeUnrecorded(v *Votes, c VoterContext, r ClaimRequest) Ballot {
	b := v.Evaluate(c, r)
	kept := b.Cast[:0]
	for _, vote := range b.Cast {
		if !vote.Firing.Reboot() {
			kept = append(kept, vote)
		}
	}
	b.Cast = kept
	return b
}

// caught returns the first of up to n scenarios in which the simulation sees the
// mutant, because a firing runs twice or not at all; -1 if it never does.
func caught(r rules, n int) int {
	kinds := []*rapid.Generator[scenario]{
		rapid.Custom(drawScenario), rapid.Custom(drawStepBack), rapid.Custom(drawRestarts), rapid.Custom(drawOutage),
	}
	for i := range n {
		sc := kinds[i%len(kinds)].Example(i)
		w := simulate(sc, r)
		if len(w.doubled()) > 0 && !sc.crashes() || len(w.scheduledDoubles()) > 0 || sc.Outage && len(w.missing()) > 0 {
			return i
		}
	}
	return -1
}

func TestSimulationCatchesMutants(t *testing.T) {
	for name, r := range mutants() {
		t.Run(name, func(t *testing.T) {
			if i := caught(r, 600); i < 0 {
				t.Error("not caught")
			} else {
				t.Logf("caught in scenario %d", i)
			}
		})
	}
}
