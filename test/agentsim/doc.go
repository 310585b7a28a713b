// Package agentsim runs whole agents in simulated time, with faults, reloads and requests that a seed determines.
//
// Everything is real, from the configuration files to TLS and the databases, except the clock, the network and the
// processes of jobs. The tests therefore cover what package simulation only models or omits: the election,
// PreferLeader, the history and the audit. Unlike in package simulation, goroutines are not scheduled
// deterministically, so reproducing a failure may take several runs with the same seed.
//
// # Faults and checks
//
// The lease store is simulated too. The tests crash nodes, cut links, run "apply", and remove and rejoin members. They
// also change jobs, chains, members and the backend by reloading one node at a time. The checks compare the starts with
// each node's records and audit. The "maintenance" setups make only planned changes, during which each firing must start
// once and on time. The "mixed" setups draw their chains and settings at random, and also check "why", backlogs and the
// states of steps. The "slow" setups also slow down the network and disks. A run hangs if an agent waits for a mutex
// whose holder waits for a timer.
//
// Except in the "mixed" setups, some jobs have the keys if, finally and alertAfter. A command must start only after its
// condition has held, and its cleanup must follow, more than once only after a crash.
//
// TestInterruptedJobsFinish gives jobs with lostAfter faults of up to two minutes, including one-way links. Their
// attempts must not overlap, and each started firing must succeed or be superseded. TestMutantsOfLostAfter shows that
// the attempts do overlap if a node does not end its own runs. TestHealthyMajorityFinishesJobs adds a cut that leaves a
// node one voter and never heals. TestWaitOnlyDelaysFirings restarts the only remaining agent while it delays
// PreferLeader firings, and each of them must run.
//
// # No job stops silently
//
// TestNoJobStopsSilently uses simulated agents to try each combination of an operator mistake, the place where it is
// made, and a kind of job. In each combination, either the job must succeed, or every connected voter must report it
// and onProblem must be sent. After the mistake is corrected, the problem must clear and a recovery must be sent. Add a
// new way to stop a job to the list "mistakes", and a new kind of job to "kinds".
//
// # No false alarms
//
// TestQuietMonth runs healthy jobs on a single agent for 30 simulated days, with deployments, restarts and backups that
// are slow once a week. After the first week, the agent must not show or send any problem. TestQuietCluster runs the
// first 13 hours on three nodes. With YACRON2_QUIET_MONTH=1 and -timeout 0 it runs the whole month, which takes about
// an hour. The TestDailyDeployments tests replace the containers of a single agent for two weeks, and the pods of a
// lease backend for three days.
package agentsim
