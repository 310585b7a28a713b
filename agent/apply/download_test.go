package apply

import (
	"context"
	"crypto/rand"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/bundle"
	"github.com/yacron2/yacron2/api"
)

func TestNodeDownloadsOnlyTheChangedFiles(t *testing.T) {
	type files = map[string][]byte
	large, text := make([]byte, 50_000), []byte("# text")
	rand.Read(large)
	first := files{"a.yaml": text, "large": large, "old": text, "empty": {}}
	second := files{"a.yaml": []byte("# changed"), "large": large, "new": text, "empty": {}}

	for name, c := range map[string]struct {
		next      files
		isDryRun  bool
		answer    func(voter *testNode, q Request) (Reply, error) // nil means Answer
		wantWhole bool
		requests  int
	}{
		"changed, added and removed files": {next: second, requests: 1},
		"dry run":                          {next: second, isDryRun: true, requests: 1},
		"file that has become empty":       {next: files{"a.yaml": {}, "large": large}, wantWhole: true, requests: 1},
		"changes that were not signed": {next: second, wantWhole: true, requests: 2, answer: func(voter *testNode, q Request) (Reply, error) {
			if q.Changes {
				return Reply{Chunk: must(bundle.Pack(files{"a.yaml": []byte("# forged"), "large": nil}))}, nil
			}
			return voter.Answer(q)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				voter := newTestNode(t, t.TempDir(), newKey())
				worker := newTestNode(t, t.TempDir(), voter.key)
				sign := func(content files, isDryRun bool) api.Bundle {
					archive := must(bundle.Pack(content))
					b := voter.next(voter.key, time.Now(), func(s *bundle.Statement) { s.Content, s.DryRun = bundle.Hash(archive), isDryRun })
					b.Content = archive
					return b
				}
				previous := sign(first, false)
				require.NoError(t, voter.follow(t.Context(), previous))
				require.NoError(t, worker.follow(t.Context(), previous))

				voter.cfg.Settings.SetAlone(true)
				v, archive, err := voter.receive(t.Context(), sign(c.next, c.isDryRun))
				require.NoError(t, err)
				voter.dryRuns.archives.Store(v.Hash, archive)
				requests, received := 0, 0
				worker.cfg.Ask = func(_ context.Context, _ string, q Request) (r Reply, err error) {
					if c.answer != nil {
						r, err = c.answer(voter, q)
					} else {
						r, err = voter.Answer(q)
					}
					requests, received = requests+1, received+len(r.Chunk)
					return r, err
				}

				got, err := worker.download(t.Context(), "a", v.Signed)
				require.NoError(t, err)
				assert.Equal(t, v.Content, bundle.Hash(got), "hash of the archive")
				assert.Equal(t, c.wantWhole, received > len(large), "whether the large file is among the %d bytes", received)
				assert.Equal(t, c.requests, requests, "requests")
			})
		})
	}
}
