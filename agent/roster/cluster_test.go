package roster

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/store"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// testCluster is a site whose voters share a store and admit confined workers. The voter a leads. The test says what gossip knows.
type testCluster struct {
	*site
	a, b, c *Node
	stored  *store.Local
	events  testutil.Buffer // the calls of Config.Left and Config.Expired

	connected   sync.Map // name → Cluster.Connected
	hint        atomic.Int32
	workerDials atomic.Int32
}

func withCluster(t *testing.T, test func(*testing.T, *testCluster)) {
	synctest.Test(t, func(t *testing.T) {
		f := &testCluster{site: newSite(t, "abc"), stored: store.NewLocal(nil, nil)}
		f.connect("a", "b", "c")
		f.connect("b", "a", "c")
		f.connect("c", "a", "b")
		f.a = f.run(f.identities["a"])
		f.b = f.run(f.identities["b"])
		f.c = f.run(f.identities["c"])
		test(t, f)
	})
}

// connect sets the peers that answer a node.
func (f *testCluster) connect(name string, peers ...string) { f.connected.Store(name, peers) }

func (f *testCluster) cluster(name string) Cluster {
	c := Cluster{Leads: name == "a", Store: storeOf("abc"), Hints: map[string]string{}}
	peers, _ := f.connected.Load(name)
	c.Connected, _ = peers.([]string)
	c.Agreed = c.Connected
	c.JobSet = func(peer string) string { return "jobs of " + peer }
	for _, peer := range c.Connected {
		c.Hints[peer] = fmt.Sprint("hint ", f.hint.Load())
	}
	return c
}

func (f *testCluster) run(id *Identity) *Node {
	dir, settings := f.t.TempDir(), store.NewSettings()
	f.t.Cleanup(settings.Close)
	settings.SetAlone(false)
	settings.Share(f.stored, nil, nil)
	testutil.Must(f.t, id.Save(dir))
	n := New(Config{
		DataDir: dir, Logger: hclog.NewNullLogger(), Now: time.Now, Settings: settings, Signers: noSigners,
		Moved: func() {}, Reseat: func(context.Context) {}, Joined: func(string, string) {},
		Cluster: func() Cluster { return f.cluster(id.Name) },
		Admit:   func(_ string, request json.RawMessage) (json.RawMessage, error) { return request, nil },
		Left:    func(name string) { fmt.Fprint(&f.events, name, " left;") },
		Expired: func(name string, _ time.Duration) { fmt.Fprint(&f.events, name, " expired;") },
		Dial: func(ctx context.Context, network, address string) (net.Conn, error) {
			if id.IsConfined() {
				f.workerDials.Add(1)
			}
			if !slices.Contains([]string{"a:1", "b:1", "c:1"}, address) {
				f.t.Errorf("%s dials %q, which is no voter", id.Name, address)
			}
			return f.dial(ctx, network, address)
		},
	})
	address := id.Roster.byName(id.Name).Address
	n.Configure(Options{Node: id.Name, Address: address, Confined: id.IsConfined(), JobSet: election.JobSet{ID: "jobs"}})
	f.nodes.Store(address, n)
	n.Start()
	f.t.Cleanup(func() { f.stop(n) })
	synctest.Wait()
	return n
}

func (f *testCluster) tryInvite(name string, terms Terms) (*Token, error) {
	terms.TTL = time.Hour
	text, _, _, err := f.a.Invite(f.t.Context(), name, terms)
	if err != nil {
		return nil, err
	}
	return ParseToken(text)
}

func (f *testCluster) invite(name string, terms Terms) *Token {
	f.t.Helper()
	token, err := f.tryInvite(name, terms)
	testutil.Must(f.t, err)
	return token
}

func (f *testCluster) tryJoin(name string, token *Token) (*Admission, error) {
	defer synctest.Wait()
	applicant := Applicant{Token: token, Name: name, Save: func(*Identity) error { return nil }, Now: time.Now, Dial: f.dial}
	return applicant.Join(f.t.Context())
}

func (f *testCluster) join(name string, token *Token) *Identity {
	f.t.Helper()
	admitted, err := f.tryJoin(name, token)
	testutil.Must(f.t, err)
	return admitted.Identity
}

// add admits a confined worker with an invitation of its own.
func (f *testCluster) add(name string, terms Terms) *Identity {
	f.t.Helper()
	terms.Confined = true
	return f.join(name, f.invite(name, terms))
}

func (f *testCluster) roster() *Roster { return f.a.Identity().Roster }

// send makes a request to the voter a.
func (f *testCluster) send(from *Identity, request *message) (*message, error) {
	return Dialer(f.dial).call(f.t.Context(), from.certificate(), f.roster().byName("a").contact(), request, time.Now)
}

// pass advances the bubble's clock.
func pass(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("got %v, want an error with %q", err, text)
	}
}
