package command

import (
	"encoding/base64"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestClusterInit(t *testing.T) {
	dir, data := t.TempDir(), filepath.Join(t.TempDir(), "new")
	port := testutil.FreePorts(t, 1)[0]
	address := fmt.Sprintf("127.0.0.1:%d", port)
	write := func(text string) {
		if err := os.WriteFile(filepath.Join(dir, "cluster.yaml"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	initWith := func(options ...string) result {
		return run(t, nil, append([]string{"cluster", "init", "-force", "-config-dir", dir, "-listen", address},
			withDefaults(options, "-name", `a "1"`, "-advertise", "a.example.org")...)...)
	}
	write("cluster: {backend: etcd}")
	initWith("-data-dir", data).expect(t, base.ExitFailed, nil, []string{"already has a cluster section"})
	write("jobs: []")
	initWith().expect(t, base.ExitFailed, nil, []string{"needs a dataDir"})
	initWith("-data-dir", data, "-advertise", "0.0.0.0:1").expect(t, base.ExitMisuse, nil, []string{"wildcard"})
	initWith("-data-dir", data, "-advertise", "http://a:1").expect(t, base.ExitMisuse, nil, []string{"unexpected URL"})
	initWith("-data-dir", data, "-name", "a\nb").expect(t, base.ExitMisuse, nil, []string{"printable"})
	taken, err := net.Listen("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	initWith("-data-dir", data).expect(t, base.ExitFailed, nil, []string{"cannot listen"})
	taken.Close()
	if files, _ := os.ReadDir(dir); len(files) != 1 {
		t.Errorf("failed commands have left %v", files)
	}
	if _, err := os.Stat(data); err == nil {
		t.Error("failed commands have made the data directory")
	}

	initWith("-data-dir", data).expect(t, base.ExitOK, []string{"cluster-2.yaml", "cluster invite NAME"}, []string{"admin scope"})
	cfg, diags := agent.Load(agent.Options{ConfigDirs: []string{dir}})
	require.Empty(t, diags, "diagnostics of the generated configuration")
	assert.Equal(t, data, cfg.DataDir, "dataDir")
	assert.Equal(t, `a "1"`, cfg.Cluster.NodeName, "nodeName")
	assert.True(t, cfg.Cluster.ElectLeader, "electLeader should be set")
	assert.Equal(t, "a.example.org:9443", cfg.Cluster.Gossip.Advertise, "advertised address")
	initWith().expect(t, base.ExitFailed, nil, []string{"already a member"})
	initWith("-if-needed").expect(t, base.ExitOK, []string{"Nothing was changed"}, nil)

	testutil.Must(t, os.Remove(filepath.Join(dir, "cluster-2.yaml")))
	if cfg, _ := agent.Load(agent.Options{ConfigDirs: []string{dir}}); cfg.DataDir != data {
		t.Error("without its cluster section, the agent does not find the member list")
	}
}

func TestClusterJoinMisuse(t *testing.T) {
	run(t, nil, "cluster", "join").expect(t, base.ExitMisuse, nil, []string{"a token is required"})
	run(t, nil, "cluster", "join", "secret").expect(t, base.ExitFailed, nil, []string{"not a token"})
	damaged := run(t, nil, "cluster", "join", "yacron2-join-1.c2VjcmV0")
	damaged.expect(t, base.ExitFailed, nil, []string{"incomplete"})
	assert.NotContains(t, damaged.err, "c2VjcmV0", "the error should not reveal the token")
}

func TestClusterJoinRefusesTheApplySectionOfAnotherCluster(t *testing.T) {
	invitation := `{"n":"b","s":"s","h":"hash","c":"new","m":[{"a":"127.0.0.1:1","k":"` + strings.Repeat("A", 43) + `"}]}`
	token := "yacron2-join-1." + base64.RawURLEncoding.EncodeToString([]byte(invitation))
	dir := t.TempDir()
	testutil.Must(t, os.WriteFile(filepath.Join(dir, "apply.yaml"), []byte("apply: {signers: signers, cluster: old}"), 0o600))
	run(t, nil, "cluster", "join", "-config-dir", dir, "-data-dir", t.TempDir(), "-name", "b", "-advertise", "127.0.0.1:1", token).
		expect(t, base.ExitFailed, nil, []string{"a different cluster (old, not new)", "remove the apply section"})
}

func TestClusterChanges(t *testing.T) {
	invitation := api.Invitation{Name: "b", Expires: api.At(noon), Token: "yacron2-join-1.abc"}
	env := map[string]string{base.EnvAddress: serve(t, map[string]any{
		"/cluster/invite": invitation, "/cluster/invitations": []api.Invitation{invitation}, "/cluster/revoke": "{}",
		"/cluster/remove": api.Removal{Behind: []string{"d", "e"}},
	})}
	if r := run(t, env, "cluster", "invite", "b"); r.out != invitation.Token+"\n" || strings.Contains(r.err, invitation.Token) {
		t.Errorf("invite: %+v", r)
	}
	run(t, env, "cluster", "invite", "-list").expect(t, base.ExitOK, []string{"b", "2026-03-01"}, nil)
	run(t, env, "cluster", "invite", "-revoke", "b").expect(t, base.ExitOK, []string{"revoked"}, nil)
	run(t, env, "cluster", "remove", "c").expect(t, base.ExitOK, []string{"c is removed"}, []string{"old key of c", ": d, e"})
	for _, args := range []string{"invite", "invite -list b", "invite -revoke -replace b", "invite -ttl 0 b", "invite -ttl soon b", "remove",
		"invite -reusable b*", "invite -confined b*", "invite -max 3 b", "invite -confined -reusable -max 0 b*", "invite -list -tags a",
		"invite -remove-after 0 b", "invite -if-needed -replace b", "invite -if-needed -list", "tag b", "tag b web eu", "leave b"} {
		run(t, env, strings.Fields("cluster "+args)...).expect(t, base.ExitMisuse, nil, []string{"error: "})
	}
}

func TestClusterChangesOfWorkers(t *testing.T) {
	invitation := api.Invitation{Name: "web*", Expires: api.At(noon), Token: "abc", Confined: true, Reusable: true, Max: 5, RemoveAfter: 3600}
	env := map[string]string{base.EnvAddress: serve(t, map[string]any{
		"/cluster/invite":      invitation,
		"/cluster/invitations": []api.Invitation{invitation},
		"/cluster/remove":      api.Removal{Invitations: []string{"web*"}},
		"/cluster/tag":         api.RosterMember{Name: "web7", Tags: []string{"web", "eu"}},
		"/cluster/leave":       api.Departure{Left: true},
	})}
	run(t, env, "cluster", "invite", "-confined", "-reusable", "web*").expect(t, base.ExitOK, []string{"abc"}, []string{"join -if-needed"})
	run(t, env, "cluster", "invite", "-list").expect(t, base.ExitOK, []string{"-confined -reusable -max 5 -remove-after 1h"}, nil)
	run(t, env, "cluster", "remove", "web7").expect(t, base.ExitOK, []string{"removed"}, []string{"invite -revoke 'web*'"})
	run(t, env, "cluster", "tag", "web7", "web,eu").expect(t, base.ExitOK, []string{"web, eu"}, nil)
	run(t, env, "cluster", "leave").expect(t, base.ExitOK, []string{"has left"}, nil)
}

func TestClusterJoinChecksAConfinedToken(t *testing.T) {
	invitation := `{"n":"web*","s":"s","f":true,"r":true,"m":[{"a":"127.0.0.1:1","k":"` + strings.Repeat("A", 43) + `"}]}`
	token := "yacron2-join-1." + base64.RawURLEncoding.EncodeToString([]byte(invitation))
	dir := t.TempDir()
	join := func(text string, options ...string) result {
		testutil.Must(t, os.WriteFile(filepath.Join(dir, "a.yaml"), []byte(text), 0o600))
		return run(t, nil, append([]string{"cluster", "join", "-config-dir", dir, "-data-dir", t.TempDir(), token}, options...)...)
	}
	join("jobs: []", "-advertise", "127.0.0.1:1").expect(t, base.ExitMisuse, nil, []string{"omit -advertise"})
	join("jobs: []", "-name", "db").expect(t, base.ExitFailed, nil, []string{"match web*"})
	join("cluster: {nodeName: web7, advertise: '127.0.0.1:1'}").expect(t, base.ExitFailed, nil, []string{"confined: true"})
}
