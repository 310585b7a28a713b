package history

import "slices"

// A job with "poll" can run hundreds of times before it has a result. Its polls have their own lists, so they displace
// only other polls. Queries for the recent runs leave them out, and queries about a firing include them.
// Skipped runs are kept in the same lists.

// IsPoll reports whether the run has ended without a result, and the job is polled again.
func (r *Run) IsPoll() bool { return r.Outcome != "" && r.Outcome != Skipped && !r.PollUntil.IsZero() }

// IsCheck reports whether a user has run a polling job without a firing, and the answer was "not yet". Such a run says
// nothing about the job's health.
func (r *Run) IsCheck() bool { return r.Code == NotReady && r.Firing.IsZero() && r.Trigger == "manual" }

// ShownOutcome returns the outcome for users. A poll that was lost keeps the Outcome Lost, so that a better record can
// replace it, but is shown like any other poll.
func (r *Run) ShownOutcome() Outcome {
	if r.IsPoll() {
		return NotYet
	}
	return r.Outcome
}

// pollList names the list of a job's polls.
func pollList(job string) string { return job + pollSuffix }

const pollSuffix = "\x01"

// runLists returns all lists that can have ended runs of a job, for one host's own job or with "" for none.
func runLists(job, host string) [4]string {
	return [4]string{job, hostList(job, host), pollList(job), hostList(pollList(job), host)}
}

// Polls returns the recent polls and skipped runs of a job on any node, oldest first. The runs must not be changed.
func (h *DB) Polls(job string) []*Run { return h.polls(job, "") }

// Polls returns the node's recent polls and skipped runs of a job.
func (h Host) Polls(job string) []*Run { return h.polls(job, h.node) }

func (h *DB) polls(job, nodeFilter string) []*Run {
	h.mu.RLock()
	defer h.mu.RUnlock()
	list, others := pollList(job), h.records.others.runs
	all := slices.Concat(h.records.own.runs.of(list), others.of(list), others.of(hostList(list, nodeFilter)))
	all = slices.DeleteFunc(all, func(k *record[Run]) bool {
		return nodeFilter != "" && !h.ranOn(k, nodeFilter)
	})
	slices.SortFunc(all, compareEnds)
	return refs(all)
}

// OpenPolls returns the newest poll of each firing that has no result among a job's recent runs. All lists are oldest
// first.
func OpenPolls(polls, runs []*Run) (open []*Run) {
	kept := DefaultLimits().RunsPerJob
	for i, poll := range polls {
		resultMayBeDropped := len(runs) >= kept && poll.FinishedAt.Before(runs[len(runs)-kept].FinishedAt)
		if poll.IsPoll() && !resultMayBeDropped && !slices.ContainsFunc(polls[i+1:], poll.isContinuedBy) && !slices.ContainsFunc(runs, poll.isContinuedBy) {
			open = append(open, poll)
		}
	}
	return open
}

// isContinuedBy reports whether other is a later attempt of the same firing.
func (r *Run) isContinuedBy(other *Run) bool {
	switch {
	case !other.Firing.Equal(r.Firing), r.isOwnFiring() && other.Node != r.Node:
		return false
	case r.Firing.IsZero():
		return other.FinishedAt.After(r.FinishedAt)
	}
	return other.AttemptID().Compare(r.AttemptID()) > 0
}
