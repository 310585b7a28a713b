// Package gossip lets the agents of one cluster elect a leader and agree on the states of their jobs, without a
// database. It runs hashicorp/memberlist over mutual TLS 1.3, with a configured list of peers. The size of the cluster
// comes from that list, so a failure never lowers the quorum.
//
// Each node also has a state of its own, which memberlist carries to the peers as application data, through its
// Delegate interface. A node's state contains its job-set ID, which is a fingerprint of its job definitions, and its
// instance ID. The state also lists the nodes that the node sees, those that have the same jobs, and those that it
// considers eligible to lead. Package election computes the leader from the states of the nodes.
//
// A [Manager] is one node. Start reading with manager.go, delegate.go and link.go.
//
// # Terms
//
//   - Instance: one process of an agent, identified by a random ID.
//   - Session: one authenticated connection, which yamux divides into streams.
//   - Link: the goroutine that keeps this node's outgoing session to one configured peer open.
//   - Bound: when this node connects to a configured host, it remembers which instance answered. The host is then
//     bound to that instance, until a different instance answers there.
//   - Exchange: one request for a peer's state. A round is a scheduled exchange with every peer.
//   - Row: what this node knows about one peer. The table of rows produces the view, an election.View.
//   - Store: the key-value store that the nodes replicate among themselves, and that holds the states of the jobs.
//   - Beat: a message in which a node tells a peer which values have changed in its copy of the store. See
//     register.Beat.
//   - One-shot: the single run of an @reboot job in the cluster.
//
// # How a change spreads
//
//  1. A node's state changes and gets a new version. The node announces the version in a user message, both directly to
//     each peer and through memberlist's broadcast queue.
//  2. Each peer responds with a digest, which names the version that the peer already has, and receives a delta with the
//     changes. Both are reliable user messages, and arrive in the delegate's NotifyMsg.
//  3. The peer's link writes the state into the node's row. The new view may in turn change the peer's own state.
//
// The full state travels in memberlist's push/pull, from LocalState to MergeRemoteState. A link starts a push/pull on
// every new session, and whenever it gets no usable delta. Each round also includes a push/pull with one of the peers.
//
// # Differences from a typical use of memberlist
//
// The election needs to know which nodes reach each other directly. A node therefore never relays another node's state,
// and the delegate accepts a state only from a stream that this node opened on its own session to that peer. This also
// prevents one member from impersonating another. memberStream explains how the delegate identifies the stream.
//
// memberlist's indirect probes would hide a broken connection between two nodes, so each outgoing session sends its own
// keep-alives. When memberlist declares a member dead, that only triggers an exchange.
//
// # Connections
//
// One listener accepts TLS connections whose client certificate is signed by the cluster's CA. The client chooses one
// of two protocols with ALPN: a session, or plain HTTPS for GET /peer. With [Pinned], a list of public keys replaces
// the CA, and the listener offers a third protocol, with which the nodes maintain that list. When this node opens a
// session, the peer must present a certificate for the configured host. A session has these layers:
//
//	TLS record layer
//	  hello            u16 length, JSON: protocol range, instance ID. The accepting end sends first.
//	  yamux            one kind byte at the start of each stream:
//	    'p'            packets of memberlist, u16 length before each; one per session
//	    'm'            a stream of memberlist: push/pull, digest and delta, or fallback ping
//	    'r'            one request and its answer, u32 length before each
//	    't'            one-byte requests for the time, each answered with 16 bytes
//	    'c'            one question for lostAfter and its answer, 8 bytes each
//	    's'            messages of the store, u32 length before each; one per session
//
// Every size, count and rate that a peer controls has a limit. Invalid fields of a state, and text that is not printable,
// are dropped.
//
// # Store
//
// A Manager is a store.Store. Package register defines the protocol, and the process's one [Replica] drives it: the
// Replica handles all waiting events, syncs the disk once, and then replies. The store identifies its members by their
// node names. A node accepts a message of the store only if a configured host is bound to the sending instance, and the
// certificate of the session belongs to that host.
//
// A peer counts as available from its first beat on a stream. Streams are reliable, so a beat is sent only if the beat
// or the list of members has changed, and an idle store sends nothing.
//
// The store requires closely synchronized clocks. This node periodically requests the time on each outgoing session and
// reports the offset, accurate to half the round-trip time. Manager.Heard does not count peers that are too far off.
//
// # Workers
//
// With [Pinned], a member is either a voter or a worker. A worker has no vote, so packages election and register do not
// count it toward any majority. Each node looks up these roles in its own member list. A worker that is not confined
// has the same sessions as a voter, so no session is closed when a member changes between the two roles.
//
// A confined worker does not listen. It opens one session to each voter, and the links at both ends share that session.
// The worker's key identifies it, so the voter need not dial back. memberlist does not run over these sessions, because it
// would let the worker see and make claims about all members. Workers that have no session with each other get their rows
// from the voters' reports; see election.IndirectPeers.
//
// # Goroutines
//
// Stop waits for every goroutine that a Manager has started. The goroutines of memberlist and yamux end when those
// libraries are shut down; see transport.Shutdown for memberlist's probes.
//
// # Files
//
// The node:
//
//	manager.go, activity.go   creating, starting and stopping
//	config.go, peers.go       settings, and changes to the list of peers
//	watch.go, meter.go        notifications, log messages and metrics
//	pace.go                   intervals and rate limits, which grow with the cluster
//
// memberlist:
//
//	memberlist.go             its configuration
//	delegate.go               its callbacks, which send and receive the state
//	transport.go              its packets and streams, over the sessions
//	memberstream.go           size limits, and finding the sender of a payload
//
// The state for the election:
//
//	announce.go, rounds.go    when exchanges happen
//	exchange.go, publisher.go the requesting and the answering side of an exchange
//	payload.go, delta.go      the format and validation of a full state, and of its changes
//	summary.go, readiness.go  job summaries, and the jobs that a node cannot start
//	summary_changes.go        sending only the summaries that have changed
//	table.go                  the rows, and the view that is computed from them
//
// Connections:
//
//	link.go, dial.go          outgoing sessions
//	listener.go               incoming connections
//	hello.go, session.go      the start of a session, and its streams
//	keepalive*.go             detecting a failed network or a frozen peer
//	outages.go                past timeouts, and longer timeouts after a false alarm
//	transfer.go               sending large requests and answers over a slow link
//	frameguard.go             limiting pings, and combining small writes
//	registry.go               the open sessions, and the instance of each host
//	credentials.go, trust.go  certificates signed by a CA, and their error messages
//	pinned.go                 public keys instead of a CA
//	clock.go                  measuring the clocks of peers
//	request.go, records.go    requests, including those that the agent sends with Manager.Ask
//
// The store and one-shots:
//
//	replica.go, disk.go       the event loop, and writes to the file of package states
//	update.go                 Update and Read, as a client of the register
//	neighbours.go, stream.go  routing and sending the register's messages
//	contact.go                acknowledgements by a majority, for lostAfter
//	slow.go                   handing over the jobs while this node's link is too slow for writes
//	claim.go, ballots.go      collecting and casting votes on one-shots
//	voter.go                  remembering those votes
//
// Workers:
//
//	workers.go                roles, and comparing the jobs of workers
//	confined.go               the session of a confined worker
//	guard.go                  the [Guard] that checks all input from a confined worker, and the rate limit on that input
//	brief.go                  the part of a voter's state that a confined worker receives
//	pool.go                   the other workers that a confined worker must know, and changes to that list
//	shortlist.go              which of those workers currently affect who owns a job
//	bystander.go              fewer pings, polls and announcements for the other workers
package gossip
