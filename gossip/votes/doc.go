// Package votes stores a voter's votes on disk, so that a restarted node knows what it has granted
// and needs no fence.
//
// # File format
//
// A Store is one bbolt file of format 2, with three buckets:
//
//   - "votes" has one record per vote. The key is the firing's instant followed by the job's name.
//     The instant is nanoseconds since the epoch as eight bytes, big endian, with the sign bit
//     flipped so that keys sort by time. The value is the instance ID that got the vote.
//   - "closed" has one record per job, with the ranges of instants whose votes were pruned.
//   - "head" has one record that every transaction rewrites: format, node name, low-water mark, and
//     the number and checksum of all other records. bbolt checksums only its meta pages, so this is
//     what detects a lost, changed or added record.
//
// # Guarantees
//
// Append and Prune are atomic and return after the transaction is synced. After a failed write
// neither the file nor the page cache is trusted: the next call first copies everything to a new
// file.
//
// A file that is damaged, locked by another process or owned by another node is an error and is
// left unchanged, because a node must not vote without knowing its earlier votes. The exception is
// one damaged meta page, which can lose only the last transaction. The Store then raises the
// low-water mark above every firing that an earlier process could have voted on, like the fence of
// a node without a file.
//
// The mark also covers the time before the file existed. The process that creates the file applies
// a fence, because an earlier process may have voted without storing its votes. Later processes
// must not grant those firings either.
package votes
