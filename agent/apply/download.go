package apply

import (
	"context"

	"github.com/yacron2/yacron2/agent/bundle"
)

// Scripts and files make an archive large, and most versions change few of them. The node that coordinates a version therefore
// offers only the changes to the nodes that have the previous version. All other nodes download the whole archive.

// offer is the result of bundle.Signed.Changes for a version.
type offer struct {
	hash    string
	changes []byte
}

// offerChanges computes the changes of a version, and offers them instead of those of the previous version. They are computed
// in advance, so that a worker's request cannot trigger that expensive work.
func (n *Node) offerChanges(s *bundle.Signed, files map[string][]byte) {
	if base := n.baseOf(s); base != nil {
		if changes, ok := s.Changes(base, files); ok {
			n.offer.Store(&offer{s.Hash, changes})
		}
	}
}

// baseOf returns the files of the current version if s directly follows that version, and otherwise nil.
func (n *Node) baseOf(s *bundle.Signed) map[string][]byte {
	current, files, _ := n.versions.newest()
	if files == nil || current.Hash != s.Previous {
		return nil
	}
	return files.Files
}

// download fetches the archive of a version from a node. On a slow link, the download for a check may still be running
// when the version is committed, so concurrent calls share one download. The download continues after ctx has ended.
func (n *Node) download(ctx context.Context, node string, s *bundle.Signed) ([]byte, error) {
	done := n.downloads.DoChan(s.Hash, func() (any, error) { return n.fetchArchive(n.ctx, node, s, n.baseOf(s)) })
	select {
	case <-ctx.Done():
		return nil, ctx.Err()
	case result := <-done:
		return result.Val.([]byte), result.Err
	}
}

// fetchArchive returns the verified archive of a version. It asks only for the changes unless base is nil.
func (n *Node) fetchArchive(ctx context.Context, node string, s *bundle.Signed, base map[string][]byte) ([]byte, error) {
	data, err := n.fetchChunks(ctx, node, Request{Fetch: s.Hash, Changes: base != nil})
	switch {
	case err != nil:
		return nil, err
	case bundle.Hash(data) == s.Content:
		return data, nil
	case base == nil:
		return nil, bundle.ErrContent
	}
	if archive, err := s.Rebuild(base, data); err == nil {
		return archive, nil
	}
	return n.fetchArchive(ctx, node, s, nil) // This program may compress differently, or the offer was replaced meanwhile.
}

func (n *Node) fetchChunks(ctx context.Context, node string, q Request) (data []byte, err error) {
	for len(data) <= bundle.MaxArchive {
		q.Offset = int64(len(data))
		r, err := n.cfg.Ask(ctx, node, q)
		if err != nil {
			return nil, err
		}
		data = append(data, r.Chunk...)
		if len(r.Chunk) < chunkSize {
			break
		}
	}
	return data, nil
}
