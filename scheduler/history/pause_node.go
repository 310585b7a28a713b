package history

import (
	"encoding/json"
	"errors"
	"slices"
)

// NodePauseKind is the Annotation.Kind with which a node shows its own pause of a job to other nodes. The data is a
// Pause, or empty after a resume. An annotation without a job invalidates all earlier annotations of its node, because
// the node may have lost its pauses along with its data. No scheduling decision depends on these annotations.
const NodePauseKind = "node-pause"

// PauseEverywhere returns the pause of a job that is in force on all nodes, or nil.
func (h *DB) PauseEverywhere(job string, labels map[string]string) *Pause {
	h.mu.RLock()
	defer h.mu.RUnlock()
	if p, _ := h.Pauses.everywhere(job, labels); p.Active(h.now()) {
		return new(p)
	}
	return nil
}

// NodePauses returns the pauses of a job that are in force on single nodes, by node. self is the name of this node.
func (h *DB) NodePauses(job, self string) map[string]Pause {
	annotations := h.pauseAnnotations(job)
	h.mu.RLock()
	defer h.mu.RUnlock()
	own, paused := h.Pauses.own[job]
	if !paused && len(annotations) == 0 {
		return nil
	}
	pauses := make(map[string]Pause)
	for _, n := range annotations {
		p := pauseIn(n)
		if n.Node != self && p.Active(h.now()) && !h.Pauses.cluster[job].resumedAfter(p.Since) {
			pauses[n.Node] = p
		} else {
			delete(pauses, n.Node)
		}
	}
	if own.Active(h.now()) {
		pauses[self] = own
	}
	return pauses
}

// NodePausePeriods returns the periods in which one node had its own pause of a job. self is the name of this node. For
// other nodes, only the last pause is known. If that pause was resumed, only its end is known.
func (h *DB) NodePausePeriods(job, node, self string) (periods []Span) {
	if node == self {
		h.mu.RLock()
		defer h.mu.RUnlock()
		periods = slices.Clone(h.Pauses.ended[job])
		if own, paused := h.Pauses.own[job]; paused {
			periods = append(periods, own.Period())
		}
		return periods
	}
	for _, n := range h.pauseAnnotations(job) {
		switch p := pauseIn(n); {
		case n.Node != node:
		case p.Job == "":
			periods = []Span{{Last: n.At}}
		default:
			periods = []Span{p.Period()}
		}
	}
	return periods
}

// ShowPauses writes an annotation for each job whose pause on this node differs from the node's newest annotation.
func (h *DB) ShowPauses(self string, jobs ...string) error {
	var errs []error
	if !slices.ContainsFunc(h.Annotations(NodePauseKind, ""), func(n Annotation) bool { return n.Node == self }) {
		errs = append(errs, h.SetAnnotation(Annotation{Kind: NodePauseKind, Node: self}))
	}
	for _, job := range jobs {
		var newest Annotation
		for _, n := range h.pauseAnnotations(job) {
			if n.Node == self {
				newest = n
			}
		}
		shown := pauseIn(newest)
		own, paused := h.NodePauses(job, self)[self]
		annotation := Annotation{Kind: NodePauseKind, Job: job, Node: self}
		switch {
		case paused && !own.Since.Equal(shown.Since):
			annotation.Data, _ = json.Marshal(own) // Encoding times and text cannot fail.
			errs = append(errs, h.SetAnnotation(annotation))
		case !paused && shown.Active(h.now()):
			errs = append(errs, h.SetAnnotation(annotation))
		}
	}
	return errors.Join(errs...)
}

// pauseAnnotations returns each node's annotation about its pause of a job. It omits annotations from data directories
// that were lost.
func (h *DB) pauseAnnotations(job string) []Annotation {
	h.mu.RLock()
	defer h.mu.RUnlock()
	isAfter := func(reset, k *record[Annotation]) bool {
		if reset.replicaID == k.replicaID {
			return reset.number > k.number
		}
		return isNewerValue(reset, k, h.now())
	}
	isLost := func(k *record[Annotation]) bool {
		return slices.ContainsFunc(h.annotations.of(NodePauseKind, ""), func(reset *record[Annotation]) bool {
			return reset.value.Node == k.value.Node && isAfter(reset, k)
		})
	}
	return values(slices.DeleteFunc(slices.Clone(h.annotations.of(NodePauseKind, job)), isLost))
}

// pauseIn returns the pause in an annotation; zero if it has none.
func pauseIn(n Annotation) Pause {
	var p Pause
	if len(n.Data) == 0 || json.Unmarshal(n.Data, &p) != nil {
		return Pause{}
	}
	return p
}
