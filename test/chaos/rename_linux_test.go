package chaos

import (
	"os"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/test/chaos/judge"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// With +rename, some jobs change their names during the faults. The evidence has only the first name of each job, so all
// rules treat its names as one job.

// naming is a version of the names. A renamed job is called by its first name and a suffix.
type naming struct {
	what   string
	suffix string
	former *string // the suffix of the name in renamedFrom; nil without that key
}

// suffixMark begins each suffix.
const suffixMark = "-v"

// namings are deployed in a cycle. The nodes begin with the first one.
var namings = []naming{
	{"a rollback", "", nil},
	{"a rename", "-v2", new("")},
	{"a second rename", "-v3", new("-v2")},
	{"the removal of the key", "-v3", nil},
}

const longJob = "long-forbid"

var renamedJobs = []string{"all", "forbid", longJob, "flaky", pausedJobs[0], firstStep, "left"}

// ranFile is followed by a name. The file exists once a renamed job has run under that name.
const ranFile = "ran-"

// name returns what a job is called.
func (n naming) name(job string) string {
	if slices.Contains(renamedJobs, job) {
		return job + n.suffix
	}
	return job
}

// firstName is the inverse of naming.name.
func firstName(name string) string {
	if first, _, _ := strings.Cut(name, suffixMark); slices.Contains(renamedJobs, first) {
		return first
	}
	return name
}

// of returns the jobs with these names in their keys.
func (n naming) of(jobs []job) []job {
	jobs = slices.Clone(jobs)
	for i := range jobs {
		j := &jobs[i]
		j.After = slices.Clone(j.After)
		for k, before := range j.After {
			j.After[k] = n.name(before)
		}
		if !slices.Contains(renamedJobs, j.Name) {
			continue
		}
		j.script += "\n: >" + ranFile + "$YACRON2_JOB_NAME"
		j.more = object{"name": n.name(j.Name)}
		if n.former != nil {
			j.more["renamedFrom"] = j.Name + *n.former
		}
	}
	return jobs
}

// renames returns deployments of the next naming, independent of the other faults so that they overlap.
func (p planner) renames(duration time.Duration) []step {
	var steps []step
	for at := p.between(0, 2); p.setup.rename && at < duration; at += p.between(3, 7) {
		steps = append(steps, step{at: at, length: p.between(0.1, 2), fault: judge.Reload, nodes: p.shuffled(), renames: true})
	}
	return steps
}

// naming returns the newest naming.
func (r *run) naming() naming { return namings[r.renames%len(namings)] }

// nextNaming advances the naming, and reports whether it has. It does so only after each job has run under its newest
// name, because no cluster can follow a rename that it has never seen.
func (r *run) nextNaming() bool {
	for _, job := range renamedJobs {
		if _, err := os.Stat(r.file(ranFile + r.naming().name(job))); err != nil {
			return false
		}
	}
	r.renames++
	r.t.Logf("%s: %s is deployed", now().Format(time.TimeOnly), r.naming().what)
	return true
}

// renameDuringCut gives new names to a node that is cut off. The other nodes run the jobs under their former names, and
// get the files when the cut ends. Their leader is restarted then, so that the returning node can decide first.
func (r *run) renameDuringCut(cut step) {
	r.schedule(now().Add(time.Second), func() {
		if before := r.naming(); r.nextNaming() && r.naming().suffix == before.suffix {
			r.nextNaming()
		}
		r.writeJobs(r.cluster.Node(cut.nodes[0]))
	})
	r.schedule(now().Add(cut.length-time.Second), func() {
		r.perform(step{fault: judge.Kill, atLeader: true, length: 3 * time.Second})
		r.rollOut(step{fault: judge.Reload, nodes: r.setup.Nodes, length: time.Second})
	})
}

// nameOn returns what a job is called in the files of a node. The agent notices a change a little later.
func (r *run) nameOn(n *testcluster.Node, job string) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.namings[n.NodeName].name(job)
}
