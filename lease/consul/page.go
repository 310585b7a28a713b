package consul

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"path"
	"strings"
	"time"

	"github.com/hashicorp/consul/api"

	"github.com/yacron2/yacron2/lease"
)

// pageInfo is the value of a small key that is written with each page. A blocking query returns everything below its
// prefix, so nodes watch these small keys and then read only the pages that have changed.
type pageInfo struct {
	Instance string    `json:"instance"`
	Written  time.Time `json:"written"`
}

func (s *Store) pageInfoPrefix() string { return s.key + "-pages/info/" }

// pageDataKey returns the key of a node's page. A name such as "a//b" or ".." is encoded, because Consul
// would redirect the request for it.
func (s *Store) pageDataKey(node string) string {
	if name := "/" + strings.TrimSuffix(node, "/"); name == "/" || path.Clean(name) != name {
		node = hex.EncodeToString([]byte(node))
	}
	return s.key + "-pages/data/" + node
}

// PageLimit implements lease.Store. Consul accepts transactions of up to 512 KiB, with the values in base64.
func (s *Store) PageLimit() int { return 256 << 10 }

// PutPage implements lease.Store.
func (s *Store) PutPage(ctx context.Context, page []byte) error {
	info := lease.JSON(pageInfo{Instance: s.cfg.Identity.InstanceID, Written: time.Now().UTC()})
	node := s.cfg.Identity.NodeName
	revision, err := s.KV.Commit(ctx, nil, []lease.KeyWrite{{Key: s.pageDataKey(node), Value: page}, {Key: s.pageInfoPrefix() + node, Value: info}})
	if err == nil && revision == 0 {
		err = errors.New("consul rejected this node's history page")
	}
	return err
}

// Pages implements lease.Store.
func (s *Store) Pages(ctx context.Context) ([]lease.Page, error) {
	for {
		var infos api.KVPairs
		err := s.next(ctx, s.pageQuery, func(c *api.Client, o *api.QueryOptions) (meta *api.QueryMeta, err error) {
			infos, meta, err = c.KV().List(s.pageInfoPrefix(), o)
			return meta, err
		})
		if err != nil {
			return nil, err
		}
		first := s.pagesRead == nil
		pages, err := s.readPages(ctx, infos)
		if err != nil {
			s.pageQuery.index = 0 // read the same changes again
			return nil, err
		}
		if first || len(pages) > 0 {
			return pages, nil
		}
	}
}

// readPages returns the pages of other processes that have changed since the last call, and
// removes those that are too old.
func (s *Store) readPages(ctx context.Context, infos api.KVPairs) (pages []lease.Page, err error) {
	read := make(map[string]uint64, len(infos))
	for _, p := range infos {
		var info pageInfo
		if json.Unmarshal(p.Value, &info) != nil || info.Instance == s.cfg.Identity.InstanceID {
			continue
		}
		node := strings.TrimPrefix(p.Key, s.pageInfoPrefix())
		if time.Since(info.Written) > lease.PageAge {
			if _, err := s.KV.Commit(ctx, nil, []lease.KeyWrite{{Key: s.pageDataKey(node)}, {Key: p.Key}}); err != nil {
				return nil, err
			}
			continue
		}
		read[node] = p.ModifyIndex
		if s.pagesRead[node] == p.ModifyIndex {
			continue
		}
		data, err := s.KV.Get(ctx, s.pageDataKey(node))
		switch {
		case err != nil:
			return nil, err
		case data.Key != "":
			pages = append(pages, lease.Page{NodeName: node, InstanceID: info.Instance, Data: data.Value})
		}
	}
	s.pagesRead = read
	return pages, nil
}
