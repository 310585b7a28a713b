// Package chaos is the outside checker. It runs real agents with all features at once, injects faults that
// a seed determines, and collects what the jobs wrote, what a webhook received and what each node's API
// shows. Package judge compares that with the manual.
//
// It uses only the binary, configuration files, signals and package api, so it can check any version. It
// needs Linux, and root only for some setups. "make chaos" runs it; see test/README.md.
//
// # Phases
//
// The checker demands that work gets done, so a run alternates between two kinds of phases, with calm in between:
//
//   - In a burst, faults follow each other closely and overlap. Bursts take a sixth of the time on a cluster without
//     options, and up to three fifths otherwise. One burst in six of the longer kind is an outage of the majority.
//   - A long fault affects one node, and outlasts the backend's failover. From the end of the failover until the end of
//     the fault, every firing and retry must start, unless the job's own settings or a user's request prevent it. A
//     record of the miss is not enough.
//
// The failover may take 6 seconds on gossip, 12 on etcd and Kubernetes, and 25 on Consul. It may take 7 seconds longer
// on a gossip link that has had a false alarm, and 24 seconds longer if a node is only slow. When the node returns,
// firings within two seconds of the return are not demanded. If the machine is too busy to run the checker on time,
// that counts as a fault of all nodes.
//
// Each run prints how many cases each rule has judged. A run of three minutes fails if the rule "not-run" or "no-retry" has judged
// nothing.
//
// # Jobs and checks
//
// Every firing needs a process or a record. The checker asks the nodes about each firing without a result, and the reason of
// each skip must have been true: a pause, a different run, a failure, or a change of the chain. The record of a skip may be
// absent only if a disk can have lost it.
//
// "yacron2 audit" must find nothing on any node. After the faults, no problem may stay open, except that of a job that
// still fails. Every cluster also has spread jobs, and retries that must leave their node.
//
// One chain polls and passes random values between nodes, and the checker repeats each of its rounds that stops. A step
// must get the value of its own round's last attempt or not start, and every round must get done. The simulation's
// "values" scenarios and TestValuesSurviveFaults in test/agentsim check the same rule.
//
// The checker also keeps starting past firings of a Forbid job and a Replace job, just before a current firing is due
// and during its run. The current firing must still run, and must not be terminated. These two jobs and the chain with
// values are omitted with +clock, +volatile, +soak and faults of disks.
//
// One job fails whenever a file exists, and the checker keeps running "yacron2 repair" through two nodes at once. A
// firing may start again only after it has failed. It also tries to dismiss every fifth firing. After the faults, the
// checker adds -lost. Every other firing must then succeed, unless all nodes of a lease store decline it because of gaps in
// their records. TestRepairWorksAnHourAfterAGap in test/agentsim checks that such a refusal ends. The standing that the nodes
// report for each firing must agree with what the job has written. This job is omitted in the same setups, and where nodes
// lose their disks or drop packets. TestRepairsFinishEachFiringOnce in test/agentsim also checks chains, Forbid and EveryNode.
//
// Two jobs have the keys if, finally and alertAfter. Their commands must start exactly when their conditions have held. A
// complete cleanup must follow each command unless the node loses its disk, and may be repeated only after a crash. These
// jobs are omitted with +upgrade, +clock, +volatile, +soak and faults of disks.
//
// Runs of three minutes, the default, also check onProblem, except with +tiny, +volatile and +soak. One job hangs, a
// step is retried forever, the receiver answers with errors, and the sending node loses its secret. Every gap in a
// job's successes that outlasts its grace period by two minutes must have produced a message, and every problem must
// end after the repair. These rules use only what the jobs wrote and what the receiver accepted. The two minutes
// exclude the time in which the receiver fails, there is no quorum, or no healthy voter has the secret. The hanging job
// has its own route, which must get the messages about that job and no others. The step is silenced for the first 90
// seconds, and must be reported only afterwards.
//
// # Options
//
// The test guide lists all options of a setup. These have further faults and checks:
//
//   - +rename: In the first long fault, the node that is cut off gets the files long before the others. The rules treat
//     all names of a job as one job.
//   - +finish: A job with lostAfter and retry.interrupted fires once. Its node is cut off and loses power for about a
//     minute each, before the usual faults. On gossip, the option includes +workers, and the job's worker also loses
//     all nodes but one voter. The attempts must not overlap, each retry must start while the fault lasts, and the last
//     attempt must succeed. In a cluster, the only remaining agent is then restarted while it delays PreferLeader
//     firings, which must still run. An EveryNode job is interrupted too, and must succeed on every node. In runs of
//     three minutes without a store, it must not be reported as lost while its retry waits.
//   - +confined: Two further nodes are confined workers without an address. They get jobs of each kind, and must not
//     get those that they may not run. In the first long fault, the worker with the jobs keeps only one voter just
//     after it was granted a firing. That firing must be recorded as missed, and its Forbid and Replace jobs must run
//     elsewhere within 30 seconds. In the second, the worker has round trips of 3.3 seconds.
package chaos
