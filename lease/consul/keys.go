package consul

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/yacron2/yacron2/lease"
)

// Limits of one transaction. Consul allows 64 operations (128 in newer versions) and 512 kB, with
// values in base64.
const (
	maxWrites = 60
	maxBytes  = 300 << 10
)

// keys implements lease.KV.
type keys struct{ *Store }

// pair is a key as Consul returns it. The zero value is a key that does not exist.
type pair struct {
	Key         string
	Value       []byte
	ModifyIndex uint64
	Session     string // that has locked the key; "": none
}

func (p pair) keyValue() lease.KeyValue {
	return lease.KeyValue{Key: p.Key, Value: p.Value, Revision: p.ModifyIndex}
}

// readRequest reads a key, or with the flag recurse or keys all that have it as their prefix.
func readRequest(key string, flags ...string) request {
	r := request{method: http.MethodGet, path: "kv/" + key, query: url.Values{}, accept: http.StatusNotFound}
	for _, flag := range flags {
		r.query.Set(flag, "")
	}
	return r
}

func (s *Store) get(ctx context.Context, key string) (pair, error) {
	var found [1]pair
	_, err := s.do(ctx, readRequest(key), &found)
	return found[0], err
}

func (k keys) Get(ctx context.Context, key string) (lease.KeyValue, error) {
	p, err := k.get(ctx, key)
	return p.keyValue(), err
}

func (k keys) List(ctx context.Context, prefix string) (kvs []lease.KeyValue, err error) {
	var pairs []pair
	_, err = k.do(ctx, readRequest(prefix, "recurse"), &pairs)
	for _, p := range pairs {
		kvs = append(kvs, p.keyValue())
	}
	return kvs, err
}

func (k keys) Keys(ctx context.Context, prefix string) (names []string, err error) {
	_, err = k.do(ctx, readRequest(prefix, "keys"), &names)
	return names, err
}

// operation is one step of a transaction.
type operation struct {
	Verb, Key, Session   string
	Value                []byte
	Index                uint64
	Namespace, Partition string `json:",omitempty"` // not inherited from the request
}

func (k keys) Commit(ctx context.Context, hold *lease.Hold, writes []lease.KeyWrite) (done bool, err error) {
	var ops []map[string]operation
	add := func(op operation) {
		op.Namespace, op.Partition = k.cfg.Namespace, k.cfg.Partition
		ops = append(ops, map[string]operation{"KV": op})
	}
	if hold != nil {
		add(operation{Verb: "check-session", Key: k.key, Session: sessionOf(*hold)})
	}
	for _, w := range writes {
		op := operation{Verb: "set", Key: w.Key, Value: w.Value}
		switch {
		case w.Check && *w.If == 0:
			continue // older servers cannot check that a key does not exist
		case w.Check:
			op.Verb, op.Index = "check-index", *w.If
		case w.Value == nil:
			op.Verb = "delete"
		case w.If != nil:
			op.Verb, op.Index = "cas", *w.If // index 0 requires that the key does not exist
		}
		add(op)
	}
	var result struct {
		Errors []struct {
			OpIndex int
			What    string
		}
	}
	r, err := k.do(ctx, request{path: "txn", body: ops, accept: http.StatusConflict}, &result)
	if err != nil || r.status == http.StatusOK {
		return err == nil, err
	}
	for _, e := range result.Errors {
		switch {
		case strings.Contains(e.What, "Permission denied"): // the hold may still be valid
			return false, k.statusError(http.StatusForbidden, e.What)
		case hold != nil && e.OpIndex == 0:
			err = fmt.Errorf("%w: %s", lease.ErrLost, e.What)
		}
	}
	k.Log.Debug("a transaction was refused", "reasons", result.Errors)
	return false, err
}
