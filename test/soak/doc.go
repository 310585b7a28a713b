// Package soak runs a cluster with many jobs while its agents are killed, stopped, frozen and reloaded at
// random. Resource usage must stay flat, no Leader firing may run twice, and each missed firing needs a
// record. YACRON2_SOAK sets the duration; see "make soak".
package soak
