package apply

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/crypto/ssh"

	"github.com/yacron2/yacron2/agent/bundle"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/store"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func newKey() ssh.Signer {
	_, key, _ := ed25519.GenerateKey(nil)
	return must(ssh.NewSignerFromKey(key))
}

// testNode is a Node of a single agent, or one whose peer offers a version.
type testNode struct {
	*Node
	key     ssh.Signer
	config  atomic.Pointer[config.Config]
	offered *api.Bundle // nil: there is no peer
	chunks  int         // that the peer was asked for
}

func newTestNode(t *testing.T, dataDir string, key ssh.Signer) *testNode {
	t.Helper()
	n, settings := &testNode{key: key}, store.NewSettings()
	n.config.Store(&config.Config{Apply: &config.Apply{Cluster: "prod", Keys: []config.Signer{{Key: key.PublicKey()}}}})
	n.Node = New(Config{
		DataDir: dataDir, Logger: hclog.NewNullLogger(), Settings: settings, Name: func() string { return "a" }, Current: n.config.Load,
		ClusterID:    func() string { return "" },
		OlderMembers: func() []string { return nil },
		NoVote:       func() bool { return false },
		Cluster:      func() Cluster { return Cluster{Peers: []Peer{{Name: "b", Reachable: n.offered != nil}}} },
		Ask: func(_ context.Context, _ string, q Request) (Reply, error) {
			if q.Offset < 0 {
				return Reply{Bundle: n.offered}, nil
			}
			n.chunks++
			return Reply{Chunk: n.offered.Content}, nil
		},
		Try: func(*config.Bundle) (*config.Config, config.Diagnostics) { return &config.Config{}, nil },
		Reload: func(context.Context) error {
			next := *n.config.Load()
			next.Version = must(n.Files()).Version
			n.config.Store(&next)
			return nil
		},
	})
	t.Cleanup(func() {
		_ = n.Stop(context.Background())
		settings.Close()
	})
	return n
}

// next returns the version after the current one, as signed at some time after an edit.
func (n *testNode) next(key ssh.Signer, at time.Time, edit func(*bundle.Statement)) api.Bundle {
	s := bundle.Statement{Cluster: "prod", Version: 1}
	if current, _, _ := n.versions.newest(); current.Signed != nil {
		s.Version, s.Previous = current.Version+1, current.Hash
	}
	archive := must(bundle.Pack(map[string][]byte{"a.yaml": fmt.Append(nil, "# ", s.Version)}))
	if s.Content = bundle.Hash(archive); edit != nil {
		edit(&s)
	}
	b := must(bundle.Sign(s, key, at))
	b.Content = archive
	return b
}

// follow lets the agreed value name a version that the peer has.
func (n *testNode) follow(ctx context.Context, b api.Bundle) error {
	n.offered = &b
	defer func() { n.offered = nil }()
	return errors.Join(keeper{n.Node}.Agreed(headOf(must(bundle.Parse(b))).encode()), n.sync(ctx))
}

// Neither the agreed value nor a peer can make a node load what its signers have not signed as its next version.
func TestNodeVerifiesWhatPeersOffer(t *testing.T) {
	t.Parallel()
	n, now := newTestNode(t, t.TempDir(), newKey()), time.Now()
	first := n.next(n.key, now, nil)
	if err := n.follow(t.Context(), first); err != nil {
		t.Fatal(err)
	}
	loser := n.next(n.key, now, func(s *bundle.Statement) { s.Note = "loser" })
	if err := n.follow(t.Context(), n.next(n.key, now.Add(-time.Hour), nil)); err != nil { // it may have been down
		t.Fatal(err)
	}
	swapped := n.next(n.key, now, nil)
	swapped.Content = first.Content
	for _, test := range []struct {
		b      api.Bundle
		want   string
		chunks int
	}{
		{n.next(newKey(), now, nil), "is not in", 0},
		{n.next(n.key, now, func(s *bundle.Statement) { s.Cluster = "staging" }), `signed for the cluster "staging"`, 0},
		{n.next(n.key, now, func(s *bundle.Statement) { s.Previous = bundle.Hash(nil) }), "is based on a version 2 that differs", 0},
		{first, "never goes back", 0},
		{loser, "never goes back", 0},
		{swapped, "do not match the signed hash", 2}, // the changes, and then the archive
	} {
		n.chunks = 0
		err := n.follow(t.Context(), test.b)
		assert.Error(t, err, "case %q: the offer should be rejected", test.want)
		assert.Contains(t, n.Trouble(), test.want, "reported problem; error: %v", err)
		assert.Equal(t, int64(2), n.config.Load().Version, "case %q: running version", test.want)
		assert.Equal(t, test.chunks, n.chunks, "case %q: requests for files", test.want)
	}
	if got := decodeHead(keeper{n.Node}.Newest(nil)); got.Version != 2 {
		t.Errorf("it would refill a lost store with %+v", got)
	}
}

