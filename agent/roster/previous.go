package roster

// This file contains what only version 0.10 needs. The next release can delete it.

// featureFlags is part of each message. Without the flags, version 0.10 takes the sender for a version that does not
// support workers.
type featureFlags struct {
	KnowsWorkers      bool `json:"knows_workers,omitempty"`
	KnowsConfined     bool `json:"knows_confined,omitempty"`
	KnowsLargeRosters bool `json:"knows_large_rosters,omitempty"`
}

var allFeatureFlags = featureFlags{KnowsWorkers: true, KnowsConfined: true, KnowsLargeRosters: true}

// unknownKeyText is the text of errUnknown. Version 0.10 compares this text, and does not send message.UnknownKey.
const unknownKeyText = "it does not know this node's key"

// isUnknownKeyOfPrevious reports whether an answer is errUnknown from version 0.10.
func (m *message) isUnknownKeyOfPrevious() bool { return m.Error == unknownKeyText }
