// Package api holds the wire types of an agent's HTTP API and a client for it. The agent encodes
// its responses from the same types.
//
// JSON keys are snake_case, except for a few in camelCase. Instants are RFC 3339 with the offset
// +00:00, and durations are numbers of seconds. A key that may be null is always present; one that
// may be absent is documented as such.
package api
