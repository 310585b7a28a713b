// Package peer implements requests between agents, for example to start or cancel a job, to read the output of
// a run, or to compare jobs. The election and the shared states have their own protocols in package gossip.
//
// A [Client] sends a request, and the [Server] of the other node replies. Both are JSON, see message.go. They travel
// over gossip, or through the roster for a node that is joining. Nodes with a lease backend do not connect to each
// other.
//
// Clusters are upgraded node by node, so the JSON names never change. A node ignores the fields of a request that it
// does not know, and its reply then lacks the matching field. An error on which the client acts has a code.
package peer
