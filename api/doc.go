// Package api holds the wire types of an agent's HTTP API and a client for it. The agent encodes its responses
// from the same types. Start with [NewClient] and the methods of [Client]. A [Job] describes a configured job,
// a [Run] one execution of it, and a [Cluster] the nodes. A firing is a time at which a job is due. Jobs that
// depend on each other form a chain, and a round is one execution of a chain.
//
// JSON keys are snake_case, except for a few in camelCase. Instants are RFC 3339 with the offset +00:00, and
// durations are numbers of seconds. A key that may be null is always present; a key that may be absent is
// documented as such.
package api
