// Package nettest tests clusters of real agents under network faults: partitions, one-way links,
// packet loss, throttling and changing addresses. "make netns" runs it; see package netcluster for the
// requirements.
//
// Three or five agents run in network namespaces with cut links, 30% packet loss, 64 kbit/s, 200 ms of delay, changed
// addresses and wrong certificates. The checker compares job logs and history. No firing may run twice. Except under
// packet loss, each missed firing must also be explained. Stalls of up to five seconds, an upload that fills a queue of
// two seconds, and "job logs" at 256 kbit/s may only delay firings: none may be missed or repeated, no Forbid run may
// overlap, and no alert may be sent.
package nettest
