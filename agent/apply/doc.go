// Package apply implements "yacron2 apply", which switches all nodes to a signed version of the jobs. Each
// agent has one [Node], and the nodes exchange [Request] and [Reply] messages. Start with commit.go.
//
// # Path of a version
//
//	commit.go   the node that was asked has each reachable node check the version, and then commits it
//	check.go    a node verifies the signature, fetches the archive, stores it, and loads it on trial
//	download.go a node that has the previous version fetches only the files that have changed
//	result.go   an error on a voter rejects the version; one on a worker only if the version causes it
//	confined.go a confined worker can neither reject nor hold up a version
//	head.go     the commit is one compare-and-swap of an agreed value, which names the version by its hash
//	follow.go   each node learns that value, fetches what it lacks, and reloads
//	doubt.go    a node that cannot read that value keeps asking for it
//	switch.go   meanwhile the nodes count as having the same jobs
//
// A dry run ends after the check, and stores nothing; see dry_run.go.
//
// The commit is the only step that decides anything. A majority has stored the version on disk before the
// commit. So after a crash at any point, either no node switches, or each does as soon as it reaches the
// others.
//
// # Trust
//
// Other nodes and the agreed value only say which version to look for. A node loads a version only if a key in
// its own file of signers has signed it for this cluster, and if it is newer than the node's current version.
package apply
