package httpapi

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/inspect"
	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
)

// A silence always ends, so that a forgotten problem is reported again.
const (
	defaultSilence = time.Hour
	longestSilence = 90 * 24 * time.Hour
)

// silenceRoutes list, create and end silences.
type silenceRoutes struct {
	local   localNode
	catalog catalog
	peers   *peer.Client
	planned *plannedRoutes
	actions actionLog
	now     func() time.Time
	durable bool // the agent has a dataDir
}

// list serves the silences that are in effect. A limited token gets only the silences that can affect its jobs.
func (h *silenceRoutes) list(w response, r *http.Request) error {
	t := tokenOf(r)
	shown := []api.Silence{}
	for _, s := range h.catalog.Silences().Active {
		if !t.sees(s.Match) {
			if !h.catalog.mayAffect(t, s.Match) {
				continue
			}
			s.Note = "" // It may be about other jobs.
		}
		shown = append(shown, s)
	}
	return w.json(shown)
}

// mayAffect reports whether a pattern covers a job of a token. An empty pattern stands for the jobs of a host.
func (c catalog) mayAffect(t *token, pattern string) bool {
	return pattern == "" || c.anyName(func(job string) bool { return t.sees(job) && history.Match(pattern, job) })
}

// checkPatternAndNodeExist returns an error if a pattern matches no job, or if a node is unknown. Both may be "".
func (c catalog) checkPatternAndNodeExist(pattern, node string) error {
	if pattern != "" && !c.anyName(func(job string) bool { return history.Match(pattern, job) }) {
		return bareError(http.StatusNotFound, "no job matches "+quoteName(pattern))
	}
	if node != "" && !c.KnowsHost(node) {
		return bareError(http.StatusNotFound, "no node "+quoteName(node)+" is known; this node is "+quoteName(c.local.Name()))
	}
	return nil
}

// silence creates or replaces a silence.
func (h *silenceRoutes) silence(w response, r *http.Request) error {
	request, err := readBody[api.SilenceRequest](r.Body, "match, node, seconds, note and by")
	if err != nil {
		return err
	}
	s, err := h.newDecision(r, request.Match, request.Node)
	if err != nil {
		return err
	}
	length, err := silenceLength(request.Seconds)
	if err != nil {
		return err
	}
	if err := checkNoteAndAuthor(request.Note, request.By); err != nil {
		return err
	}
	if err := h.catalog.checkPatternAndNodeExist(s.Match, s.Node); err != nil {
		return err
	}
	s.Until = s.Since.Add(length)
	s.Note = request.Note
	s.By = tokenOf(r).author(request.By)
	return h.replicate(w, r, s)
}

func silenceLength(seconds *float64) (time.Duration, error) {
	switch {
	case seconds == nil:
		return defaultSilence, nil
	case *seconds < 1 || *seconds > longestSilence.Seconds():
		return 0, badRequest("seconds must be 1 to 7776000, which is 90 days")
	}
	return time.Duration(*seconds * float64(time.Second)), nil
}

// unsilence ends a silence early.
func (h *silenceRoutes) unsilence(w response, r *http.Request) error {
	request, err := readBody[api.UnsilenceRequest](r.Body, "match and node")
	if err != nil {
		return err
	}
	end, err := h.newDecision(r, request.Match, request.Node)
	if err != nil {
		return err
	}
	isNamed := func(s api.Silence) bool { return s.Match == end.Match && s.Node == end.Node }
	if !slices.ContainsFunc(h.catalog.Silences().Active, isNamed) {
		return bareError(http.StatusNotFound, "no silence has exactly this pattern and node")
	}
	return h.replicate(w, r, end)
}

func (h *silenceRoutes) newDecision(r *http.Request, match, node string) (history.Silence, error) {
	decision := history.Silence{Match: match, Node: node, Since: h.now().UTC().Truncate(time.Millisecond)}
	return decision, checkPatternAndNode(tokenOf(r), match, node)
}

// checkPatternAndNode checks the pattern and the node of a request, which must not reach beyond the jobs of the token.
func checkPatternAndNode(t *token, match, node string) error {
	switch {
	case t.jobs != "" && (match == "" || !t.sees(match)):
		return errLimited
	case match == "" && node == "":
		return badRequest("the body needs match, node or both")
	case match != "" && !election.Printable(match, maxPattern):
		return badRequest("the job name pattern must have at most 256 printable characters")
	case node != "" && !election.Printable(node, history.MaxName):
		return badRequest("the node name must have at most 256 printable characters")
	}
	return nil
}

// replicate applies a decision on all nodes, even if the client disconnects.
func (h *silenceRoutes) replicate(w response, r *http.Request, decision history.Silence) error {
	if err := h.local.checkCanChangeAllNodes(); err != nil {
		return err
	}
	result, err := h.peers.Silence(context.WithoutCancel(r.Context()), decision, tokenOf(r).filter())
	if err != nil {
		return conflict(err.Error() + "; end some silences, or use one pattern with a short note")
	}
	h.actions.record(r, silenceAction(decision), nil)
	if decision.Until.IsZero() {
		h.planned.endBegun(r, history.PlannedPeriod{Kind: history.PlannedSilence, Match: decision.Match, Node: decision.Node})
		return w.json(result)
	}
	result.Silence = new(inspect.APISilence(decision))
	if !h.durable && h.local.Config().Cluster == nil {
		result.Warning = "the silence lasts only until the agent stops, because the agent has no dataDir"
	}
	return w.json(result)
}

func silenceAction(s history.Silence) api.Action {
	a := api.Action{Action: "unsilence", Match: s.Match, Target: s.Node, Claimed: s.By}
	if !s.Until.IsZero() {
		a.Action = "silence"
		a.Detail = "until " + s.Until.Format(time.RFC3339)
	}
	if s.Note != "" {
		a.Detail += ": " + s.Note
	}
	return a
}
