//go:build unix

package agentsim

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// place is where a mistake is made.
type place struct {
	setup                     // in a cluster, its last node is left over as a replacement
	worker      bool          // the victim has no vote
	untrusted   bool          // it is confined
	removeAfter time.Duration // of the victim
}

var places = []place{
	{setup: setup{name: "single", size: 1}},
	{setup: setup{name: "voter", size: 4, joins: true}},
	{setup: setup{name: "worker", size: 5, joins: true}, worker: true},
	{setup: setup{name: "confined", size: 5, joins: true}, worker: true, untrusted: true},
	{setup: setup{name: "lease", size: 4, leases: true}},
}

const (
	ownTag    = "own"    // of the victim
	sharedTag = "shared" // of the victim and the spare
	safeTag   = "safe"   // of the spare
)

// kind is a kind of job. All are due every minute.
type kind struct {
	name   string
	policy string
	tag    string // its nodes; "": all
	step   bool   // it follows safeJob
	lasts  time.Duration
}

const (
	safeJob      = "safe" // needs nothing, and never runs on the victim of a cluster
	localPolicy  = "Local"
	crontabEntry = "crontab"
)

var kinds = []kind{
	{name: "leader", policy: leader},
	{name: "leader-own", policy: leader, tag: ownTag},
	{name: "leader-shared", policy: leader, tag: sharedTag},
	{name: "leader-running", policy: leader, tag: ownTag, lasts: 40 * time.Second},
	{name: "prefer", policy: prefer},
	{name: "prefer-own", policy: prefer, tag: ownTag},
	{name: "prefer-shared", policy: prefer, tag: sharedTag},
	{name: "every", policy: everyNode},
	{name: "every-own", policy: everyNode, tag: ownTag},
	{name: "step", policy: leader, step: true},
	{name: "step-own", policy: leader, tag: ownTag, step: true},
	{name: "step-shared", policy: leader, tag: sharedTag, step: true},
	{name: "local", policy: localPolicy},
	{name: crontabEntry, policy: localPolicy},
}

// is reports whether a job is of this kind. The name of a crontab entry comes from its file and its line.
func (k kind) is(job string) bool {
	return job == k.name || k.name == crontabEntry && strings.Contains(job, filepath.Base(crontabFile))
}

// What the jobs need, below the directory of each node.
const (
	accountFile = "accounts/app"
	secretFile  = "etc/secret"
	envFile     = "etc/env"
	programFile = "bin/work"
	workDir     = "/srv"
	crontabFile = "etc/chores"
)

// fleet is a place with all kinds of job, and with onProblem on each voter.
type fleet struct {
	*world
	hosts  []*node // the members
	victim *node   // has the lowest name and starts first, so it gets all jobs that it may
	spare  *node   // nil beside a single agent
	absent *node   // a member that the others cannot reach; nil: none

	jobs []object // unless it is nil, these jobs replace the kinds
}

// playFleet runs a script on a fleet whose jobs have succeeded, in the middle of a minute.
func playFleet(t *testing.T, p place, script func(*fleet)) {
	p.scripted = true
	play(t, p.setup, 1, func(w *world) {
		f := newFleet(w, p)
		f.form()
		sleep(time.Until(w.began.Add(2*time.Minute + 20*time.Second)))
		f.expectAllWell("at the start")
		script(f)
	})
}

func newFleet(w *world, p place) *fleet {
	f := &fleet{world: w, hosts: slices.Clone(w.nodes[:max(1, p.size-1)]), victim: w.nodes[0]}
	f.victim.worker = p.worker
	f.victim.confined = p.untrusted
	f.victim.removeAfter = p.removeAfter
	if p.size > 1 {
		f.spare = w.nodes[1]
	}
	if p.size > 1 && !p.joins && !p.leases { // static peers would miss a node that is left over
		f.hosts = slices.Clone(w.nodes)
	}
	return f
}

func (f *fleet) form() {
	founder := f.voters()[0]
	if f.joins {
		founder.found()
	}
	f.equip(founder)
	founder.start()
	sleep(5 * time.Second)
	for _, n := range f.hosts {
		if n != founder {
			f.equip(n)
			f.enter(n, founder)
		}
	}
}

// enter starts a new member.
func (f *fleet) enter(n, through *node) {
	n.start()
	if f.joins {
		testutil.Must(f.t, n.running.join(through.running, n.dataDir(), nil))
	}
	sleep(10 * time.Second)
}

// voters returns the connected members with a vote.
func (f *fleet) voters() []*node {
	return slices.DeleteFunc(slices.Clone(f.hosts), func(n *node) bool { return n.worker || n == f.absent })
}

// kinds returns those that the place has. A single agent has no tags.
func (f *fleet) kinds() []kind {
	return slices.DeleteFunc(slices.Clone(kinds), func(k kind) bool { return f.spare == nil && k.tag != "" })
}

