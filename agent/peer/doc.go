// Package peer is the protocol in which one agent asks another: to start or cancel a job, for the output of a run,
// for its jobs, and so on. The election and the shared states have their own protocols in package gossip.
//
// A [Client] sends a request, and the [Server] of the other node replies. Both are JSON, see message.go. They travel
// over gossip, or through the roster if one of the two nodes has no vote. Nodes with a lease backend do not connect
// to each other.
//
// Clusters are upgraded node by node, so the JSON names never change. A node ignores the fields of a request that it
// does not know, and its reply then lacks the matching field. An error on which the client acts has a code.
package peer
