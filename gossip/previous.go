package gossip

// This file contains what only version 0.10 needs. The next release can delete it, and raise protocolMin to 3.

import (
	"bytes"
	"strings"
)

// previousProtocol is the highest protocol version of 0.10. Versions 0.5 to 0.9 announce the same number.
const previousProtocol = 2

// helloFlags is the part of a hello from which 0.10 learns what its peer supports.
type helloFlags struct {
	FetchesSummaries bool `json:"fetches_summaries,omitempty"`
	TakesShortlist   bool `json:"takes_shortlist,omitempty"`
}

var allHelloFlags = helloFlags{FetchesSummaries: true, TakesShortlist: true}

// predatesPrevious reports whether a hello with the protocol of 0.10 is from an older version. Only 0.10 sets
// TakesShortlist.
func (h hello) predatesPrevious() bool { return h.ProtocolMax == previousProtocol && !h.TakesShortlist }

// jobSetPrefix precedes the job-set ID in a state. Version 0.10 counts a peer without the prefix as drifted.
const jobSetPrefix = "0.3-"

func addJobSetPrefix(id string) string { return jobSetPrefix + id }

// trimJobSetPrefix also accepts an ID without the prefix, so that the next release can omit it.
func trimJobSetPrefix(sent string) string { return strings.TrimPrefix(sent, jobSetPrefix) }

// Version 0.10 appends a trailer to the state in a push/pull: the length of the state (32 bits) and a marker. It does
// not require the trailer from its peers.
const (
	trailerLen  = 8
	trailerMark = "Y2s1"
)

// trimTrailer removes the trailer from a state, if there is one.
func trimTrailer(payload []byte) []byte {
	if len(payload) < trailerLen || !bytes.HasSuffix(payload, []byte(trailerMark)) {
		return payload
	}
	return payload[:len(payload)-trailerLen]
}

// memberFlags is part of a wireMember. Version 0.10 ignores the readiness of all nodes if one member lacks the flag.
type memberFlags struct {
	ReportsReadiness bool `json:"readiness,omitempty"`
}

// adaptToPrevious sets the flags. It also marks a slow node as impaired, because the election of 0.10 does not read Slow.
func (w *wireMember) adaptToPrevious() {
	w.ReportsReadiness = true
	w.Impaired = w.Impaired || w.Slow
}

// hasFailingDisk returns Impaired as it was before adaptToPrevious.
func (w *wireMember) hasFailingDisk() bool { return w.Impaired && !w.Slow }
