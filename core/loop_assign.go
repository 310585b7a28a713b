package core

import (
	"maps"
	"slices"
)

// forwardAssignmentRequests passes each assignment request to the state named after its job, and starts an
// update of that state.
func (l *Loop) forwardAssignmentRequests() {
	for _, request := range l.assignmentRequests {
		_, answered := l.touch(request.Chain).assignedFirings[Mark{request.Job, request.Firing}]
		t := l.touch(assignmentKey(request.Chain, request.Job))
		if !answered && !slices.Contains(t.assignmentRequests, request) {
			t.assignmentRequests = append(t.assignmentRequests, request)
			t.changed = true
		}
	}
	l.assignmentRequests = nil
	for _, t := range l.touched {
		if len(t.assignmentRequests) > 0 {
			l.review(&t.trackedKey, func() bool { return true })
		}
	}
}

// returnAssignmentAnswers passes the answers in a stored decision to the chains that have asked. It also drops the
// answers for the rounds that the decision has closed.
func (l *Loop) returnAssignmentAnswers(t *trackedChain) {
	d := t.decision
	for i, assigned := range d.AssignmentAnswers {
		request := t.assignmentRequests[i]
		asker := l.touch(request.Chain)
		put(&asker.assignedFirings, Mark{request.Job, request.Firing}, assigned)
		asker.changed = true
	}
	t.assignmentRequests = slices.Delete(t.assignmentRequests, 0, len(d.AssignmentAnswers))
	if len(t.requests) == 0 { // A backfill needs its assignment before its round exists.
		maps.DeleteFunc(t.assignedFirings, func(m Mark, _ bool) bool { return d.State.Rounds.At(m.At) == nil })
	}
}
