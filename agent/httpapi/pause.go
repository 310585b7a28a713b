package httpapi

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/yacron2/yacron2/agent/inspect"
	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/jobset"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
)

// Bounds of a pause. It always ends, so that a forgotten job runs again.
const (
	longestPause = 30 * 24 * time.Hour
	maxPauseNote = 500 // characters
	maxPauseBy   = 100
)

// pauseRoutes pause and resume jobs.
type pauseRoutes struct {
	local      localNode
	catalog    catalog
	dispatcher *scheduler.Dispatcher
	history    inspect.History
	peers      *peer.Client
	planned    *plannedRoutes
	actions    actionLog
	events     *Events
}

// pause suspends a job for a time, on this node or on all.
func (h *pauseRoutes) pause(w response, r *http.Request) error {
	p, err := newPause(r, jobName(r))
	switch {
	case err != nil:
		return err
	case clusterScope(r):
		return h.replicatePause(w, r, p, false, "")
	case h.local.otherNode(r) != "":
		err = h.forward(r, p, false)
	default:
		err = h.pauseHere(r, p)
	}
	if !history.InEffect(err) {
		return err
	}
	answer := inspect.APIPause(&p)
	answer.Warning = notStoredWarning(err, "pause")
	return w.json(answer)
}

// pauseHere pauses a job on this node. After a *history.NotStoredError, the pause is in effect.
func (h *pauseRoutes) pauseHere(r *http.Request, p history.Pause) error {
	err := h.dispatcher.PauseJob(p)
	if !history.InEffect(err) {
		return jobError(p.Job, err)
	}
	h.actions.record(r, pauseAction(p, false, h.local.Name()), nil)
	h.events.PauseChanged(p, false)
	return err
}

// notStoredWarning returns the warning for a *history.NotStoredError, or "" for any other result.
func notStoredWarning(err error, change string) string {
	if unstored, ok := errors.AsType[*history.NotStoredError](err); ok {
		return "the " + change + " lasts until the agent stops, because it cannot be stored: " + unstored.Err.Error()
	}
	return ""
}

// forward pauses a job on the other node that a request names, or resumes it there if over is true. After a
// *history.NotStoredError, the change is in effect.
func (h *pauseRoutes) forward(r *http.Request, p history.Pause, over bool) error {
	node := h.local.otherNode(r)
	if _, ok := h.catalog.find(r, p.Job); !ok {
		return errNotFound
	}
	if err := h.local.checkConnected(node); err != nil {
		return err
	}
	refusal, err := h.peers.PauseOn(r.Context(), node, p, over)
	switch {
	case !history.InEffect(err):
		err = unconfirmed(err.Error())
	case refusal != "":
		err = conflict("node " + node + ": " + refusal)
	default:
		h.actions.record(r, pauseAction(p, over, node), nil)
		return err
	}
	h.actions.record(r, pauseAction(p, over, node), err)
	return err
}

// newPause returns the pause that a request asks for.
func newPause(r *http.Request, job string) (history.Pause, error) {
	p, err := readPause(r.Body, time.Now().UTC().Round(0))
	p.Job, p.By = job, tokenOf(r).author(p.By)
	return p, err
}

// pauseMatching pauses all jobs that match a pattern and have some labels, on all nodes.
func (h *pauseRoutes) pauseMatching(w response, r *http.Request) error {
	pattern, err := pausePattern(r)
	if err != nil {
		return err
	}
	warning, err := h.catalog.checkTarget(tokenOf(r), pattern, "")
	if err != nil {
		return err
	}
	p, err := newPause(r, pattern)
	if err != nil {
		return err
	}
	p.Pattern = true
	return h.replicatePause(w, r, p, false, warning)
}

// resumeMatching undoes pauseMatching for the same pattern and labels.
func (h *pauseRoutes) resumeMatching(w response, r *http.Request) error {
	pattern, err := pausePattern(r)
	if err != nil {
		return err
	}
	return h.replicatePause(w, r, history.Pause{Job: pattern, Pattern: true, Since: time.Now().UTC().Round(0), By: tokenOf(r).name}, true, "")
}

// progress says whether the jobs of a pause on all nodes are idle. For a limited token, the pauses of other jobs do not exist.
func (h *pauseRoutes) progress(w response, r *http.Request) error {
	p := paramsOf(r)
	subject, isPattern := p.Get("name"), !p.Has("name")
	if isPattern {
		subject = jobset.Target{Pattern: p.pattern(), Labels: p.selection("match").Labels}.String()
	}
	p.require(isPattern || !p.Has("match") && !p.Has("label"), "name cannot be combined with match or label")
	if p.err != nil {
		return p.err
	}
	if tokenOf(r).seesTarget(subject) {
		if progress, inForce := h.catalog.PauseProgress(r.Context(), subject, isPattern); inForce {
			return w.json(progress)
		}
	}
	return conflict("no such pause is in force on all nodes")
}

// pausePattern returns the targetText of the parameters match and label.
func pausePattern(r *http.Request) (string, error) {
	p := paramsOf(r)
	if !p.Has("label") || p.Has("match") {
		p.pattern()
	}
	selection := p.selection("match")
	p.require(len(selection.Patterns) <= 1, "each pattern is a pause of its own, and needs its own request")
	if p.err != nil {
		return "", p.err
	}
	return targetText(tokenOf(r), p.Get("match"), selection.Labels)
}

