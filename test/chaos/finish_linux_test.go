package chaos

import (
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/yacron2/yacron2/test/chaos/judge"
	"github.com/yacron2/yacron2/test/testcluster"
)

// With +finish, a job with lostAfter and retry.interrupted fires once, and cannot succeed until all faults have ended. No
// newer firing can take its place, so each interruption must be followed by a retry. A second job, the mirror, runs on
// every node until one node has retried it. From then on, it no longer delays graceful stops.

const (
	backupJournal = "backup-journal"
	backupEndFile = "backup-may-end"
	// backupLead is the time between writing the configuration and the job's firing.
	backupLead = 25 * time.Second
	// mirrorWait is how long the mirror's retry still waits after the first power failure has ended. That is enough time
	// for onProblem to report a lost run.
	mirrorWait = 45 * time.Second
)

// backupCommand ignores SIGTERM. A killed process cannot log its end, so it keeps logging a provisional one.
const backupCommand = `cd "$` + dirVariable + `"; trap "" TERM
log() { now=$(date +%s%N) && echo "$1 $YACRON2_RUN_ID $now $2" >>` + backupJournal + `; }
log start "$YACRON2_JOB_NAME $YACRON2_FIRING $YACRON2_ATTEMPT $` + nodeVariable + `"
until [ -e ` + backupEndFile + ` ] || [ -e "$YACRON2_JOB_NAME-retried" ]; do log end 137; sleep 0.2; done
log end 0`

const mirrorCommand = `[ "$YACRON2_ATTEMPT" = 1 ] || touch "$` + dirVariable + `/$YACRON2_JOB_NAME-retried"; ` + backupCommand

// configureBackup gives all nodes the two jobs.
func (r *run) configureBackup() {
	r.must(os.WriteFile(r.file(backupJournal), nil, 0o600))
	firing := now().Add(backupLead)
	backup := object{
		"name": judge.BackupJob, "command": backupCommand, "onMissed": judge.RunOnce,
		"schedule":  fmt.Sprintf("%d %d %d * * * *", firing.Second(), firing.Minute(), firing.Hour()),
		"lostAfter": judge.LostAfter.Seconds(), "killTimeout": judge.KillTimeout.Seconds(),
		"onFailure": object{"retry": object{"maximumRetries": 100, "maximumDelay": judge.RetryDelay.Seconds(), "interrupted": true}},
	}
	delay := (r.setup.RetryLimit() + mirrorWait).Seconds()
	mirror := object{
		"name": judge.MirrorJob, "command": mirrorCommand, "onMissed": judge.RunOnce, "clusterPolicy": "EveryNode",
		"schedule": backup["schedule"], "killTimeout": judge.KillTimeout.Seconds(),
		"onFailure": object{"retry": object{"maximumRetries": 100, "initialDelay": delay, "maximumDelay": delay, "interrupted": true}},
	}
	for _, n := range r.cluster.Nodes {
		// All other jobs end within the shutdownTimeout.
		n.WriteFile("backup.yaml", toJSON(object{"shutdownTimeout": 10, "jobs": []object{backup, mirror}}))
	}
}

// attemptsOf returns the attempts of the backup or the mirror.
func (r *run) attemptsOf(job string) []judge.Run {
	runs, err := readJournal(r.file(backupJournal))
	r.must(err)
	return slices.DeleteFunc(runs, func(run judge.Run) bool { return run.Job != job })
}

// backupNode returns the node of the newest attempt. It waits for the first one.
func (r *run) backupNode() string {
	testcluster.EventuallyWithin(r.t, backupLead+testcluster.Patience, "the backup starts", func() error {
		return testcluster.Expect("started", len(r.attemptsOf(judge.BackupJob)) > 0, true)
	})
	runs := r.attemptsOf(judge.BackupJob)
	return runs[len(runs)-1].Node
}

// withInterruptions precedes a plan with faults of the backup's node. In a cluster, the other nodes must retry the backup
// while each fault lasts.
func (p planner) withInterruptions(plan []step) (steps []step) {
	kinds, length := []judge.Kind{judge.Cut, judge.PowerOff}, p.setup.RetryLimit()+time.Second
	if p.setup.single() {
		kinds, length = []judge.Kind{judge.Stop, judge.PowerOff}, 12*time.Second
	}
	beat, _ := p.setup.beat()
	var at time.Duration
	for _, i := range p.Perm(len(kinds)) {
		steps = append(steps, step{at: at, length: length, fault: kinds[i], atBackup: true, waits: true})
		at += (length + p.setup.Failover).Truncate(beat) + 2*beat
	}
	for _, s := range plan {
		s.at += at
		steps = append(steps, s)
	}
	return steps
}
