// Package simulation tests packages core and core/register under faults. It has only tests.
//
// One goroutine, one queue of events and one seed drive the real loop, proposer and acceptor, so the same seed
// gives the same trace. The machines, the network, the election and the lease store are models. Each scenario
// combines all features on one of three stores: a single agent's own, a shared one such as etcd, and gossip.
//
// The checks compare the runs that really happened with the outcomes that were published.
package simulation
