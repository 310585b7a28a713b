package chaos

import (
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/yacron2/yacron2/test/chaos/judge"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// hasDisks reports whether each dataDir has its own file system.
func (s setup) hasDisks() bool { return s.disk || s.full }

// mountDisk moves the dataDir of a node to a new file system.
func (r *run) mountDisk(n *testcluster.Node) {
	size := testutil.LargeDisk
	if r.setup.NoReserve {
		size = testutil.TinyDisk
		n.WriteFile("history.yaml", "history: {maxSize: 100M}") // The default would leave no records for the audit.
	}
	testutil.MountDisk(r.t, n.DataDir, size)
	n.DataDir = filepath.Join(n.DataDir, "agent") // a wipe can't remove the mount point
}

// disks returns faults of one disk at a time, independent of the other faults so that they overlap.
func (p planner) disks(duration time.Duration) []step {
	var steps []step
	for at := p.between(1, 5); p.setup.disk && at < duration; at += p.between(3, 15) {
		kind, length := []judge.Kind{judge.DiskHang, judge.DiskFull}[p.IntN(2)], min(p.between(1, 15), max(duration-at, time.Second))
		steps = append(steps, step{at: at, length: length, fault: kind, nodes: p.shuffled()[:1], atLeader: p.IntN(2) == 0})
		at += length
	}
	return steps
}

// fullDisks fills one disk at a time, and ends the agent of that disk meanwhile. Some agents return before space is
// freed, and others afterwards. The other faults overlap with these at random.
func (p planner) fullDisks(duration time.Duration) []step {
	if !p.setup.full {
		return nil
	}
	var steps []step
	ends := []judge.Kind{judge.Stop, judge.Kill, judge.Handover, judge.Crash, judge.PowerOff}
	turn := p.IntN(len(ends))
	for at := p.between(1, 5); at < duration; at += p.between(3, 15) {
		nodes := p.shuffled()[:1]
		length := min(p.between(8, 30), max(duration-at, time.Second))
		end := step{at: at + p.between(length.Seconds()/2, length.Seconds()), fault: ends[turn%len(ends)], nodes: nodes, waits: true}
		if end.fault != judge.Handover {
			end.length = p.between(0.2, 6)
		}
		steps = append(steps, step{at: at, length: length, fault: judge.DiskFull, nodes: nodes, waits: p.setup.NoReserve}, end)
		at += length
		turn++
	}
	return steps
}

// breakDisk injects the fault of a disk. That ends by a timer, because the start or the end of an agent may wait for it.
func (r *run) breakDisk(s step) {
	r.mendDisk()
	if r.setup.NoReserve {
		r.dropReserve(s.nodes)
	}
	inject, from := testutil.FreezeDisk, now()
	if s.fault == judge.DiskFull {
		inject = testutil.FillDisk
	}
	undo := inject(r.t, filepath.Dir(r.cluster.Node(s.nodes[0]).DataDir))
	r.mendDisk = sync.OnceFunc(func() {
		undo()
		r.withEvidence(func(e *judge.Evidence) {
			e.Faults = append(e.Faults, judge.Fault{Kind: s.fault, Nodes: s.nodes, From: from, To: now()})
		})
	})
	time.AfterFunc(s.length, r.mendDisk)
	r.schedule(now().Add(s.length), r.mendDisk)
}

// dropReserve stops agents and empties their write-ahead logs, as a clean stop of version 0.6 does. The agents start
// again once their disks are full. Otherwise even the small reserve on a tiny disk would outlast the fault.
func (r *run) dropReserve(nodes []string) {
	for _, n := range r.up(nodes) {
		r.perform(step{fault: judge.Stop, nodes: []string{n.NodeName}})
		n.Await()
		r.must(os.Truncate(filepath.Join(n.DataDir, "history.db.wal"), 0))
	}
}
