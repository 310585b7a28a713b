// Package agentsim runs whole agents in simulated time, with faults, reloads and requests that a seed determines.
//
// Everything is real, from the configuration files to TLS and the databases, except the clock, the network and the
// processes of jobs. The tests therefore cover what package simulation only models or omits: the election,
// PreferLeader, the history and the audit. Unlike in package simulation, goroutines are not scheduled
// deterministically, so reproducing a failure may take several runs with the same seed.
package agentsim
