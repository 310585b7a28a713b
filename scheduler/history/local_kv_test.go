package history

import (
	"encoding/json"
	"maps"
	"testing"
	"time"
)

func wantValues(t *testing.T, h *DB, want map[string]string) {
	t.Helper()
	if got := h.LocalKV.All(); !maps.EqualFunc(got, want, func(a []byte, b string) bool { return string(a) == b }) {
		t.Errorf("values %q, want %q", got, want)
	}
}

// handOver returns what the next agent gets of a DB without a file.
func handOver(t *testing.T, h *DB) *DB {
	t.Helper()
	must(t, h.Close())
	dump, err := h.Dump()
	must(t, err)
	text, err := json.Marshal(dump)
	must(t, err)
	dump = nil
	must(t, json.Unmarshal(text, &dump))
	h, err = Restore(dump)
	must(t, err)
	return h
}

func TestLocalKV(t *testing.T) {
	eachDB(t, DefaultLimits(), func(t *testing.T, s *DB, reopen func() *DB) {
		s.LocalKV.Set("\x00\xff", []byte{0, 0xff, '"'})
		s.LocalKV.Set("replaced", []byte("first"))
		s.LocalKV.Set("removed", []byte("x"))
		s = reopen()
		s.LocalKV.Set("replaced", []byte("second"))
		s.LocalKV.Set("removed", nil)
		s.LocalKV.Set("empty", []byte{})
		clear(s.LocalKV.All())
		want := map[string]string{"\x00\xff": "\x00\xff\"", "replaced": "second"}
		wantValues(t, s, want)
		s = reopen()
		if s.writer == nil {
			s = handOver(t, s)
		}
		wantValues(t, s, want)
		if replicaID, number := s.ReplicaID(); len(s.Replica.Batch(replicaID, 0, 1000).Entries) > 0 {
			t.Errorf("values are among the changes up to %d", number)
		}
	})
}

// Each change after the first backend has a time.
func TestUseBackend(t *testing.T) {
	eachDB(t, DefaultLimits(), func(t *testing.T, s *DB, reopen func() *DB) {
		at := func(hour int) time.Time { return epoch.Add(time.Duration(hour) * time.Hour) }
		for hour, want := range []Backend{{}, {Name: "gossip"}, {Name: "gossip"}, {"etcd", at(3)}, {"etcd", at(3)}, {"", at(5)}, {"etcd", at(6)}} {
			if got := s.LocalKV.UseBackend(want.Name, at(hour)); got.Name != want.Name || !got.Since.Equal(want.Since) {
				t.Errorf("hour %d: %+v, want %+v", hour, got, want)
			}
			s = reopen()
		}
	})
}
