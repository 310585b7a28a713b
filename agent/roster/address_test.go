package roster

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/stretchr/testify/assert"
	"google.golang.org/grpc/test/bufconn"

	"github.com/yacron2/yacron2/store"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// site is a network in a bubble. Its members have their names as recorded hosts.
type site struct {
	t          *testing.T
	identities map[string]*Identity
	nodes      sync.Map // address → server
}

// server is a Node, or a node of a different version.
type server interface {
	TLSConfig(*tls.ClientHelloInfo) *tls.Config
	Serve(context.Context, *tls.Conn)
}

func newSite(t *testing.T, voters string) *site {
	s := &site{t: t, identities: map[string]*Identity{}}
	r := rosterOf(voters, "")
	for i, m := range r.Members {
		id := newIdentity(m.Name)
		id.Roster = r
		r.Members[i].Key = id.key()
		s.identities[m.Name] = id
	}
	return s
}

func (s *site) dial(_ context.Context, _, address string) (net.Conn, error) {
	found, ok := s.nodes.Load(address)
	if !ok {
		return nil, errors.New("no route")
	}
	n := found.(server)
	port := bufconn.Listen(16 << 10) // with net.Pipe, both ends of a failed handshake would block in a write
	go func() {
		accepted, _ := port.Accept()
		defer accepted.Close()
		config := n.TLSConfig(&tls.ClientHelloInfo{SupportedProtos: []string{Protocol}})
		conn := tls.Server(accepted, config)
		if conn.Handshake() == nil {
			n.Serve(s.t.Context(), conn)
		}
	}()
	return port.Dial()
}

// start runs a member from a copy of its first data directory. It listens at its address unless another node does.
func (s *site) start(name, address string) *Node {
	dir, settings := s.t.TempDir(), store.NewSettings()
	s.t.Cleanup(settings.Close)
	settings.SetAlone(false)
	testutil.Must(s.t, s.identities[name].Save(dir))
	n := New(Config{
		DataDir: dir, Logger: hclog.NewNullLogger(), Now: time.Now, Settings: settings, Dial: s.dial,
		Cluster: func() Cluster { return Cluster{} }, Moved: func() {}, Reseat: func(context.Context) {},
	})
	n.Configure(Options{Node: name, Address: address})
	if address != name+":1" && n.Barred() == "" {
		s.t.Errorf("%s runs jobs at a new address before it has looked for its original", name)
	}
	s.nodes.LoadOrStore(address, n)
	n.Start()
	s.t.Cleanup(func() { s.stop(n) })
	synctest.Wait()
	return n
}

func (s *site) stop(n *Node) {
	s.nodes.CompareAndDelete(n.state.Load().Address, n)
	n.Stop(s.t.Context())
	synctest.Wait() // A request that dial is still serving may write to the data directory.
}

// settles checks that the nodes arrive at a member list, and take part without troubles.
func (s *site) settles(members string, nodes ...*Node) {
	s.t.Helper()
	<-time.After(duplicateKept + time.Second)
	for _, n := range nodes {
		got := n.state.Load()
		assert.Equal(s.t, members, got.Roster.String(), "members on %s", got.Name)
		assert.Empty(s.t, n.Barred(), "reason why %s is barred", got.Name)
		assert.Empty(s.t, troublesOf(n), "troubles of %s", got.Name)
	}
}

func troublesOf(n *Node) string { return strings.Join(n.Status().Troubles, "\n") }

func TestMembersExchangeAddresses(t *testing.T) {
	for _, hosts := range []string{"acb", "bca", "cab", "ba", "acx"} {
		inBubble(t, hosts, func(t *testing.T) {
			names := "abc"[:len(hosts)]
			s := newSite(t, names)
			var nodes []*Node
			var want []string
			for i := range names {
				name, address := names[i:i+1], hosts[i:i+1]+":1"
				nodes = append(nodes, s.start(name, address))
				want = append(want, name+" at "+address)
			}
			s.settles(strings.Join(want, ", "), nodes...)
		})
	}
}

func TestAddressIsTakenOnlyFromAMemberThatIsGone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, "abc")
		a, b, c := s.start("a", "a:1"), s.start("b", "b:1"), s.start("c", "c:1")
		b.Configure(Options{Node: "b", Address: "c:1"})
		s.settles("a at a:1, b at b:1, c at c:1", a, c)
		if !strings.Contains(troublesOf(b), "address of the member c") {
			t.Errorf("b reports %q", troublesOf(b))
		}

		s.stop(c)
		<-time.After(exchangeEvery)
		if peers := a.Seat().Peers; len(peers) != 2 || peers["c:1"] != "b" {
			t.Errorf("the peers of a are %v", peers)
		}
	})
}

func TestCloneStaysOut(t *testing.T) {
	for _, address := range []string{"x:1", "a:1"} {
		inBubble(t, address, func(t *testing.T) {
			s := newSite(t, "ab")
			a, b, clone := s.start("a", "a:1"), s.start("b", "b:1"), s.start("a", address)
			<-time.After(exchangeEvery)
			for _, n := range []*Node{a, b, clone} {
				if !strings.Contains(troublesOf(n)+n.Status().NoVote, "duplicate of a") {
					t.Errorf("%s reports %q", n.state.Load().Address, troublesOf(n))
				}
			}

			s.stop(a)
			<-time.After(2 * exchangeEvery)
			if seat := clone.Seat(); seat.Voters != nil || seat.Barred == "" {
				t.Errorf("while the original restarts, the clone has the seat %+v", seat)
			}
			s.stop(clone)
			s.settles("a at a:1, b at b:1", s.start("a", "a:1"), b)
		})
	}
}

// A clone that starts while the original is down cannot be told from a move.
func TestOriginalReturnsAfterItsClone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, "ab")
		b, clone := s.start("b", "b:1"), s.start("a", "x:1")
		s.settles("a at x:1, b at b:1", clone, b)
		a := s.start("a", "a:1")
		<-time.After(2 * exchangeEvery)
		if a.Seat().Voters != nil || clone.Barred() != "" {
			t.Errorf("the original is barred by %q, and the clone by %q", a.Barred(), clone.Barred())
		}
		s.stop(clone)
		<-time.After(exchangeEvery)
		s.settles("a at a:1, b at b:1", a, b)
	})
}

func TestNewMemberReusesAnAddress(t *testing.T) {
	r := rosterOf("abc", "")
	before := r.clone()
	r.Invitations = []Invitation{{Name: "d", Hash: hash("secret"), Expires: noon.Add(time.Hour)}}
	testutil.Must(t, r.admit(Member{Name: "d", Key: newIdentity("d").key(), Address: "c:1"}, "secret", noon))
	r.Version++
	r = before.merge(r)
	testutil.Must(t, r.validate())
	if r.byName("c").hasAddress() || votes(r) != "ABCd" {
		t.Errorf("the members are %s", r)
	}
}
