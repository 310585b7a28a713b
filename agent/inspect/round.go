package inspect

import (
	"context"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/apirecord"
	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// Round returns a round of a chain, with the steps that the token of the query may see. The round has no steps if the
// job is unknown or hidden.
func (in *Inspector) Round(ctx context.Context, q peer.RoundQuery) (api.Chain, error) {
	var sees func(job string) bool // It is nil for a token that sees all jobs.
	if q.Only != "" {
		sees = q.Only.Match
	}
	chains := in.cfg.Dispatcher.Chains
	c, _ := chains.Round(q.Job, q.At)
	fingerprints := c.Fingerprints(sees) // without the archive, as when a condition is checked
	in.dropPresumed(c)
	if q.Archived && !c.At.IsZero() && slices.ContainsFunc(c.Steps, func(s scheduler.Step) bool { return s.State == "" }) {
		records, err := in.cfg.Archive.RecordsOfRound(ctx, lists.Map(c.Steps, func(s scheduler.Step) string { return s.Job.Name }), c.At)
		if err != nil {
			return api.Chain{}, err
		}
		c, _ = chains.Round(q.Job, c.At, records...)
		in.dropPresumed(c)
	}
	c.Steps = VisibleSteps(c, q.Job, q.Only)
	if len(c.Steps) == 0 {
		return api.Chain{}, nil
	}
	round := api.Chain{Name: c.Steps[0].Job.Name, DAG: c.Steps[0].Job.DAG, Firing: api.At(c.At), Steps: lists.Map(c.Steps, apiStep)}
	for i := range round.Steps {
		step := &round.Steps[i]
		step.After = slices.DeleteFunc(slices.Clone(step.After), func(name string) bool { return !q.Only.Match(name) })
		if !c.At.IsZero() {
			step.Fingerprint = fingerprints[step.Name]
		}
	}
	if !c.At.IsZero() {
		in.addStandings(round.Steps, c.At, q.Archived)
	}
	round.Rounds = append([]api.Instant{}, lists.Map(c.Rounds, api.At)...)
	return round, nil
}

// VisibleSteps returns the steps of a chain that a token may see. name is the job or the DAG by which the token's request
// has named the chain.
func VisibleSteps(c scheduler.Chain, name string, token peer.JobPatterns) []scheduler.Step {
	if !token.Match(name) && !slices.ContainsFunc(c.Steps, func(s scheduler.Step) bool { return s.Job.DAG == name }) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(c.Steps), func(s scheduler.Step) bool { return !token.Match(s.Job.Name) })
}

// dropPresumed removes the states that follow only from absent records, if this node lacks records of that time.
func (in *Inspector) dropPresumed(c scheduler.Chain) {
	if !slices.ContainsFunc(c.Steps, func(s scheduler.Step) bool { return s.Presumed }) {
		return
	}
	coverage, err := in.cfg.Archive.Coverage()
	began := c.At.Add(time.Second) // at the latest, because a manual round is named after its whole second
	incomplete := err != nil || coverage.CatchingUp
	for _, gap := range coverage.Gaps {
		incomplete = incomplete || gap.To.After(began)
	}
	for i := range c.Steps {
		step := &c.Steps[i]
		if step.Presumed && (incomplete || coverage.Since(step.Job.Name).After(began)) {
			step.State, step.Reason = "", scheduler.LacksRecordsText
		}
	}
}

func apiStep(s scheduler.Step) api.Step {
	out := api.Step{Name: s.Job.Name, After: s.Job.After, Approval: s.Job.Approval, State: string(s.State), Reason: s.Reason, Awaiting: APIAwaiting(s.Awaiting)}
	out.NeedsApproval, out.AllDone = s.AwaitsApproval, s.Job.TriggerRule == jobspec.AllDone
	out.Parameters = lists.Map(s.Job.Parameters, APIParameter)
	out.Values = lists.Map(s.Values, func(v scheduler.StepValue) api.StepValue {
		return api.StepValue{Name: v.Name, Value: v.Value, Origin: string(v.Origin), Secret: v.IsSecret}
	})
	if s.Run != nil {
		out.Node, out.StartedAt = s.Run.Node, api.At(s.Run.StartedAt)
		if s.Run.Outcome != "" {
			out.Run = new(apirecord.Run(*s.Run))
		}
	}
	return out
}
