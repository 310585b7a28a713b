package api

import (
	"context"
	"slices"
	"time"
)

// RepairQuery selects the failed and missed firings of a RepairPlan. If it selects one job of a chain, it selects the chain.
type RepairQuery struct {
	Selection
	// From and To are times in RFC 3339 format, or dates, which mean whole days in each job's time zone. Both are included.
	// Without From, the plan covers the problems that are open now. To defaults to now.
	From, To string
	// Node limits the plan to the jobs that each host runs for itself, and to that host.
	Node string
	// Lost includes work that may have been done. Paused includes the firings that a pause has skipped, and without From,
	// it adds each job's last pause to the plan.
	Lost, Paused bool
	// Latest plans only the newest firing of each job. The earlier firings get the state RepairEarlier.
	Latest bool
}

// RepairPlan is the response to GET /repair.
type RepairPlan struct {
	Work []RepairWork `json:"work"` // by job, host and first firing; must not be nil when encoded
	// Dismissals has what Client.Dismiss needs to dismiss all of Work that is Dismissible.
	Dismissals []Dismissal `json:"dismissals,omitempty"`
	// Dismissed is set if the plan leaves out firings or runs because they were dismissed.
	Dismissed bool `json:"dismissed,omitempty"`
	// Latest repeats RepairQuery.Latest, which version 0.11 ignores.
	Latest bool `json:"latest,omitempty"`
	// Gaps lists the periods for which the agent lacks records, so that it may have overlooked failures.
	Gaps []AuditPeriod `json:"gaps,omitempty"`
	// Notes has other things that the user should know, such as the nodes that are down.
	Notes []string `json:"notes,omitempty"`
}

// RunsJobRepeatedly reports whether the plan repairs several firings of one job.
func (p *RepairPlan) RunsJobRepeatedly() bool {
	firings := make(map[[2]string]int)
	return slices.ContainsFunc(p.Work, func(w RepairWork) bool {
		firings[[2]string{w.Job, w.Host}] += len(w.Firings)
		return firings[[2]string{w.Job, w.Host}] > 1
	})
}

// The values of RepairWork.State. Only RepairReady is repaired. Later versions may add states.
const (
	RepairReady       = "ready"
	RepairNeedsLost   = "needs-lost"   // the work may have been done
	RepairNeedsPaused = "needs-paused" // a pause has skipped the firings
	RepairNeedsHost   = "needs-host"   // the connected node cannot start the job, or lacks records that others may have
	RepairNeedsUser   = "needs-user"   // a person must supply a value, decide an approval, or say where the round continues
	RepairNeedsAccess = "needs-access" // the token does not cover the whole chain
	RepairNoRecords   = "no-records"   // the agent cannot tell what has happened to the firings
	RepairInProgress  = "in-progress"  // the work is running, or will be retried
	RepairRepeating   = "repeating"    // an earlier repair or repeat is in progress, which the later firings must wait for
	RepairApproval    = "approval"     // a repeated round waits for a decision
	RepairCancelled   = "cancelled"
	RepairRejected    = "rejected"
	RepairJobPaused   = "paused"
	RepairJobDisabled = "disabled"
	RepairUnscheduled = "unscheduled" // the present schedule lacks the firings
	RepairManual      = "manual"      // a run without a firing has failed
	RepairEarlier     = "earlier"     // with RepairQuery.Latest: to be dismissed once the newest firing is repaired
)

// RepairLeftAlone begins the RepairWork.Action of all states but RepairReady and RepairRepeating. The reason follows.
const RepairLeftAlone = "not repeated: "

// RepairWork lists the firings of a job or the rounds of a chain for which the plan is the same.
type RepairWork struct {
	Job    string `json:"job"`            // for a chain, its first job
	Host   string `json:"host,omitempty"` // set if each host of a cluster runs the job for itself
	State  string `json:"state"`
	Action string `json:"action"` // in words
	// Reason says why the firings are not repaired. It is absent in version 0.11.
	Reason string `json:"reason,omitempty"`
	// Steps lists the jobs that have failed or were missed, and at which the repair begins.
	Steps []string `json:"steps,omitempty"`

	Count int     `json:"count"`
	More  bool    `json:"more,omitempty"` // further firings follow, because the size of a plan is limited
	First Instant `json:"first"`          // for RepairManual, the start of the run
	Last  Instant `json:"last"`

	Dismissible bool           `json:"dismissible,omitempty"`
	Firings     []RepairFiring `json:"firings,omitempty"` // oldest first; only for RepairReady and RepairRepeating
}

// RepairFiring is a firing that can be repaired.
type RepairFiring struct {
	Firing Instant  `json:"firing"`
	RunIDs []string `json:"run_ids,omitempty"` // the runs that have failed; absent for a missed firing
	// Fingerprint identifies what the agent knew about the firing. It is valid for ten minutes.
	Fingerprint string `json:"fingerprint"`
}

// Dismissal says that nobody will repair some failures and missed firings of a job, or of a chain.
type Dismissal struct {
	Job  string `json:"job"`
	Host string `json:"host,omitempty"` // as in RepairWork
	// First and Last are the oldest and the newest firing. They are absent if only manual runs are dismissed.
	First Instant `json:"first,omitzero"`
	Last  Instant `json:"last,omitzero"`
	// UpTo is the time of the newest dismissed result. Later failures are reported as usual.
	UpTo   Instant `json:"up_to"`
	Manual bool    `json:"manual,omitempty"` // runs without a firing are included
	Paused bool    `json:"paused,omitempty"` // firings that a pause has skipped are included
	Note   string  `json:"note,omitempty"`

	// The agent sets By and At.
	By string  `json:"by,omitempty"`
	At Instant `json:"at,omitzero"`
}

// RepairPlan returns the firings that have failed or were missed, and what a repair would do about them. It changes nothing.
func (c *Client) RepairPlan(ctx context.Context, q RepairQuery) (RepairPlan, error) {
	flag := func(on bool) string {
		if on {
			return "true"
		}
		return ""
	}
	path := withQuery("/repair", "from", q.From, "to", q.To, "node", q.Node, "lost", flag(q.Lost), "paused", flag(q.Paused),
		"latest", flag(q.Latest))
	return get[RepairPlan](ctx, c, q.addTo(path))
}

// Repair starts one of the firings of some work in a RepairPlan. If the firing may have been started since the plan was made,
// nothing starts, and the error has the code CodeChanged. If the result lacks Together, only the first of Steps has started.
func (c *Client) Repair(ctx context.Context, work *RepairWork, f RepairFiring) (Start, error) {
	params := []string{"node", work.Host, "if_unchanged", f.Fingerprint}
	for _, step := range work.Steps[1:] {
		params = append(params, "with", step)
	}
	action := "firings/" + f.Firing.UTC().Format(time.RFC3339) + "/repair"
	return post[Start](ctx, c, jobPath(work.Steps[0], action, params...), nil)
}

// Dismiss stores one of the Dismissals of a RepairPlan, to which the caller has added a Note.
func (c *Client) Dismiss(ctx context.Context, d Dismissal) error {
	_, err := post[Dismissal](ctx, c, jobPath(d.Job, "dismiss", "node", d.Host), d)
	return err
}
