// Package nettest tests clusters of real agents under network faults: partitions, one-way links,
// packet loss, throttling and changing addresses. "make netns" runs it; see package netcluster for the
// requirements.
package nettest