// equip gives a node its configuration, and all that its jobs need.
func (f *fleet) equip(n *node) {
	n.writeText(accountFile, "")
	n.writeText(secretFile, "test value")
	n.writeText(envFile, "MODE=test\n")
	n.writeText(programFile, "")
	testutil.Must(f.t, os.MkdirAll(n.file(workDir), 0o700))
	f.writeJobs(n)
	if n.confined {
		n.write("cluster.yaml", object{"cluster": n.section()})
	}
	if !n.worker {
		n.write("problems.yaml", object{"onProblem": hook()})
	}
	switch {
	case f.spare == nil:
	case n == f.victim:
		f.tagVictim(ownTag, sharedTag)
	case n == f.spare:
		n.writeTags(safeTag, sharedTag)
	}
}

// tagVictim sets the tags of the victim. Those of a confined worker are in the member list.
func (f *fleet) tagVictim(tags ...string) {
	n := f.victim
	switch {
	case !n.confined:
		n.writeTags(tags...)
	case n.up():
		f.spare.mustPost("/cluster/tag", api.TagRequest{Name: n.name, Tags: tags})
	default:
		n.tags = tags
	}
}

func (f *fleet) writeJobs(n *node) {
	if f.jobs != nil {
		n.write("jobs.yaml", object{"jobs": f.jobs, "limits": object{limit: 1}})
		return
	}
	safe := object{"name": safeJob, "schedule": "* * * * *", "command": "0"}
	if f.spare != nil {
		safe["nodes"] = []string{safeTag}
	}
	jobs := []object{safe}
	for _, k := range f.kinds() {
		switch {
		case k.policy == localPolicy && n != f.victim:
		case k.name == crontabEntry:
			n.writeCrontab("* * * * *")
		case k.step && k.tag != "" && f.victim.confined: // It gets a chain only if all of its jobs select it.
			first := object{"name": "before-" + k.name, "schedule": "* * * * *", "command": "0", "nodes": []string{k.tag}}
			step := k.definition(n)
			step["after"] = []any{first["name"]}
			jobs = append(jobs, first, step)
		default:
			jobs = append(jobs, k.definition(n))
		}
	}
	n.write("jobs.yaml", object{"jobs": jobs})
}

// definition returns the job on a node. The values of variables are not part of the job-set ID, so their paths can differ.
func (k kind) definition(n *node) object {
	keys := object{
		"name": k.name, "clusterPolicy": k.policy,
		"command": []string{filepath.Base(programFile), fmt.Sprint(k.lasts.Milliseconds())},
		"user":    filepath.Base(accountFile), "workingDirectory": workDir, "env_file": envFile,
		"environment": []object{
			{"key": "PATH", "value": filepath.Dir(n.file(programFile))},
			{"key": "TOKEN", "fromFile": n.file(secretFile)},
		},
	}
	if k.tag != "" {
		keys["nodes"] = []string{k.tag}
	}
	if k.step {
		keys["after"] = []string{safeJob}
	} else {
		keys["schedule"] = "* * * * *"
	}
	return keys
}

func (n *node) writeCrontab(schedule string) {
	n.writeText(crontabFile, fmt.Sprintf("MAILTO=\"\"\nSHELL=%s\n%s %s 0\n", n.file(programFile), schedule, filepath.Base(accountFile)))
	n.write("crontabs.yaml", object{"crontabs": object{"system": []string{n.file(crontabFile)}}})
}

func (n *node) writeTags(tags ...string) {
	section := n.section()
	section["tags"] = tags
	n.write("cluster.yaml", object{"cluster": section})
}

func (n *node) writeText(name, text string) {
	mode := os.FileMode(0o600)
	if name == programFile {
		mode = 0o700
	}
	testutil.Must(n.t, os.MkdirAll(filepath.Dir(n.file(name)), 0o700))
	testutil.Must(n.t, os.WriteFile(n.file(name), []byte(text), mode))
}

func (n *node) remove(names ...string) {
	for _, name := range names {
		testutil.Must(n.t, os.Remove(n.file(name)))
	}
}

// reload is what the agent does by itself outside a simulation, after a change of its files or accounts.
func (n *node) reload() error { return n.running.agent.Reload(n.over) }

// shutDown stops the agent cleanly, and waits for that.
func (n *node) shutDown() {
	n.running.stop(n.over)
	for !n.running.stopped.Load() {
		sleep(time.Second)
	}
}

func (n *node) mustPost(path string, body any) {
	testutil.Must(n.t, n.running.call(http.MethodPost, path, body, nil))
}

// problems returns what status shows on a node: the troubles, and the conditions of the jobs.
func (n *node) problems() []problem {
	list := get[[]problem](n, "/problems?kind="+api.KindTrouble)
	for _, j := range get[[]api.Job](n, "/jobs?scope=cluster") {
		for _, c := range j.Health.Conditions {
			list = append(list, problem{Key: c.Kind + " " + j.Name, Job: j.Name, Jobs: c.Blocks, Cause: c.Detail})
		}
	}
	return list
}

func (n *node) jobSetID() string { return get[api.Cluster](n, "/cluster").JobSetID }
