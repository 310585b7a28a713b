// Package consuldouble is a test double of a Consul server. It implements Consul's documented rules
// for sessions, the key/value store, transactions and blocking queries, as far as a lock on one key
// needs them. Where the documentation leaves room, it chooses the least favourable behaviour:
//
//   - A session expires between its TTL and twice its TTL after the last renewal; Options choose.
//     Each leader election restarts that time, and nothing expires without a leader. An unknown
//     session cannot be renewed (404) or lock a key (500, "invalid session"). Destroying one
//     returns 200, or an error in older versions with ACLs; Options choose.
//   - A session without a list of checks has its node's check, and is invalidated when that fails.
//     Deregistering a node invalidates all its sessions.
//   - Invalidation releases or deletes the session's keys, depending on its behavior. They cannot
//     be locked during the lock delay: 15 s by default, at most 60 s; a value below 1,000 ns is
//     read as seconds. An explicit unlock has no delay. Delays are lost when the leader changes.
//   - Every write has the next index. A write that changes nothing keeps the key's CreateIndex,
//     ModifyIndex and LockIndex. X-Consul-Index is the ModifyIndex of the requested key, or the
//     highest one under a prefix, including deletions. Without a match it is the highest index of
//     all keys. It is never 0.
//   - Transactions are atomic and report which operations failed. They are limited to 512 kB and
//     64 operations (128 on newer servers).
//   - A blocking query returns when the index exceeds the requested one, or after the wait time
//     plus up to 1/16 of it. The wait time is 5 minutes by default and at most 10.
//   - Without a leader every request gets 500, "No cluster leader"; with a wrong token, 403.
//
// The methods of Server inject faults: kill and restart, stall, restore from a snapshot, reject all
// requests, or mishandle blocking queries in the ways that the documentation warns of.
package consuldouble
