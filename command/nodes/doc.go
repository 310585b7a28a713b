// Package nodes implements the commands for operating a cluster: "members", "leader", "fleet" and "node".
package nodes
