package audit

// The values of ConfigLoad.Event that other nodes record about ConfigLoad.Node. Such a configuration load has no
// schedule set and no replica ID.
const (
	Removed  = "removed"  // it is no longer a member
	Returned = "returned" // it is a member again
)

// noJobs is the ID of the schedule set of a removed node.
const noJobs = "no jobs"

// resolveRemovals completes the configuration loads that other nodes have recorded, from the node's own last one. Each
// member records the same event, so only the first annotation is kept. The loads are oldest first.
func resolveRemovals(loads []ConfigLoad) []ConfigLoad {
	resolved := make([]ConfigLoad, 0, len(loads))
	lastOwn := make(map[string]ConfigLoad)
	newestName := make(map[string]string) // by replica ID
	removed := make(map[string]bool)
	for _, l := range loads {
		own, known := lastOwn[l.Node]
		switch l.Event {
		case Removed:
			renamed := newestName[own.ReplicaID] != l.Node
			if !known || renamed || removed[l.Node] {
				continue
			}
			l.ReplicaID = own.ReplicaID
			l.SetID = noJobs
		case Returned:
			if !removed[l.Node] || own.Event == Stopped {
				continue
			}
			l.ReplicaID = own.ReplicaID
			l.SetID = own.SetID
			l.NoVote = own.NoVote
		default:
			lastOwn[l.Node] = l
			newestName[l.ReplicaID] = l.Node
			if removed[l.Node] && l.Event == Stopped {
				continue
			}
		}
		removed[l.Node] = l.Event == Removed
		resolved = append(resolved, l)
	}
	return resolved
}
