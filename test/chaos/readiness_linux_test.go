package chaos

import (
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/yacron2/yacron2/test/chaos/judge"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

const (
	// unreadyNode is the first of the tagged nodes, so its name would make it the owner.
	unreadyNode = "b"
	// programFile is in the working directory of the other agents.
	programFile = "program"
)

// needyJob returns a job for the tagged nodes that fails on one of them. All agents share one file system, so the path
// of its program leads through their working directories. The agents check only the first word of the command.
func needyJob() job {
	return job{
		Job:      judge.Job{Name: "needy", Period: 3 * time.Second, Nodes: tagged, Unready: unreadyNode},
		prologue: "/proc/self/cwd/" + programFile + " 2>/dev/null && :; result=$?\n",
		fails:    "result",
	}
}

// workingDir creates the working directory of an agent.
func (r *run) workingDir(n *testcluster.Node) string {
	dir := r.file(n.NodeName + ".work")
	r.must(os.MkdirAll(dir, 0o700))
	if !slices.ContainsFunc(r.jobs, func(j job) bool { return j.Unready == n.NodeName }) {
		r.must(os.WriteFile(filepath.Join(dir, programFile), []byte("#!/bin/sh\n"), 0o700))
	}
	return dir
}
