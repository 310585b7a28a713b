package agent

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

const secondly = `"* * * * * * *"`

// TestReloadOfTheClusterSection changes the section of running members in every way. No
// firing of a Leader job is lost or doubled by it, the listeners and the instance ids
// stay, and a section that cannot work changes nothing.
func TestReloadOfTheClusterSection(t *testing.T) {
	t.Parallel()
	j := journal(filepath.Join(t.TempDir(), "journal"))
	members := startMembers(t, 3, `
jobs:
  - {name: tick, schedule: `+secondly+`, onMissed: run-all, command: '`+j.command()+`'}
  - {name: once, schedule: "@reboot", command: '`+j.command()+`'}
`)
	a, b, c := members[0], members[1], members[2]
	awaitAgreement(t, members)
	ran := func(after time.Time) {
		t.Helper()
		at := after.Truncate(time.Second).Add(time.Second)
		testutil.Await(t, "the firing at "+at.UTC().Format(time.TimeOnly), func() bool { return j.ranAt(t, "tick", at) })
	}
	// A new process grants nothing in its first seconds.
	testutil.Await(t, "the first firing", func() bool { return len(j.counts(t, "tick")) > 0 })
	first := time.Now().Truncate(time.Second).Add(time.Second)
	ran(first)

	now := (*member).backendNow
	listens := func(m *member) bool {
		conn, err := net.Dial("tcp", m.listen)
		return err == nil && conn.Close() == nil
	}
	leads := func(m *member) bool { return m.coordination.View().IsLeader() }
	if !leads(a) {
		t.Fatal("a does not lead")
	}

	// What concerns one node alone changes in place, and so does what means nothing.
	before := now(a)
	for _, keys := range []map[string]string{
		{"interval": "7"},
		{"driftAfter": "9"},
		{"peers": `[{host: "` + a.peers[1] + `"}, {host: "` + a.peers[0] + `"}]`},
	} {
		a.change(keys)
		if now(a) != before || !leads(a) {
			t.Errorf("%v was no reason to begin anew", keys)
		}
	}
	ran(time.Now())

	// Other changes restart the backend, with the same address and instance ID.
	for _, rebuild := range []struct {
		what    string
		members []*member
		keys    map[string]string
	}{
		{"the leader", []*member{a}, map[string]string{"connectTimeout": "7"}},
		{"a follower", []*member{b}, map[string]string{"verifyPeerNames": "true"}},
		{"all at once", members, map[string]string{"connectTimeout": "8"}},
		{"all in turn, to another policy", members, map[string]string{"distribution": "spread"}},
		{"all in turn, and back", members, map[string]string{"distribution": "single-leader"}},
	} {
		var all sync.WaitGroup
		for _, m := range rebuild.members {
			step := func() {
				before := now(m)
				m.change(rebuild.keys)
				testutil.Await(t, rebuild.what+": a backend runs", func() bool { return m.backendNow() != nil })
				after := now(m)
				if after == before || !listens(m) {
					t.Errorf("%s: %s has no new backend at its address", rebuild.what, m.name)
				}
				if id := m.coordination.View().InstanceID(); id != m.instanceID {
					t.Errorf("%s: %s is now instance %s, was %s", rebuild.what, m.name, id, m.instanceID)
				}
			}
			if rebuild.what == "all at once" {
				all.Go(step)
			} else {
				step()
			}
		}
		all.Wait()
		awaitAgreement(t, members)
		ran(time.Now())
	}

	// What cannot work is refused as a whole.
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = taken.Close() }()
	before = now(c)
	set := c.config.Load().JobSetID
	for _, bad := range []struct{ key, value, want string }{
		{"listen", taken.Addr().String(), "address already in use"},
		{"listen", "no..such:" + portOf(c.listen), "no such host"},
		{"tls", "{ca: " + c.tls + "/ca.pem, cert: " + c.tls + "/none.pem, key: " + c.tls + "/node-key.pem}", "none.pem"},
		{"nodeName", "other", "a restart is required"},
		{"interval", "0", "interval must be above 0"},
	} {
		c.writeCluster(map[string]string{bad.key: bad.value})
		c.write("more.yaml", "jobs: [{name: more, schedule: '@daily', command: 'true'}]\n")
		assert.ErrorContains(t, c.Reload(t.Context()), bad.want, "reload with %s: %s", bad.key, bad.value)
		if err := c.CheckCluster(t.Context()); (err != nil) != (bad.key == "listen" || bad.key == "tls") { // Check finds the others
			t.Errorf("%s: before an upgrade in place: %v", bad.key, err)
		}
		if now(c) != before || c.config.Load().JobSetID != set {
			t.Errorf("%s: a refused reload changed something", bad.key)
		}
	}
	c.write("more.yaml", "")
	c.change(nil)
	awaitAgreement(t, members)
	last := time.Now().Truncate(time.Second)
	ran(last)
	j.fired(t, []string{"tick"}, first, last)
	if n := j.counts(t, "once")["boot"]; n != 1 {
		t.Errorf("the @reboot job ran %d times", n)
	}
}

// TestBrokenCertificatesAreNotTakenUp: a reload checks the certificates, and keeps the old ones if the
// new files do not match.
func TestBrokenCertificatesAreNotTakenUp(t *testing.T) {
	t.Parallel()
	members := startMembers(t, 3, oneJob)
	awaitAgreement(t, members)
	a := members[0]
	before := a.backendNow()
	a.write("jobs.yaml", oneJob+"    shell: /bin/bash\n")
	if err := os.WriteFile(filepath.Join(a.tls, "node-key.pem"), []byte("garbage"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := a.Reload(t.Context()); err != nil {
		t.Fatalf("a key in the middle of its renewal: %v", err)
	}
	if a.backendNow() != before || !strings.Contains(a.log.String(), "cannot reload certificates; keeping the previous ones") {
		t.Error("a running manager did not survive that")
	}
}

func TestFailedReloadIsShownOnOtherNodes(t *testing.T) {
	t.Parallel()
	agents := startCluster(t, 3, "jobs: []", "")
	for _, c := range []struct{ text, want string }{{"jobs: [", "node-b"}, {"jobs: []", ""}} {
		agents[1].write("jobs.yaml", c.text)
		testutil.Await(t, "the result of "+c.text, func() bool {
			s, err := agents[0].client.AllNodes().ConfigStatus(t.Context())
			return err == nil && strings.Join(s.FailedOn, " ") == c.want
		})
	}
}
