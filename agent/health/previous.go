package health

// This file contains what only version 0.10 needs. The next release can delete it.

// planningFlag is always true in JSON. Version 0.10 refuses to plan a pause or a silence while the SelfReport of a
// connected node lacks the flag.
type planningFlag bool

// MarshalJSON implements json.Marshaler.
func (planningFlag) MarshalJSON() ([]byte, error) { return []byte("true"), nil }