// replicatePause pauses jobs on all nodes, or resumes them there if over is true. warning is added to the answer.
func (h *pauseRoutes) replicatePause(w response, r *http.Request, p history.Pause, over bool, warning string) error {
	known := h.catalog.anyName(func(name string) bool { return name == p.Job })
	if !p.Pattern && !known && !(over && h.isPausedByName(p.Job)) {
		return errNotFound
	}
	if err := h.local.checkCanChangeAllNodes(); err != nil {
		return err
	}
	unreached, err := h.changeAllNodes(r, p, over)
	if errors.Is(err, history.ErrTooManyPauses) {
		return conflict(err.Error() + ": resume some jobs, or replace many pauses with a single pattern and a short note: yacron2 pause -match")
	}
	if !history.InEffect(err) {
		return jobError(p.Job, err)
	}
	h.actions.record(r, pauseAction(p, over, ""), nil)
	answer := api.ClusterPause{Unreached: unreached, Warning: notStoredWarning(err, "change")}
	if answer.Warning != "" && h.local.Config().Cluster != nil {
		answer.Warning += "; the other nodes that have received it keep their own copies"
	}
	if !over {
		p.Everywhere = true
		answer.Pause = inspect.APIPause(&p)
		answer.Pause.Warning = answer.Warning
	}
	answer.Warning = joinWarnings(warning, answer.Warning)
	return w.json(answer)
}

// isPausedByName reports whether a job has a pause of its own, which can be ended even if the job was removed. A pattern
// does not count, because it also matches a misspelled name.
func (h *pauseRoutes) isPausedByName(job string) bool {
	pauses := h.history.PausesEverywhere(job, nil)
	if p, ok := h.history.Pause(job); ok {
		pauses = append(pauses, p)
	}
	return slices.ContainsFunc(pauses, func(p history.Pause) bool { return !p.Pattern })
}

// changeAllNodes replicates a pause or its end, even if the client disconnects. The end also applies to the planned pauses of
// the same job or pattern that have begun.
func (h *pauseRoutes) changeAllNodes(r *http.Request, p history.Pause, over bool) (unreached []string, err error) {
	unreached, err = h.peers.Pause(context.WithoutCancel(r.Context()), p, over, tokenOf(r).targetFilter())
	if over && history.InEffect(err) {
		h.planned.endBegun(r, history.PlannedPeriod{Kind: history.PlannedPause, Match: p.Job, Pattern: p.Pattern})
	}
	return unreached, err
}

// checkCanChangeAllNodes returns an error if a pause or a silence from this node would not apply correctly elsewhere.
func (n localNode) checkCanChangeAllNodes() error {
	if reason := n.CutOff(); reason != "" {
		return conflict("nothing was changed, because no other node can be reached: " + reason)
	}
	if n.View().WrongClock() {
		return conflict("the clock of this node differs from those of the other nodes, so the change would apply at the wrong time: ask another node, or synchronize the clock")
	}
	return nil
}

// resume ends the pause of a job, on this node or on all.
func (h *pauseRoutes) resume(w response, r *http.Request) error {
	name := jobName(r)
	end := history.Pause{Job: name, Since: time.Now().UTC().Round(0), By: tokenOf(r).name}
	if clusterScope(r) {
		return h.replicatePause(w, r, end, true, "")
	}
	if h.local.otherNode(r) != "" {
		err := h.forward(r, end, true)
		if warning := notStoredWarning(err, "change"); warning != "" {
			return conflict("node " + h.local.otherNode(r) + ": " + warning)
		} else if err != nil {
			return err
		}
		return w.send(http.StatusOK, "application/octet-stream", nil)
	}
	err := h.dispatcher.ResumeJob(name)
	if errors.Is(err, scheduler.ErrPausedEverywhere) && h.local.Config().Cluster == nil { // there are no other nodes
		_, err = h.changeAllNodes(r, end, true)
	}
	if unstored, ok := errors.AsType[*history.NotStoredError](err); ok {
		err = fmt.Errorf("the job is resumed only until the agent restarts, because the change cannot be stored: %w", unstored.Err)
	}
	if err == nil {
		h.events.PauseChanged(end, true)
	}
	h.actions.keep(r, pauseAction(end, true, h.local.Name()), jobError(name, err))
	return h.actions.respondEmpty(w, r, name, err)
}

// pauseAction describes a pause, or its end if over is true. node is "" for all nodes.
func pauseAction(p history.Pause, over bool, node string) api.Action {
	a := api.Action{At: api.At(p.Since), Action: "resume", Job: p.Job, Target: node, Claimed: p.By}
	if p.Pattern {
		target := jobset.TargetOf(p.Job)
		a.Job, a.Match, a.Labels = "", target.Pattern, api.LabelsOf(target.Labels)
	}
	if node == "" {
		a.Detail = "on all nodes"
	}
	if !over {
		a.Action, a.Detail = "pause", strings.TrimSuffix(strings.TrimSpace(a.Detail+" until "+p.Until.Format(time.RFC3339))+": "+p.Note, ": ")
	}
	return a
}

// readPause reads the body of a request, which may be empty. The pause begins now, and has no job yet.
func readPause(body io.Reader, now time.Time) (history.Pause, error) {
	request, err := readBody[api.PauseRequest](body, "seconds or until, note and by, or empty")
	if err != nil {
		return history.Pause{}, err
	}
	until, err := periodEnd(now, request.Seconds, request.Until, longestPause)
	if err != nil {
		return history.Pause{}, err
	}
	return history.Pause{Since: now, Until: until, Note: request.Note, By: request.By}, checkNoteAndAuthor(request.Note, request.By)
}

// checkNoteAndAuthor checks the lengths of the texts of a pause or a silence.
func checkNoteAndAuthor(note, by string) error {
	switch {
	case utf8.RuneCountInString(note) > maxPauseNote:
		return badRequest("the note is too long: 500 characters at most")
	case utf8.RuneCountInString(by) > maxPauseBy:
		return badRequest("the field by is too long: 100 characters at most")
	}
	return nil
}