// The next version is committed while the node still fetches the one before.
func TestFailedReloadOfALaterVersionIsReported(t *testing.T) {
	t.Parallel()
	n := newTestNode(t, t.TempDir(), newKey())
	first := n.next(n.key, time.Now(), nil)
	second := n.next(n.key, time.Now(), func(s *bundle.Statement) { s.Version, s.Previous = 2, must(bundle.Parse(first)).Hash })
	v, ask := must(n.admit(second)), n.cfg.Ask
	n.cfg.Ask = func(ctx context.Context, node string, q Request) (Reply, error) {
		if err := errors.Join(n.versions.put(v, second.Content), keeper{n.Node}.Agreed(headOf(v.Signed).encode())); err != nil {
			t.Error(err)
		}
		return ask(ctx, node, q)
	}
	n.cfg.Reload = func(context.Context) error { return errors.New("no such account") }
	_ = n.follow(t.Context(), first) // it is outdated
	if err := n.sync(t.Context()); err != nil || !strings.Contains(n.Trouble(), "version 2 of the applied jobs is not in effect: no such account") {
		t.Errorf("%v, with the trouble %q", err, n.Trouble())
	}
}

func TestApplyRejects(t *testing.T) {
	t.Parallel()
	n, now := newTestNode(t, t.TempDir(), newKey()), time.Now()
	n.Start()
	first := n.next(n.key, now, nil)
	result, err := n.Apply(t.Context(), first)
	require.NoError(t, err)
	require.True(t, result.Applied, "the first version should be applied: %+v", result)
	require.Equal(t, int64(1), result.Nodes[0].Version, "version of the node")
	for _, test := range []struct {
		b    api.Bundle
		want error
	}{
		{first, ErrConflict},
		{n.next(n.key, now, func(s *bundle.Statement) { s.Version++ }), ErrConflict},
		{n.next(n.key, now, func(s *bundle.Statement) { s.Previous = bundle.Hash(nil) }), ErrConflict},
		{n.next(n.key, now, func(s *bundle.Statement) { s.Content = bundle.Hash(nil) }), ErrInvalid},
		{n.next(n.key, now.Add(-bundle.Validity-time.Second), nil), ErrInvalid},
		{n.next(n.key, now.Add(time.Hour), nil), ErrInvalid},
		{n.next(n.key, now, func(s *bundle.Statement) { s.Cluster = "staging" }), ErrUntrusted},
		{n.next(newKey(), now, nil), ErrUntrusted},
	} {
		if _, err := n.Apply(t.Context(), test.b); !errors.Is(err, test.want) || must(n.Files()).Version != 1 {
			t.Errorf("%s: got %v, want %v", test.b.Statement, err, test.want)
		}
	}
}

// The store fails between the check and the commit.
func TestApplyIsUnconfirmedOnlyOnceItCommits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newTestNode(t, t.TempDir(), newKey())
		n.cfg.Try = func(*config.Bundle) (*config.Config, config.Diagnostics) {
			n.cfg.Settings.SetAlone(false)
			return &config.Config{}, nil
		}
		n.Start()
		for _, want := range []bool{true, false} {
			if _, err := n.Apply(t.Context(), n.next(n.key, time.Now(), nil)); err == nil || errors.Is(err, ErrUnconfirmed) != want {
				t.Errorf("unconfirmed must be %v: %v", want, err)
			}
		}
	})
}

func TestStoreKeepsTwentyVersions(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := newTestNode(t, dir, newKey())
	for range keptVersions + 2 {
		if err := n.follow(t.Context(), n.next(n.key, time.Now(), nil)); err != nil {
			t.Fatal(err)
		}
	}
	restarted := newTestNode(t, dir, newKey()) // its signer was removed
	list, files := must(restarted.Status(t.Context())).Versions, must(os.ReadDir(n.versions.dir))
	require.Len(t, list, keptVersions, "kept versions")
	assert.Equal(t, int64(22), list[0].Version, "newest version")
	assert.Equal(t, int64(22), must(restarted.Files()).Version, "current version after the restart")
	assert.Len(t, files, 2*keptVersions+1, "stored files")

	// A damaged archive is an error, and a peer replaces it.
	current := must(n.Bundle(22))
	if err := os.WriteFile(n.versions.path(bundle.Hash(current.Content)+archiveSuffix), []byte("x"), 0o600); err != nil {
		t.Fatal(err)
	}
	damaged := newTestNode(t, dir, n.key)
	if _, err := damaged.Files(); !errors.Is(err, bundle.ErrContent) {
		t.Errorf("a damaged archive: %v", err)
	}
	if err := damaged.follow(t.Context(), current); err != nil || must(damaged.Files()).Version != 22 {
		t.Errorf("it is not repaired: %v", err)
	}
}

func TestNewKeysAreRefusedWhileAMemberHasThePreviousVersion(t *testing.T) {
	t.Parallel()
	n := newTestNode(t, t.TempDir(), newKey())
	n.cfg.OlderMembers = func() []string { return []string{"old"} }
	apply := func(text string) error {
		archive := must(bundle.Pack(map[string][]byte{"a.yaml": []byte(text)}))
		b := n.next(n.key, time.Now(), func(s *bundle.Statement) { s.Content = bundle.Hash(archive) })
		b.Content = archive
		_, _, err := n.receive(t.Context(), b)
		return err
	}
	require.ErrorIs(t, apply("jobs: [{name: a, script: a.sh, timeout: 1h}]"), config.ErrOlderMember)
	require.ErrorIs(t, apply("notify: {fromFile: /url}"), config.ErrOlderMember)
	require.NoError(t, apply("jobs: [{name: a, script: a.sh}]"))
}
