// Package slots keeps the number of runs that use a shared limit within that limit, in the whole
// cluster.
//
// Each node writes one [NodeState]: the slots that it holds, and its oldest requests that wait. Every
// node keeps the newest state of every other node. A node takes a slot in three steps:
//
//  1. It marks the request as held in its state, and a majority stores that state.
//  2. It then reads all states from a majority.
//  3. If the limit has room for the request beside everything else that is held, the run may start.
//     Otherwise the mark is removed and the request waits again.
//
// Of any set of runs that overlap, the one that finished step 1 last reads the marks of all others
// in step 2, because two majorities have a node in common. So no limit is exceeded, and neither a
// leader nor clocks are needed. One round for both steps would not do: of three nodes that compete
// for two slots, each could see only one of the others.
//
// Requests are served in the order of their due times. All nodes know the same waiting requests
// after one collision, so they do not collide again.
//
// Only a node itself frees its slots. One that cannot be reached may still be running the job, so
// its slots stay taken until it answers again or is removed from the peers. Its waiting requests
// are ignored meanwhile.
package slots
