// Package testcluster runs clusters of real agent processes on loopback, with real certificates. It uses only
// an agent's command line, configuration files, signals and HTTP API. Jobs record their runs in the cluster's
// Journal. Start with [New], which creates a [Cluster] with one [Node] per agent.
package testcluster
