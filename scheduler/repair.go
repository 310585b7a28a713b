package scheduler

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/ledger"
)

var (
	// ErrRepairOutdated refuses a repair, because the firing may have been started since the plan was made.
	ErrRepairOutdated = errors.New("the firing may have been started since the plan was made")
	// ErrHalted refuses a dismissal, which would hide that the job no longer runs.
	ErrHalted = errors.New("onlyIfLastSucceeded halts the job until a run succeeds, so its failure cannot be dismissed")
)

const (
	// RepeatsKept is how long the state of a chain remembers a Repeat.
	RepeatsKept = time.Duration(core.RepeatsKept) * time.Millisecond
	// repairPlanLife is how long a RepairCondition is valid. It must be much shorter than RepeatsKept.
	repairPlanLife = 10 * time.Minute
	// RecordsSettle is how long a node that has caught up with the cluster may still lack the record of a start.
	RecordsSettle = ledger.RecordsSettle
)

// RepairCondition says what the planner of a repair knew about a firing. Its JSON form is sent to other nodes.
type RepairCondition struct {
	PlannedAt time.Time `json:"planned_at"`
	KnownUpTo time.Time `json:"known_up_to,omitzero"` // see core.Request
	// Done and Trials are as in core.Request, with the names of the jobs.
	Done   []string `json:"done,omitempty"`
	Trials []string `json:"trials,omitempty"`
}

// Repair is like StartFiring with again, but returns ErrRepairOutdated if it could repeat work that has succeeded.
func (d *Dispatcher) Repair(ctx context.Context, name string, at time.Time, c RepairCondition, o StartOptions, with ...string) (runID string, err error) {
	if d.now().Sub(c.PlannedAt) > repairPlanLife {
		return "", ErrRepairOutdated
	}
	names := d.plan.names()
	return d.manual.start(ctx, name, core.Request{
		Action: core.Backfill, Firing: millis(at), Again: true, With: names.IDs(with),
		IsRepair: true, KnownUpTo: millis(c.KnownUpTo), Done: names.IDs(c.Done), Trials: names.IDs(c.Trials),
	}, o)
}

// Repeat says that a user has recently requested some firings of a span. At is the history.Run.RepeatedAt of the newest request.
type Repeat struct {
	history.Span
	At        time.Time
	LeftNoRun bool // as in core.Repeat
}

// RecentRepeats returns the recent requests for the past firings of a job whose state this node follows. It also returns
// RepairCondition.KnownUpTo for all other firings. The caller must read the history after the call.
func (d *Dispatcher) RecentRepeats(job string) (repeats []Repeat, knownUpTo time.Time) {
	d.mu.Lock()
	defer d.mu.Unlock()
	e := d.plan.configured(job)
	if e == nil || e.chain == nil {
		return nil, time.Time{}
	}
	recorded, state := d.now(), d.loop.State(e.chain.key())
	if e.chain.lane == sharedLane {
		recorded = recorded.Add(-RecordsSettle)
	}
	for _, r := range state.Repeats {
		repeats = append(repeats, Repeat{history.Span{First: timeOf(r.First), Last: timeOf(r.Last)}, timeOf(r.At), r.LeftNoRun})
	}
	return repeats, timeOf(state.KnownUpTo(millis(recorded)))
}

// HasCaughtUp reports whether this node has the records of all nodes that it reaches.
func (d *Dispatcher) HasCaughtUp() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.manual.hasCaughtUp()
}

// Dismiss stores a dismissal for all jobs of a job's chain. It returns ErrUnknownJob or ErrHalted, or an error of the history.
func (d *Dispatcher) Dismiss(name string, dismissal history.Dismissal) error {
	data, err := json.Marshal(dismissal)
	if err != nil {
		return err
	}
	notes, err := d.dismissalNotes(name, data)
	for _, note := range notes {
		err = errors.Join(err, d.history.AddAnnotation(note))
	}
	d.history.Replica.AwaitStored()
	return err
}

func (d *Dispatcher) dismissalNotes(name string, data []byte) (notes []history.Annotation, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	e := d.plan.configured(name)
	if e == nil || e.chain == nil {
		return nil, ErrUnknownJob
	}
	_, nodeFilter := d.plan.recentOf(e.chain)
	state, kind := d.loop.State(e.chain.key()), history.DismissalKindOf(nodeFilter)
	for _, member := range e.chain.members {
		if d.roles.haltedByFailure(member, &state) {
			return nil, ErrHalted
		}
		notes = append(notes, history.Annotation{
			Kind: kind, Job: member.name, Node: d.node(), HostJob: member.job.Local, EntryID: member.job.EntryID, At: d.now(), Data: data,
		})
	}
	return notes, nil
}

// dismissals returns the recent dismissals that apply to the firings of a job which this node follows.
func (p *jobTable) dismissals(e *trackedJob) history.Dismissals {
	recent, nodeFilter := p.recentOf(e.chain)
	return history.ReadDismissals(recent.Annotations(history.DismissalKindOf(nodeFilter), e.name))
}
