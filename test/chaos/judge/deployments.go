package judge

import (
	"slices"
	"time"
)

// killedByDeployment reports whether a node was killed and replaced between from and to, without its name and dataDir.
func (e *Evidence) killedByDeployment(node string, from, to time.Time) bool {
	return e.Setup.Deploys && e.hit(node, from, to, Wipe)
}

// recordMayBeDeleted reports whether the only copy of a record may have been deleted with a dataDir. A lease store holds
// only the newest records of a node, so even a graceful deployment can lose what the other nodes could not read in time.
func (e *Evidence) recordMayBeDeleted(node string, made time.Time) bool {
	return e.hit(node, made, e.To, Wipe) || e.deletedBeforeSharing(node, made)
}

// deletedBeforeSharing reports whether a node has lost its dataDir, and a fault may have kept the other nodes from reading
// one of its records first.
func (e *Evidence) deletedBeforeSharing(node string, made time.Time) bool {
	others := filter(e.Setup.Nodes, func(n string) bool { return n != node })
	read := e.sharedBy(made).Add(slack)
	allCouldRead := len(e.healthy(others, made, read)) == len(others) && !e.unsettled(node, made, read, silences...)
	return e.wipedAfter(node, made) && !allCouldRead
}

// endedWithoutRecord reports whether a step has made its last attempt or got its decision in a round, on a node of a
// lease backend whose record of that may have been deleted.
func (e *Evidence) endedWithoutRecord(j Job, round time.Time) bool {
	ran := slices.ContainsFunc(e.attempts(j, round, anyNode), func(r Run) bool {
		isLast := r.succeeded() || r.Attempt > j.Retries
		return isLast && !r.End.IsZero() && e.recordMayBeDeleted(r.Node, r.End)
	})
	decided := slices.ContainsFunc(e.Requests, func(q Request) bool {
		return q.Job == j.Name && q.Firing.Equal(round) && q.Error == "" && e.recordMayBeDeleted(q.Node, q.Done)
	})
	return e.Setup.Deploys && e.Setup.Store != "" && (ran || decided)
}

// coverMayBeDeleted reports whether a run-once job has made up for a firing on a node whose record of that may have been
// deleted. Such a firing is not reported, so that record is the only one.
func (e *Evidence) coverMayBeDeleted(j Job, firing time.Time) bool {
	if !e.Setup.Deploys || j.OnMissed != RunOnce {
		return false
	}
	runs := e.runsOf(j.Name)
	next := slices.IndexFunc(runs, func(r Run) bool { return r.Firing.After(firing) })
	return next >= 0 && runs[next].Start.After(firing.Add(j.Deadline)) && e.deletedBeforeSharing(runs[next].Node, runs[next].Start)
}

// endedByDeployment reports whether a deployment has killed an attempt, and the record of that loss may have been deleted
// on the node of the retry.
func (e *Evidence) endedByDeployment(attempt, retry Run) bool {
	killed := attempt.End.IsZero() && e.killedByDeployment(attempt.Node, attempt.Start, retry.Start)
	return killed && e.deletedBeforeSharing(retry.Node, retry.Start)
}
