package agent

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// begin starts a new agent with the member's existing files.
func (m *member) begin() {
	m.t.Helper()
	a, err := New(Options{ConfigDirs: []string{m.dir}, Stdout: m.log, Stderr: m.log})
	if err != nil {
		m.t.Fatal(err)
	}
	m.Agent = a
	if err := a.Start(m.t.Context()); err != nil {
		m.t.Fatal(err)
	}
}

// TestLeaveAndJoinByReload: the last node of a cluster becomes a single agent by a reload,
// runs its jobs alone, and takes part in the cluster again when the others are back. Its name
// in the cluster is not that of the machine.
func TestLeaveAndJoinByReload(t *testing.T) {
	t.Parallel()
	host, err := os.Hostname()
	if err != nil {
		t.Fatal(err)
	}
	j := journal(filepath.Join(t.TempDir(), "journal"))
	members := startMembers(t, 3, `
jobs:
  - {name: tick, schedule: `+secondly+`, command: '`+j.command()+`'}
  - {name: once, schedule: "@reboot", command: '`+j.command()+`'}
`)
	a := members[0]
	awaitAgreement(t, members)
	runs := func(what string) {
		t.Helper()
		before := len(j.counts(t, "tick"))
		testutil.Await(t, what, func() bool { return len(j.counts(t, "tick")) >= before+2 })
	}
	runs("the cluster runs the job")
	testutil.Await(t, "the @reboot job", func() bool { return j.counts(t, "once")["boot"] > 0 })
	first := time.Now().Truncate(time.Second)
	stopped := []*Agent{members[1].Agent, members[2].Agent}
	for _, other := range stopped {
		if err := other.Stop(t.Context()); err != nil {
			t.Fatal(err)
		}
	}

	a.write("cluster.yaml", "")
	if err := a.Reload(t.Context()); err != nil {
		t.Fatalf("without a cluster section: %v", err)
	}
	if a.node() != host || a.coordination.View() != nil {
		t.Errorf("left the cluster as %s, with the view %v", a.node(), a.coordination.View())
	}
	runs("a single agent runs the job")

	// It does not give up its jobs for a cluster that it cannot take part in.
	a.writeCluster(map[string]string{"tls": "{ca: " + a.tls + "/ca.pem, cert: " + a.tls + "/none.pem, key: " + a.tls + "/node-key.pem}"})
	assert.Error(t, a.Reload(t.Context()), "joining without a certificate")
	assert.Nil(t, a.config.Load().Cluster, "cluster section after the failed reload")
	assert.Equal(t, host, a.node(), "node name after the failed reload")
	a.writeCluster(nil)
	if err := a.Reload(t.Context()); err != nil {
		t.Fatalf("with a cluster section again: %v", err)
	}
	if a.node() != a.name {
		t.Errorf("joined the cluster as %s", a.node())
	}
	for i, other := range members[1:] { // in turn: by themselves, two new processes would run the @reboot job again
		other.begin()
		awaitAgreement(t, members[:i+2])
	}
	runs("the cluster runs the job again")

	last := time.Now().Truncate(time.Second).Add(-time.Second)
	agents := append(stopped, a.Agent, members[1].Agent, members[2].Agent)
	testutil.Await(t, "each firing has run or is recorded as missed", func() bool {
		known := j.counts(t, "tick")
		for _, agent := range agents {
			for _, m := range agent.history.Missed("tick", 1000) {
				for i := range max(m.Count, 1) {
					known[m.Firing.Add(-time.Duration(i)*time.Second).UTC().Format(time.RFC3339)]++
				}
			}
		}
		for at := first; !at.After(last); at = at.Add(time.Second) {
			if known[at.UTC().Format(time.RFC3339)] == 0 {
				return false
			}
		}
		return true
	})
	for at, n := range j.counts(t, "tick") {
		if n > 1 {
			t.Errorf("the firing at %s ran %d times", at, n)
		}
	}
	if n := j.counts(t, "once")["boot"]; n != 1 {
		t.Errorf("the @reboot job ran %d times", n)
	}
}
