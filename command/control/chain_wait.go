package control

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/timing"
)

const (
	// roundPollInterval is how often "chain run -wait" asks for the state of its round.
	roundPollInterval = 500 * time.Millisecond
	// roundPatience is how long the agent may be unable to tell that state, for example during a restart.
	roundPatience = time.Minute
)

func isInProgress(s api.Step) bool { return s.State != "" && !s.HasEnded() }

// roundFollower prints the progress of one round.
type roundFollower struct {
	*base.Command
	node     string // whose round it is, if that is not the connected node
	firing   api.Instant
	previous map[string]api.Step // the agent's previous answer, by job
	replaced []api.Step          // see followRound; empty once the agent shows the new start
	printed  map[[2]string]bool  // by job and state
}

// followRound prints the progress of a round until all its jobs have ended. It returns an error unless the round has
// succeeded. replaced has the earlier state of the jobs that the caller has just started. The agent may show that state a
// little longer, if a different node runs them.
func followRound(ctx context.Context, c *base.Command, node string, firing api.Instant, replaced ...api.Step) error {
	f := roundFollower{Command: c, node: node, firing: firing, replaced: replaced, printed: map[[2]string]bool{}}
	for lastKnown := c.Now(); ; {
		chain, err := f.fetch(ctx)
		switch {
		case err == nil:
			lastKnown = c.Now()
			if ended := f.update(chain.Steps); ended {
				return f.result(&chain)
			}
		case !base.MayRecover(err) || c.Now().Sub(lastKnown) > roundPatience:
			return c.Explain(err).WithHint("the round may still be running: %s%s shows it", f.onRoundNode(), inRound(firing, "show", c.Job))
		}
		if err := timing.Sleep(ctx, roundPollInterval); err != nil {
			return err
		}
	}
}

var errRoundNotKnown = errors.New("the agent lacks the records of the round")

// fetch returns the round. It returns errRoundNotKnown if the agent cannot tell whether the round has ended.
func (f *roundFollower) fetch(ctx context.Context) (api.Chain, error) {
	chain, err := fetchRound(ctx, f.Command, f.node, f.firing.Time)
	_, lacksRecords := stepIn(&chain, "")
	if lacksRecords && !slices.ContainsFunc(chain.Steps, isInProgress) {
		return chain, errRoundNotKnown
	}
	if err != nil {
		return chain, err
	}
	if chain.Shows(f.replaced) { // It shows none of the new starts yet.
		return chain, errRoundNotKnown
	}
	f.replaced = nil
	return chain, nil
}

// update prints what is new in an answer of the agent, and reports whether the round has ended. An end or a wait counts
// only when two answers in a row show it, because the agent's records and its state do not change at the same time.
func (f *roundFollower) update(steps []api.Step) (ended bool) {
	ended = true
	current := make(map[string]api.Step, len(steps))
	for _, s := range steps {
		current[s.Name] = s
		before := f.previous[s.Name]
		confirmed := s.State == before.State && s.Reason == before.Reason
		ended = ended && confirmed && s.HasEnded()
		waitsForEarlierJob := s.State == api.StepWaiting && slices.ContainsFunc(s.After, func(name string) bool { return !new(current[name]).HasEnded() })
		if s.State == api.StepRetrying || (confirmed && !waitsForEarlierJob) {
			f.printOnce(s)
		}
	}
	f.previous = current
	return ended
}

// printOnce prints the state of a job, unless the job was in that state before. A job that runs or is about to start is
// not printed.
func (f *roundFollower) printOnce(s api.Step) {
	key := [2]string{s.Name, s.State}
	nothingToSay := !s.HasEnded() && s.Reason == ""
	if f.printed[key] || nothingToSay {
		return
	}
	f.printed[key] = true
	line := s.Name + " " + s.State
	if s.HasEnded() && s.Run != nil && !s.Approval {
		line += render.Prefixed(" on ", s.Node) + render.Prefixed(", took ", render.Seconds(s.Run.Duration))
	}
	f.Printf("%s\n", render.Plain(line+render.Prefixed(": ", s.Reason)))
	if s.Approval && s.State == api.StepWaiting {
		f.Hintf("%s%s continues the round", f.onRoundNode(), inRound(f.firing, "approve", s.Name))
	}
}

// result prints or returns the outcome of a round that has ended.
func (f *roundFollower) result(chain *api.Chain) error {
	i := slices.IndexFunc(chain.Steps, func(s api.Step) bool { return s.HasEndedBadly() })
	if i < 0 {
		f.Printf("The round of %s %s.\n", render.Instant(f.firing), render.Plain(goodEndText(chain)))
		return nil
	}
	step := chain.Steps[i]
	repair := inRound(f.firing, "retry", f.Job)
	if step.Approval {
		repair = inRound(f.firing, "approve", step.Name, "-again")
	}
	return base.Failf("the round of %s did not succeed: %s %s", render.Instant(f.firing), step.Name, step.State).WithHint("%s%s continues it", f.onRoundNode(), repair)
}

// goodEndText describes the end of a round in which no job has failed.
func goodEndText(chain *api.Chain) string {
	for _, s := range chain.Steps {
		if isRejected := s.Approval && s.State == api.StepSkipped && s.Run != nil; isRejected {
			return "has ended, because " + s.Name + " was rejected (onReject: skip)"
		}
	}
	return "succeeded"
}
