// Package gossip lets the agents of one cluster attest each other and agree on the states
// of their jobs, without a database: a static list of peers, and sessions with mutual TLS 1.3.
// hashicorp/memberlist runs over these sessions, and exchanges the state of each node.
//
// # Connections
//
// One listener takes TLS connections whose client certificate is signed by the
// cluster's CA. ALPN splits them: sessions of this package, and plain HTTPS for
// GET /peer. To every configured peer one outgoing session is kept open, dialled to
// the configured host with that host as the server name, so that the certificate must
// name it. A session starts with a hello in both directions (the accepting end speaks
// first) and is a yamux connection from there on:
//
//	TLS record layer
//	  hello            u16 length, JSON: protocol range, instance id
//	  yamux            one kind byte at the start of each stream:
//	    'p'            packets of memberlist, u16 length before each; one per session
//	    'm'            a stream of memberlist: push/pull, fallback ping
//	    'r'            one request and its answer, u32 length before each
//	    't'            questions of one byte for the time, 16 bytes in answer to each
//	    's'            messages of the store, u32 length before each; one per session
//
// With [Pinned], a list of public keys replaces the CA, and ALPN has a third protocol, which keeps that list.
//
// The instance ID of a configured host comes only from the hello of the session dialled to that host.
//
// An outgoing session is pinged each second. keepalive.go tells a failed network from a busy peer.
//
// # Attestation
//
// A row of the view is written only from bytes that were read on a stream which this
// node opened on its own session to that host, under the instance id of that session's
// hello. What a peer pushes on its own initiative reaches memberlist (which accepts
// only instances bound to configured hosts) and no row.
//
// LocalState provides the state, but MergeRemoteState cannot receive it. memberlist does not tell it the
// sender, and calls it alike for the answer to this node's request and for what any member pushes. A link
// therefore takes the state from the end of its own stream (pushpull.go). Tagging the stream instead
// would still mean finding the end of the state and rewriting it, and would add secret tags and a table
// of them. Signatures would add to this code too, because released peers send none.
//
// A full state has one entry per node. This node fetches one on every new session, and from each peer in
// turn in scheduled rounds. Otherwise it requests the changes since the version it has. If that
// fails, it fetches the full state.
//
// # Store
//
// A Manager is a store.Store. The rules are those of package register, and the process's one [Replica] drives
// them: it takes events, syncs once for all of them, and then replies. Its members are node names. Messages
// count only on a session whose certificate names the configured host that the sender is bound to.
//
//	replica.go     the goroutine, the clocks and the disk (package states)
//	update.go      Update, as a client of the register
//	neighbours.go  from hosts and processes to members
//	stream.go      messages on the wire
//
// A node answers from its first beat on a stream. Streams are reliable, so a beat is sent only if it differs from
// the one before, and an idle store sends nothing.
//
// # Workers
//
// With [Pinned], members can be workers. They have the same sessions as voters, so a change of roles closes none. Each
// node takes the roles from its own list. Packages election and register leave workers out of all majorities.
//
// # Confined workers
//
// A confined worker does not listen. It dials one session to each voter, and the links at both ends share it. Its
// key says who it is, so the voter need not dial back. memberlist does not run over these sessions, because its
// messages name no sender.
//
//	confined.go  the session
//	guard.go     the [Guard] that all input of the worker passes, and the limit on its rate
//	brief.go     the part of the voter's state that the worker gets
//
// Workers that have no session with each other get their rows from the voters' reports; see election.IndirectPeers.
//
// # One-shots
//
// Manager.Claim asks the peers for their votes on @reboot jobs, by the rules of package election. The process's
// one [Voter] keeps them in memory.
//
// # Clocks
//
// The store requires closely synchronized clocks. This node periodically requests the peer's time on each
// outgoing session and reports the offset, accurate to half the round-trip time. Manager.Heard does not count
// peers that are too far off.
//
// # Limits on input from peers
//
// Every size, count and rate that depends on a peer has a limit: handshakes, sessions,
// streams and their bytes, packets, frames that yamux answers by itself, the messages and
// headers that memberlist reads, states, messages of the store, requests, and exchanges after announcements.
// Invalid fields of a state, and text that is not printable, are dropped.
//
// # Ownership
//
// A Manager owns every goroutine that it starts and waits for it in Stop. Those of memberlist and
// yamux end when these are shut down; see transport.Shutdown for memberlist's probes.
package gossip
