package chaos

import (
	"fmt"
	"time"

	"github.com/yacron2/yacron2/test/chaos/judge"
)

// The checker keeps starting past firings of a Forbid job and a Replace job, as "run -at" and "run -from" do. The rules
// about the other jobs do not allow such runs, so these two jobs have their own journal.

const (
	backfillJournal = "backfill-journal"
	// A past firing and the current firing that has waited for it both end long before the next firing is due.
	pastRunTime    = 2 * time.Second
	currentRunTime = time.Second
)

// firstPastFiring is the first of the consecutive firings that the checker starts.
var firstPastFiring = judge.EndOfPast.AddDate(-1, 0, 0)

// hasBackfills reports whether a setup has the backfilled jobs. Their rule makes no exceptions for the previous version,
// wrong clocks and failing disks, like the rules about the pipeline.
func (s setup) hasBackfills() bool { return s.Pipeline }

// backfilledJobs returns the jobs whose past firings the checker starts, if a setup has them.
func (s setup) backfilledJobs() (jobs []object) {
	if !s.hasBackfills() {
		return nil
	}
	// Replace can stop a run while it writes its first line. The signal then kills date, and must wait for that line.
	command := fmt.Sprintf(`cd "$%s"
log() { until t=$(date +%%s%%N); do :; done; echo "$1 $YACRON2_RUN_ID $t $2" >>%s; }
trap 'stopped=1' TERM
log start "$YACRON2_JOB_NAME $YACRON2_FIRING $YACRON2_ATTEMPT $%s"
trap 'log end %d; exit %[4]d' TERM
[ -z "$stopped" ] || kill $$
case $YACRON2_FIRING in %d-*) sleep %g & ;; *) sleep %g & ;; esac
wait; trap "" TERM; log end 0`,
		dirVariable, backfillJournal, nodeVariable, judge.Terminated, firstPastFiring.Year(), pastRunTime.Seconds(), currentRunTime.Seconds())
	for _, job := range judge.BackfilledJobs {
		jobs = append(jobs, object{
			"name": job.Name, "clusterPolicy": judge.Leader, "concurrencyPolicy": job.ConcurrencyPolicy, "command": command,
			"schedule": fmt.Sprintf("*/%g * * * * * *", judge.BackfilledPeriod.Seconds()),
		})
	}
	return jobs
}

// backfill starts a past firing of each job near each current firing, through changing nodes. The past firings alternate
// between starting just before the current firing is due, and starting during its run.
func (r *run) backfill() {
	const period = judge.BackfilledPeriod
	offsets := []time.Duration{-pastRunTime / 2, currentRunTime / 2}
	due := now().Truncate(period).Add(period)
	for turn := 0; ; turn++ {
		select {
		case <-r.ctx.Done():
			return
		case <-time.After(time.Until(due.Add(offsets[turn%len(offsets)]))):
		}
		due = due.Add(period)
		nodes := r.operable(r.setup.Nodes)
		if len(nodes) == 0 {
			continue
		}
		for _, job := range judge.BackfilledJobs {
			q := judge.Request{Action: judge.Backfill, Job: job.Name, Firing: firstPastFiring.Add(time.Duration(turn) * period), Again: true}
			r.background.Go(func() { _ = r.send(nodes[turn/len(offsets)%len(nodes)], q) }) // The agent may refuse the start.
		}
	}
}
