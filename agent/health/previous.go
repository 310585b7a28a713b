package health

import "cmp"

// This file contains what only version 0.11 needs.

// upgradedFlag is always true in JSON. Version 0.11 assumes that a node whose report lacks the flag has version 0.10, and
// then refuses repairs and labels.
type upgradedFlag bool

// MarshalJSON implements json.Marshaler.
func (upgradedFlag) MarshalJSON() ([]byte, error) { return []byte("true"), nil }

// AgentVersion returns the version of the agent that has written the report. Version 0.11 does not send it.
func (r *SelfReport) AgentVersion() string { return cmp.Or(r.Version, "0.11") }
