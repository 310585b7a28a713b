// Package consul stores the lease of a cluster in Consul's key/value store. Start with [New] and [Store],
// which implements [lease.Store].
//
// The leader record is one key, locked by the holder's session. The session has a TTL and no health
// checks. Its behavior is "release", so the key outlives it and the key's indexes keep growing. The
// ModifyIndex of the acquiring write is the fencing token.
//
// Failover after a crash is slower than with other stores: a session may last twice its TTL, and
// the key then stays free for the lock delay. A holder that resigns avoids both delays by unlocking
// the key before it destroys the session.
//
// All other keys have that key as their prefix, so an ACL policy needs write access only to the
// prefix and to sessions:
//
//	KEY/reboot           which @reboot jobs have run, by job-set ID
//	KEY-state/...        the head and the buckets of [lease.Buckets]
//	KEY-pages/data/NODE  the page that the node publishes for the others
//	KEY-pages/info/NODE  which process wrote the page, and when
//
// Each write of the leader is a transaction that also checks that the session holds the key.
package consul
