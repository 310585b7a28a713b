package health

// This file contains what only version 0.10 needs. The next release can delete it.

// planningFlag is always true in JSON. Version 0.10 refuses to plan a pause or a silence while the SelfReport of a
// connected node lacks the flag.
type planningFlag bool

// MarshalJSON implements json.Marshaler.
func (planningFlag) MarshalJSON() ([]byte, error) { return []byte("true"), nil }

// upgradedFlag is always true in the JSON of this version. After decoding, it is false only for a report of version 0.10.
type upgradedFlag bool

// MarshalJSON implements json.Marshaler.
func (upgradedFlag) MarshalJSON() ([]byte, error) { return []byte("true"), nil }

// IsOfPrevious reports whether a decoded report was written by version 0.10.
func (r *SelfReport) IsOfPrevious() bool { return !bool(r.Upgraded) }
