package roster

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/store"
)

func inBubble(t *testing.T, name string, test func(*testing.T)) {
	t.Run(name, func(t *testing.T) { synctest.Test(t, test) })
}

// newMember returns the node a, which reaches no other member, with the store of its roster.
func newMember(t *testing.T, voters, others string) (*Node, *store.Local) {
	id, dir, settings, stored := newIdentity("a"), t.TempDir(), store.NewSettings(), store.NewLocal(nil, nil)
	t.Cleanup(settings.Close)
	id.Roster = rosterOf(voters, others)
	id.Roster.byName("a").Key = id.key()
	if err := id.Save(dir); err != nil {
		t.Fatal(err)
	}
	settings.SetAlone(false)
	settings.Share(stored, nil, nil)
	n := New(Config{
		DataDir: dir, Logger: hclog.NewNullLogger(), Now: time.Now, Settings: settings,
		Dial:    func(context.Context, string, string) (net.Conn, error) { return nil, errors.New("no route") },
		Cluster: func() Cluster { return Cluster{Store: storeOf(voters)} }, Moved: func() {}, Reseat: func(context.Context) {},
		Signers: noSigners,
	})
	n.Configure(Options{Node: "a", Address: "a:1"})
	synctest.Wait()
	return n, stored
}

// Another member has stored the removal, and this node has not read it yet.
func TestRemovedNodeChangesNothing(t *testing.T) {
	for name, change := range map[string]func(*Node) error{
		"remove": func(n *Node) error { _, err := n.Remove(context.Background(), "d", false); return err },
		"invite": func(n *Node) error {
			_, _, _, err := n.Invite(context.Background(), "e", Terms{TTL: time.Hour})
			return err
		},
	} {
		inBubble(t, name, func(t *testing.T) {
			n, stored := newMember(t, "abc", "d")
			r := n.state.Load().Roster.clone()
			r.drop(func(m Member) bool { return m.Name == "a" })
			r.Version++
			stored.Update(t.Context(), []string{"\x03roster"}, func(string, store.Read) ([]byte, error) { return r.encode(), nil })
			err := change(n)
			assert.ErrorAs(t, err, new(Refusal), "change by a removed node")
			assert.ErrorContains(t, err, "was removed", "change by a removed node")
			assert.Equal(t, r.Version, n.state.Load().Roster.Version, "version of the roster")
		})
	}
}

// Neither this node nor another could read a roster with such an address.
func TestInvalidAddressIsNotStored(t *testing.T) {
	for name, address := range map[string]string{"newline": "a\n:1", "length": strings.Repeat("a", maxName) + ":1", "port": "a:65536"} {
		inBubble(t, name, func(t *testing.T) {
			n, _ := newMember(t, "a", "")
			n.Configure(Options{Node: "a", Address: address})
			n.claimAddress(t.Context())
			id, err := Load(n.cfg.DataDir)
			require.NoError(t, err)
			assert.Equal(t, "a at a:1", id.Roster.String(), "stored members")
			assert.Len(t, n.Status().Troubles, 1, "troubles")
		})
	}
}
