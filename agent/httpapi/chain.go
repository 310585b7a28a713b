package httpapi

import (
	"net/http"
	"slices"
	"time"
	"unicode/utf8"

	"github.com/yacron2/yacron2/agent/apirecord"
	"github.com/yacron2/yacron2/agent/inspect"
	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// chain shows a round of the chain to which a job belongs.
func (h *jobRoutes) chain(w response, r *http.Request) error {
	p := paramsOf(r)
	at, archived := p.time("at", time.Time{}), p.bool("archive", false)
	if p.err != nil {
		return p.err
	}
	c, _ := h.dispatcher.Chains.Round(jobName(r), at)
	fingerprints := c.Fingerprints(tokenOf(r).filter()) // without the archive, as when a condition is checked
	h.dropPresumed(c)
	if archived && !c.At.IsZero() && slices.ContainsFunc(c.Steps, func(s scheduler.Step) bool { return s.State == "" }) {
		records, err := h.archive.RecordsOfRound(r.Context(), each(c.Steps, func(s scheduler.Step) string { return s.Job.Name }), c.At)
		if err != nil {
			return err
		}
		c, _ = h.dispatcher.Chains.Round(jobName(r), c.At, records...)
		h.dropPresumed(c)
	}
	if c.Steps = visibleSteps(r, c); len(c.Steps) == 0 {
		return errNotFound
	}
	answer := api.Chain{Name: c.Steps[0].Job.Name, DAG: c.Steps[0].Job.DAG, Firing: api.At(c.At), Steps: each(c.Steps, apiStep)}
	for i := range answer.Steps {
		answer.Steps[i].After = visibleNames(r, answer.Steps[i].After)
		if !c.At.IsZero() {
			answer.Steps[i].Fingerprint = fingerprints[answer.Steps[i].Name]
		}
	}
	answer.Rounds = append([]api.Instant{}, each(c.Rounds, api.At)...)
	return w.json(answer)
}

// dropPresumed removes the states that follow only from absent records, if this node lacks records of that time.
func (h *jobRoutes) dropPresumed(c scheduler.Chain) {
	if !slices.ContainsFunc(c.Steps, func(s scheduler.Step) bool { return s.Presumed }) {
		return
	}
	coverage, err := h.archive.Coverage()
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
	out := api.Step{Name: s.Job.Name, After: s.Job.After, Approval: s.Job.Approval, State: string(s.State), Reason: s.Reason, Awaiting: inspect.APIAwaiting(s.Awaiting)}
	out.NeedsApproval, out.AllDone = s.AwaitsApproval, s.Job.TriggerRule == jobspec.AllDone
	out.Parameters = each(s.Job.Parameters, inspect.APIParameter)
	out.Values = each(s.Values, func(v scheduler.StepValue) api.StepValue {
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

// startChain starts a round of a chain.
func (h *controlRoutes) startChain(w response, r *http.Request) error {
	at, firsts, err := h.dispatcher.Chains.NewRound(jobName(r))
	if err == nil {
		err = h.checkFirstJobs(r.Context(), firsts)
	}
	if err != nil {
		answer, err := peer.StartResult("", err)
		return h.respondStart(w, r, answer, err)
	}
	starts := each(firsts, func(job *jobspec.Job) peer.RunRequest {
		return peer.RunRequest{Job: job.Name, Firing: at, NewRound: true}
	})
	return h.startAll(w, r, starts...)
}

// alwaysJSON answers in JSON, errors too, whatever the client has asked for.
func alwaysJSON(next handlerFunc) handlerFunc {
	return func(w response, r *http.Request) error {
		r.Header.Set("Accept", "application/json")
		return next(w, r)
	}
}

// decision approves or rejects a round of a job.
func (h *controlRoutes) decision(w response, r *http.Request) error {
	return h.decide(w, r, jobName(r), time.Time{})
}

// taskDecision is decision for a task of a DAG. The key of a run is the instant of its round.
func (h *controlRoutes) taskDecision(w response, r *http.Request) error {
	at, err := time.Parse(time.RFC3339, r.PathValue("key"))
	if err != nil || at.IsZero() {
		return badRequest("the run key must be the timestamp of its round, such as 2026-01-31T06:00:00Z")
	}
	task := jobName(r) + "." + r.PathValue("id")
	if !tokenOf(r).sees(task) {
		return errNotFound
	}
	return h.decide(w, r, task, at)
}

// decide decides on the round at an instant; if that is zero, on the round that the body names.
func (h *controlRoutes) decide(w response, r *http.Request, name string, at time.Time) error {
	request, err := readBody[struct {
		api.DecisionRequest
		Firing *api.Instant `json:"firing"` // nil: absent or null
	}](r.Body, "decision, reason, by, firing, again and if_unchanged")
	switch {
	case err != nil:
		return err
	case request.Decision != api.Approve && request.Decision != api.Reject:
		return badRequest("decision must be approve or reject")
	case utf8.RuneCountInString(request.Reason) > maxPauseNote, utf8.RuneCountInString(request.By) > maxPauseBy:
		return badRequest("the reason field is limited to 500 characters, and the by field to 100")
	case request.Firing == nil:
	case request.Firing.IsZero():
		return badRequest("firing" + notZeroTime)
	case at.IsZero():
		at = request.Firing.Time
	}
	at, err = h.dispatcher.Chains.Decide(r.Context(), scheduler.Approval{Job: name, Sees: tokenOf(r).filter(), At: at, Granted: request.Decision == api.Approve,
		By: tokenOf(r).author(request.By), Reason: request.Reason, Again: request.Again, IfUnchanged: request.IfUnchanged})
	h.actions.keep(r, api.Action{Action: request.Decision, Job: name, Firing: api.At(at), Claimed: request.By, Detail: request.Reason}, jobError(name, err))
	return h.actions.respondEmpty(w, r, name, err)
}
