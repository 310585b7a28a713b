//go:build unix

package agentsim

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// mistake is something that goes wrong on the victim of a fleet.
type mistake struct {
	name string
	make func(*fleet) (repair func())
	// clusterOnly: a single agent has no tags, and its outage needs a heartbeat.
	clusterOnly bool
}

var mistakes = []mistake{
	{name: "tag", make: (*fleet).misspellTags, clusterOnly: true},
	{name: "account", make: (*fleet).removeAccount},
	{name: "ldap-timeout", make: (*fleet).reloadDuringOutage},
	{name: "ldap-down-at-start", make: (*fleet).restartWithoutCrontabOwner},
	{name: "secret", make: removeFile(secretFile)},
	{name: "program", make: removeFile(programFile)},
	{name: "directory", make: removeFile(workDir)},
	{name: "job-file", make: (*fleet).breakJobFile},
	{name: "env-file", make: (*fleet).restartWithBrokenEnvFile},
	{name: "crontab", make: (*fleet).breakCrontab},
	{name: "dead", make: (*fleet).powerOff, clusterOnly: true},
	{name: "frozen", make: (*fleet).freeze, clusterOnly: true},
	{name: "cut-off", make: (*fleet).cutOff, clusterOnly: true},
	{name: "replaced", make: (*fleet).replace},
	{name: "ahead", make: setClock(day)},
	{name: "behind", make: setClock(-10 * time.Minute)},
	{name: "briefly-ahead", make: (*fleet).setClockBriefly},
	{name: "booted-in-1970", make: (*fleet).bootIn1970},
}

// restore repairs the files of the victim.
func (f *fleet) restore() {
	f.equip(f.victim)
	testutil.Must(f.t, f.victim.reload())
}

func (f *fleet) misspellTags() func() {
	f.tagVictim("other")
	testutil.Must(f.t, f.victim.reload())
	return f.restore
}

func (f *fleet) removeAccount() func() {
	f.victim.remove(accountFile)
	testutil.Must(f.t, f.victim.reload())
	return f.restore
}

// removeFile removes a file that the agent does not watch, so there is no reload.
func removeFile(name string) func(*fleet) func() {
	return func(f *fleet) func() {
		f.victim.remove(name)
		return func() { f.equip(f.victim) }
	}
}

func (f *fleet) breakJobFile() func() {
	f.victim.writeText("jobs.yaml", "jobs: [")
	if f.victim.reload() == nil {
		f.t.Error("the broken file was loaded")
	}
	return f.restore
}

func (f *fleet) restartWithBrokenEnvFile() func() {
	f.victim.shutDown()
	f.victim.writeText(envFile, "no assignment\n")
	f.victim.start()
	return f.restore
}

func (f *fleet) breakCrontab() func() {
	f.victim.writeCrontab("61 * * * *")
	testutil.Must(f.t, f.victim.reload())
	return f.restore
}

func (f *fleet) cutOff() func() {
	f.absent = f.victim
	heal := f.net.cut([]*node{f.victim}, append(f.others(f.victim), f.store.node))
	return func() {
		heal()
		f.absent = nil
	}
}

func (f *fleet) powerOff() func() {
	reconnect := f.cutOff()
	f.victim.crash(false)
	return func() {
		reconnect()
		f.victim.start()
	}
}

// freeze holds up the wires, the disk, the runs and the reports of the victim. A bubble cannot stop its timers.
func (f *fleet) freeze() func() {
	reconnect := f.cutOff()
	m := f.victim.running
	m.frozen.Store(true)
	m.disk.Store(int64(time.Hour))
	return func() {
		m.disk.Store(0)
		m.frozen.Store(false)
		reconnect()
	}
}

// replace puts a host with a new name in place of the victim. It has the shared jobs, but no tags and nothing that the
// jobs need. The repair removes the old member, and equips the new one.
func (f *fleet) replace() func() {
	old := f.victim
	if f.spare == nil { // It keeps its dataDir.
		old.shutDown()
		old.name = "new"
		old.remove(accountFile, secretFile, programFile, workDir)
		old.start()
		return f.restore
	}
	f.powerOff()
	sleep(time.Minute)
	successor := f.nodes[len(f.nodes)-1]
	successor.worker = old.worker
	successor.confined = old.confined
	f.equip(successor)
	successor.remove(accountFile, secretFile, programFile, workDir)
	f.enter(successor, f.spare)
	f.hosts = append(f.hosts, successor)
	return func() {
		f.spare.mustPost("/cluster/remove", api.RemoveRequest{Name: old.name})
		f.hosts = slices.DeleteFunc(f.hosts, func(n *node) bool { return n == old })
		f.victim = successor
		f.restore()
	}
}
