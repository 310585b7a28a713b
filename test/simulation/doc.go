// Package simulation tests packages core and core/register under faults. It has only tests.
//
// One goroutine, one queue of events and one seed drive the real loop, proposer and acceptor, so the same seed
// gives the same trace. The machines, the network, the election and the lease store are models. Each scenario
// combines all features on one of three stores: a single agent's own, a shared one such as etcd, and gossip.
//
// The checks compare the runs that really happened with the outcomes that were published.
//
// # Faults and checks
//
// Random gossip scenarios run with the real election, and also with a model of it that is sometimes wrong on purpose.
// Each scenario combines:
//
//   - lost, delayed, doubled and reordered messages, one-way links and partitions;
//   - crashes between any two effects, power failures, lost disks, freezes and wrong clocks;
//   - reloads that also regroup jobs, changes of members, drains, pauses, manual starts, backfills and approvals;
//   - records that arrive late or never, and a worker that keeps only one voter until the end;
//   - PreferLeader jobs without a majority, also with restarts and lost states during the wait;
//   - pools with sick hosts and with cuts that never heal, in which each retry must leave the host that has failed;
//   - confined workers that reach only the voters. In the "compromised" scenarios, one sends arbitrary messages to the
//     store, and the jobs that do not select it must pass all checks.
//
// The "mixed" scenarios generate random chains and job settings, and overload the shared limits. Every start must be
// unique, due, in chain order and within its limits. Each attempt must have exactly one correct outcome. Every firing
// that is recorded as skipped or as "may have run" must have a valid cause, and no job may wait forever. The scenarios
// with records also run the real history and the rules that fill it, and all nodes must end with the same correct
// records.
package simulation
