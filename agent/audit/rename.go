package audit

import "slices"

// JoinFormerNames makes the earlier host names of a single agent count as one node. The configuration loads are newest
// first, and the first load is the agent's own.
//
// A data directory gets a new replica ID when an agent opens it under a new name, as after the deployment of a
// container. The oldest load with that ID is then an ordinary start instead of a fresh one, and directly follows the
// last load of the former name.
func JoinFormerNames(loads []ConfigLoad) {
	own := loads[0].ReplicaID
	former := make(map[string]bool)
	for i := 1; i < len(loads); i++ {
		newer := loads[i-1]
		if loads[i].ReplicaID == newer.ReplicaID {
			continue
		}
		// The loads of a cluster to which this node once belonged are interleaved.
		interleaved := slices.ContainsFunc(loads[i:], func(l ConfigLoad) bool { return l.ReplicaID == newer.ReplicaID })
		if newer.Event != Started || interleaved {
			break
		}
		former[loads[i].ReplicaID] = true
	}
	for i := range loads {
		if former[loads[i].ReplicaID] {
			loads[i].ReplicaID = own
		}
	}
}
