// Package agentsim runs whole agents in simulated time, with faults, reloads and requests that a seed determines.
//
// Everything is real, from the configuration files to TLS and the databases, except the clock, the wires and the
// processes of jobs. So it covers what package simulation models or leaves out: the election, PreferLeader, the
// history and the audit. Unlike there, goroutines race, and a seed may need several runs to fail again.
package agentsim
