package health

import (
	"time"

	"github.com/yacron2/yacron2/internal/shell"
)

// CodeSecondCluster means that an agent of a different cluster answers at the address of a member.
const CodeSecondCluster = "second-cluster"

// SecondCluster returns the problem with that code. It is separate from MissingHost, whose message has usually been
// sent by the time that the host is reinstalled.
func SecondCluster(member, address string) Problem {
	cause := "A second cluster may be running the same jobs: the agent at " + address + " does not have the key of the member " + member
	p := Trouble(CodeSecondCluster, member, cause)
	p.Grace = time.Minute
	p.Repair = "Check that host: " + SecondClusterRepair(member)
	return p
}

// SecondClusterRepair says how a member that has created a second cluster returns to the original cluster.
func SecondClusterRepair(member string) string {
	return "if " + member + " was reinstalled, stop its agent, empty its dataDir, delete its cluster.yaml, apply.yaml and signers, " +
		"and join it again with a token from a voter of the original cluster: " + shell.Command("cluster invite", member, "-replace")
}
