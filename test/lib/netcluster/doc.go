// Package netcluster runs clusters of real agents in network namespaces, to test network faults. Each agent
// has its own host with an address, a link to a shared bridge, a hosts file and a packet filter. Links can be
// cut in one or both directions, drop packets or be throttled. A Line also delays, stalls or queues packets.
// Start with [NewCluster]; [Net] and [Host] model the network.
//
// It needs Linux, root, ip and nft, and tc for throttling; see Require. It changes nothing outside its
// namespaces, and tests reach the agents over Unix sockets. The namespaces are removed when the test
// ends, or by the next test if this one was killed.
//
// A Watch collects the agents' records of every firing during the test, and an Audit compares them
// with what the jobs wrote.
package netcluster
