package chaos

import (
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/yacron2/yacron2/test/chaos/judge"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// With +finish, a job with lostAfter and retry.interrupted fires once, and cannot succeed until all faults have ended. No
// newer firing can take its place, so each interruption must be followed by a retry. A second job, the mirror, runs on
// every node until one node has retried it. From then on, it no longer delays graceful stops.

const (
	backupJournal = "backup-journal"
	backupEndFile = "backup-may-end"
	// backupLead is the time between writing the configuration and the job's firing.
	backupLead = 35 * time.Second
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

// addFinish adds +finish to a setup. On gossip, the backup runs on workers, because one of three voters has a majority
// as long as it reaches any other voter.
func (s *setup) addFinish() {
	s.finish = true
	if s.gossip() {
		s.addWorkers()
	}
}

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
	if r.setup.hasWorkers() {
		backup["nodes"] = []string{tag}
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

// withInterruptions precedes a plan with faults of the backup's node, and with a restart during the wait for the store.
func (p planner) withInterruptions(plan []step) (steps []step) {
	beat, _ := p.setup.beat()
	var at time.Duration
	add := func(phase []step) { steps = append(steps, p.delayed(phase, at)...) }
	addAndRecover := func(phase ...step) {
		add(phase)
		at += (phase[0].length + p.setup.Failover).Truncate(beat) + 2*beat
	}
	interruptions := p.interruptions()
	for _, i := range p.Perm(len(interruptions)) {
		s := interruptions[i]
		s.atBackup, s.waits = true, true
		addAndRecover(s)
	}
	if !p.setup.single() {
		addAndRecover(p.restartDuringWait()...)
	}
	add(plan)
	return steps
}

// interruptions returns the faults of the backup's node. In a cluster, the other nodes must retry the backup while each
// fault lasts. On gossip, that includes a cut after which one voter still hears the node.
func (p planner) interruptions() []step {
	if p.setup.single() {
		const length = 12 * time.Second
		return []step{{fault: judge.Stop, length: length}, {fault: judge.PowerOff, length: length}}
	}
	length := p.setup.RetryLimit() + time.Second
	powerOff := step{fault: judge.PowerOff, length: length}
	if !p.setup.gossip() {
		return []step{{fault: judge.Cut, length: length}, powerOff}
	}
	length += judge.FalseAlarmDelay
	return []step{{fault: judge.Cut, length: length}, powerOff, {fault: judge.Cut, length: length, spares: p.shuffledVoters()[0]}}
}

// restartDuringWait leaves one voter alone, and restarts its agent while PreferLeader firings wait for the store. The first
// step is the outage. It outlasts the deadlines of those firings, so that no other node can start them.
func (p planner) restartDuringWait() []step {
	const outage = 40 * time.Second
	survivor := p.shuffledVoters()[0]
	others := slices.DeleteFunc(slices.Clone(p.setup.Nodes), func(name string) bool { return name == survivor })
	steps := []step{{fault: judge.Kill, nodes: others, length: outage}}
	restart := step{at: judge.NoticeTime + time.Second, fault: judge.Kill, nodes: []string{survivor}, length: time.Second}
	if p.setup.Store != "" {
		steps = append(steps, step{fault: judge.StoreDown, nodes: p.setup.Nodes, length: outage - time.Second})
	} else if p.IntN(2) == 0 {
		restart.fault = judge.Stop
	}
	return append(steps, restart)
}

// shuffledVoters returns the nodes that begin with a vote.
func (p planner) shuffledVoters() []string {
	return slices.DeleteFunc(p.shuffled(), func(name string) bool { return slices.Contains(p.setup.Workers, name) })
}
