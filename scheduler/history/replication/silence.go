package replication

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler/history"
)

// Silences are replicated like cluster-wide pauses. A node sends each decision at once, and repeats all decisions in
// each page and whenever two nodes compare their records.

const (
	// maxSilences is how many silences can be in effect. On small pages, their size is the tighter limit.
	maxSilences = 100
	// limitedShare is the divisor of both limits for a client that is limited to some jobs.
	limitedShare = 4
)

// ErrTooManySilences means that a further silence could not be shared with all nodes.
var ErrTooManySilences = errors.New("there is no room for another silence")

// SharedSilence says how far a decision on a silence has been replicated.
type SharedSilence struct {
	Decision  history.Silence
	Acked     []string // the processes that have applied the decision
	DiskError error    // why this node could not store the decision; it is in effect nevertheless
}

// IsOn reports whether a page of this node contains the decision.
func (s *SharedSilence) IsOn(page []byte) bool {
	text, err := json.Marshal(s.Decision)
	return err == nil && bytes.Contains(page, text)
}

// Silence creates or ends a silence on all nodes. Unreachable nodes follow when they reconnect. The only error is
// ErrTooManySilences. owns is as in Pause.
func (r *Replicator) Silence(ctx context.Context, decision history.Silence, owns func(pattern string) bool) (SharedSilence, error) {
	shared, err := r.decideSilence(decision, owns)
	if err != nil {
		return shared, err
	}
	r.page.hurry()
	shared.Acked = r.tellAll(ctx, message{Silences: []history.Silence{shared.Decision}}, func(out reply) bool { return out.MergedSilences })
	return shared, nil
}

// tellAll sends a decision to all reachable nodes, and returns the processes that have applied it.
func (r *Replicator) tellAll(ctx context.Context, m message, isApplied func(reply) bool) (acked []string) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	var mu sync.Mutex
	lists.Parallel(r.reachable(), func(_ int, other Peer) {
		if out, err := r.ask(ctx, other.Process, m); err == nil && isApplied(out) {
			mu.Lock()
			defer mu.Unlock()
			acked = append(acked, other.Process)
		}
	})
	return acked
}

// decideSilence stores a decision if it is within the limits. Ending a silence is always possible.
func (r *Replicator) decideSilence(decision history.Silence, owns func(pattern string) bool) (shared SharedSilence, err error) {
	r.pauses.deciding.Lock()
	defer r.pauses.deciding.Unlock()
	db := r.cfg.History.Silences()
	if !decision.Until.IsZero() {
		others := slices.DeleteFunc(db.Active(), decision.SameSubject)
		if err := checkSilenceLimits(append(others, decision), owns, r.stateLimit()); err != nil {
			return shared, err
		}
		if !r.hasRoomFor(decision, owns) {
			return shared, fmt.Errorf("%w: %s", ErrTooManySilences, fullText)
		}
	}
	shared.Decision, shared.DiskError = db.Set(decision)
	return shared, nil
}

// checkSilenceLimits returns an error unless the active silences fit into a quarter of a message of limit bytes.
func checkSilenceLimits(active []history.Silence, owns func(pattern string) bool, limit int) error {
	room := limit / 4
	if len(active) > maxSilences || size(active) > room {
		return fmt.Errorf("%w: the limits are %d silences and %d bytes in total", ErrTooManySilences, maxSilences, room)
	}
	if owns == nil {
		return nil
	}
	own := slices.DeleteFunc(active, func(s history.Silence) bool { return !owns(s.Match) })
	if len(own) > maxSilences/limitedShare || size(own) > room/limitedShare {
		return fmt.Errorf("%w for a token that is limited to some jobs", ErrTooManySilences)
	}
	return nil
}

// mergeSilences applies the decisions of another node. It passes any change on to this node's page, which may outlive
// the page of the other node, and to the confined workers.
func (r *Replicator) mergeSilences(theirs []history.Silence) {
	theirs = slices.DeleteFunc(theirs, malformedSilence)
	if len(theirs) == 0 || !r.cfg.History.Silences().Merge(theirs) {
		return
	}
	r.page.hurry()
	r.remindAll()
}

func malformedSilence(s history.Silence) bool {
	return !election.Printable(s.Match+s.Node, 2*maxName) || len(s.Note)+len(s.By)+len(s.EntryID) > maxText
}
