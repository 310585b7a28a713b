package apply

import (
	"context"
	"crypto/rand"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/yacron2/yacron2/agent/bundle"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// large returns the next version with an archive of about a megabyte.
func (n *testNode) large() api.Bundle {
	noise := make([]byte, 1<<20)
	rand.Read(noise)
	archive := must(bundle.Pack(map[string][]byte{"a.yaml": fmt.Appendf(nil, "# %x", noise)}))
	b := n.next(n.key, time.Now(), func(s *bundle.Statement) { s.Content = bundle.Hash(archive) })
	b.Content = archive
	return b
}

func TestCheckWaitsForSlowDownload(t *testing.T) {
	const perByte = time.Second / 24_000 // 256 kbit/s, in base64
	for _, p := range []Peer{{Name: "voter", Vote: true}, {Name: "worker", Worker: true}, {Name: "confined", Worker: true, Confined: true}} {
		t.Run(p.Name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := newTestNode(t, t.TempDir(), newKey())
				slow := newTestNode(t, t.TempDir(), n.key)
				p.Reachable = true
				n.cfg.Settings.SetAlone(true)
				n.cfg.Cluster = func() Cluster { return Cluster{Peers: []Peer{p}} }
				n.cfg.Ask = func(_ context.Context, _ string, q Request) (Reply, error) { return slow.Answer(q) }
				slow.cfg.Ask = func(ctx context.Context, _ string, q Request) (Reply, error) {
					r := must(n.Answer(q))
					return r, timing.Sleep(ctx, time.Duration(len(r.Chunk))*perByte)
				}

				v, archive, err := n.receive(t.Context(), n.large())
				testutil.Must(t, err)
				testutil.Must(t, n.versions.put(v, archive))
				if got := n.checkAll(t.Context(), v.Signed, len(archive))[1]; got.Unreachable || got.Error != "" {
					t.Errorf("the slow node has not passed the check: %+v", got)
				}
			})
		})
	}
}

func TestWorkerCannotDownloadForever(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newTestNode(t, t.TempDir(), newKey())
		n.cfg.Settings.SetAlone(true)
		n.cfg.Cluster = withConfinedWorker
		n.cfg.Ask = func(context.Context, string, Request) (Reply, error) {
			return Reply{Pending: true, Fetching: true}, nil
		}
		n.Start()

		began := time.Now()
		if result, err := n.Apply(t.Context(), n.large()); !result.Applied {
			t.Fatalf("not applied: %+v, %v", result, err)
		}
		if took := time.Since(began); took > maxWorkerDownload {
			t.Errorf("it took %v, want at most %v", took, maxWorkerDownload)
		}
	})
}
