// Package leasetest has the tests that every store of package lease must pass, on the real store where
// one is available. [Run] calls the Store directly, [RunManagers] runs a cluster of several nodes on it,
// [RunStates] checks the contract of package store, and [RunFaults] breaks the store and the network under such a cluster.
//
// Every cluster is checked continuously: no two nodes lead, no firing is granted to two processes, and
// nothing is granted to a former holder after a grant to a later one.
package leasetest
