// Package fleet measures what a large fleet of confined workers costs its voters. Run it with "make bench BENCH=Fleet".
//
// The three voters are ordinary processes. The workers are whole agents too, but many of them share a process, which
// this package calls a rack. Racks have a lower CPU priority than the voters, keep their files in memory, and only
// pretend to start the processes of their jobs.
package fleet
