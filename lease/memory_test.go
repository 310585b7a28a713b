package lease

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/internal/timing"
)

// memory is an in-memory store with fault injection, for thousands of runs in virtual time. The
// backend packages test against real stores.
type memory struct {
	mu             sync.Mutex
	noExpiry       bool // the store does not expire the record, as in Kubernetes
	ttl            time.Duration
	index          uint64
	holder         *memoryHold
	release        bool
	records        map[string]memoryRecord
	ran            RanRecord
	ranWrites      int    // calls of MarkRan
	pages          []Page // in the order in which they were written
	watchers       map[chan struct{}]bool
	written        chan struct{} // closed by the next transaction
	commits, bytes int           // of all transactions
	tokens         []uint64      // in order of issue
	stale          []string      // writes of processes that had lost the record
	inFlight       sync.WaitGroup
	mutant         string // a rule that this store breaks, for mutation tests
}

type memoryHold struct {
	who     Identity
	token   uint64
	version uint64
	until   time.Time
}

type memoryRecord struct {
	data    []byte
	version uint64
}

func newMemory(noExpiry bool, ttl time.Duration) *memory {
	return &memory{noExpiry: noExpiry, ttl: ttl, records: map[string]memoryRecord{},
		watchers: map[chan struct{}]bool{}, written: make(chan struct{})}
}

// current returns who holds the record now. mu is held.
func (m *memory) current() *memoryHold {
	if m.holder != nil && !m.noExpiry && !time.Now().Before(m.holder.until) {
		m.holder, m.release = nil, false
		m.notify()
	}
	return m.holder
}

func (m *memory) notify() {
	for w := range m.watchers {
		notify.Send(w)
	}
}

// memoryStore is one process's connection to a memory.
type memoryStore struct {
	*memory
	*Records
	buckets // as on etcd and Consul
	who     Identity
	seen    int // how many of the pages Pages has looked at; -1 before its first call

	faultsMu sync.Mutex
	// The probabilities that a call is lost, that its response is, and that it arrives after
	// its timeout; slow delays every call and answer, and cut lets none pass.
	before, after, late float64
	slow                time.Duration
	cut                 bool
	chance              func() float64
	writeFault          writeFault // may be nil

	// toStore and fromStore carry a request and its answer over a simulated network, and report whether it has arrived.
	toStore, fromStore func(context.Context) bool
}

// buckets keeps the fields of Buckets from hiding those of memory.
type buckets struct{ *Buckets }

var errUnreachable = errors.New("no answer")

// delayed is like do, but the call may be applied after its caller has timed out. do must not touch
// data that the caller still uses.
func (s *memoryStore) delayed(ctx context.Context, do func()) error {
	s.faultsMu.Lock()
	late, by := s.chance() < s.late, time.Duration(s.chance()*float64(2*s.ttl))
	s.faultsMu.Unlock()
	if !late {
		return s.do(ctx, do)
	}
	s.inFlight.Go(func() {
		<-time.After(by)
		s.mu.Lock()
		defer s.mu.Unlock()
		do()
	})
	<-Request(ctx).Done()
	return errUnreachable
}

// do is one call: do runs at the store, unless the call is lost on the way.
func (s *memoryStore) do(ctx context.Context, do func()) error {
	ctx = Request(ctx)
	s.faultsMu.Lock()
	slow, cut := s.slow, s.cut
	lost, unanswered := s.chance() < s.before, s.chance() < s.after
	s.faultsMu.Unlock()
	if cut || lost {
		<-ctx.Done()
		return errUnreachable
	}
	if timing.Sleep(ctx, slow) != nil || !s.toStore(ctx) {
		return errUnreachable
	}
	s.mu.Lock()
	do()
	s.mu.Unlock()
	if unanswered {
		<-ctx.Done()
		return errUnreachable
	}
	if timing.Sleep(ctx, slow) != nil || !s.fromStore(ctx) {
		return errUnreachable
	}
	return ctx.Err()
}

func (s *memoryStore) Read(ctx context.Context) (out Snapshot, err error) {
	err = s.do(ctx, func() {
		out.Ran = s.memory.ran
		h := s.current()
		if h == nil {
			out.Record.Released = s.release
			return
		}
		out.Record = Record{Holder: h.who.NodeName, HolderID: fmt.Sprint(h.who.InstanceID, "/", h.token), HoldID: strconv.FormatUint(h.token, 10), Own: h.who == s.who,
			Version: strconv.FormatUint(h.version, 10), Opaque: h.token}
		if s.noExpiry {
			out.Record.TTL = s.ttl
			if s.mutant == "takes over early" {
				out.Record.TTL = s.ttl / 2
			}
		}
	})
	s.holdID.Store(out.Record.HoldID)
	return out, err
}

func (s *memoryStore) Acquire(ctx context.Context, seen Record) (Hold, error) {
	var hold Hold
	held := false
	err := s.delayed(ctx, func() {
		switch h := s.current(); {
		case h != nil && seen.Own && h.who == s.who:
			h.until, h.version = time.Now().Add(s.ttl), s.next()
			hold = Hold{Token: h.token, Duration: s.ttl}
		case h != nil && !(s.noExpiry && strconv.FormatUint(h.version, 10) == seen.Version):
			held = true
		default:
			token := s.next()
			s.tokens = append(s.tokens, token)
			s.holder = &memoryHold{who: s.who, token: token, version: token, until: time.Now().Add(s.ttl)}
			hold = Hold{Token: token, Duration: s.ttl}
			s.notify()
		}
	})
	switch {
	case err != nil:
		return Hold{}, err
	case held:
		return Hold{}, ErrHeld
	}
	return hold, nil
}

func (s *memoryStore) next() uint64 {
	s.index++
	if s.mutant == "indexes restart" && s.index > 4 {
		s.index = 1
	}
	return s.index
}

// holds reports whether the hold is valid. mu is held.
func (s *memoryStore) holds(hold Hold) bool {
	h := s.current()
	return h != nil && h.who == s.who && h.token == hold.Token
}

func (s *memoryStore) Renew(ctx context.Context, hold Hold) (Hold, error) {
	lost := false
	err := s.do(ctx, func() {
		lost = !s.holds(hold)
		if !lost {
			s.holder.until, s.holder.version = time.Now().Add(s.ttl), s.next()
		}
		hold.Duration = s.ttl
	})
	if err == nil && lost {
		err = ErrLost
	}
	return hold, err
}

func (s *memoryStore) Release(ctx context.Context, hold Hold) error {
	lost := false
	err := s.do(ctx, func() {
		lost = !s.holds(hold)
		if !lost {
			s.holder, s.release = nil, true
			s.notify()
		}
	})
	if err == nil && lost {
		err = ErrLost
	}
	return err
}

func (s *memoryStore) Watch(ctx context.Context, changed func()) error {
	if s.noExpiry {
		<-ctx.Done()
		return ctx.Err()
	}
	w := make(chan struct{}, 1)
	s.mu.Lock()
	s.watchers[w] = true
	s.mu.Unlock()
	defer func() {
		s.mu.Lock()
		delete(s.watchers, w)
		s.mu.Unlock()
	}()
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-w:
		}
		s.faultsMu.Lock()
		cut := s.cut
		s.faultsMu.Unlock()
		if cut {
			return errUnreachable
		}
		changed()
	}
}

// list returns the keys with the prefix, in order. mu is held.
func (m *memory) list(prefix string) (kvs []KeyValue) {
	for key, r := range m.records {
		if strings.HasPrefix(key, prefix) {
			kvs = append(kvs, KeyValue{Key: key, Value: r.data, Revision: r.version})
		}
	}
	slices.SortFunc(kvs, func(a, b KeyValue) int { return strings.Compare(a.Key, b.Key) })
	return kvs
}

func (s *memoryStore) Get(ctx context.Context, key string) (kv KeyValue, err error) {
	err = s.do(ctx, func() { kv = KeyValue{Key: key, Value: s.records[key].data, Revision: s.records[key].version} })
	return kv, err
}

func (s *memoryStore) List(ctx context.Context, prefix string) (kvs []KeyValue, err error) {
	err = s.do(ctx, func() { kvs = s.list(prefix) })
	return kvs, err
}

func (s *memoryStore) Keys(ctx context.Context, prefix string) (keys []string, err error) {
	kvs, err := s.List(ctx, prefix)
	for _, kv := range kvs {
		keys = append(keys, kv.Key)
	}
	return keys, err
}

func (s *memoryStore) Commit(ctx context.Context, hold *Hold, writes []KeyWrite) (uint64, error) {
	s.faultsMu.Lock()
	fault := s.writeFault
	s.faultsMu.Unlock()
	if fault != nil {
		if err := fault(ctx, writes); err != nil {
			return 0, err
		}
	}
	revisions := map[string]uint64{} // a copy, because the call may be applied after it has returned
	for _, w := range writes {
		if w.If != nil {
			revisions[w.Key] = *w.If
		}
	}
	lost, revision := false, uint64(0)
	err := s.delayed(ctx, func() {
		lost = hold != nil && !s.holds(*hold)
		if lost {
			return
		}
		if slices.ContainsFunc(writes, func(w KeyWrite) bool { return w.If != nil && s.records[w.Key].version != revisions[w.Key] }) {
			return
		}
		if hold != nil && hold.Token != s.tokens[len(s.tokens)-1] {
			s.stale = append(s.stale, fmt.Sprintf("a write was taken under token %d after %d was given out", hold.Token, s.tokens[len(s.tokens)-1]))
		}
		revision = s.next()
		defer s.wrote(writes)
		for _, w := range writes {
			switch {
			case s.mutant == "writes forgotten":
			case w.Value == nil:
				delete(s.records, w.Key)
			default:
				s.records[w.Key] = memoryRecord{w.Value, revision}
			}
		}
	})
	switch {
	case err != nil:
		return 0, err
	case lost:
		return 0, ErrLost
	}
	return revision, nil
}

// wrote counts a transaction, and wakes the callers of Await. mu is held.
func (m *memory) wrote(writes []KeyWrite) {
	m.commits++
	for _, w := range writes {
		m.bytes += len(w.Key) + len(w.Value)
	}
	close(m.written)
	m.written = make(chan struct{})
}

func (s *memoryStore) Await(ctx context.Context, key string, done func(uint64) bool) error {
	for {
		var revision uint64
		var written chan struct{}
		limited, cancel := context.WithTimeout(ctx, simTTL)
		err := s.do(limited, func() { revision, written = s.records[key].version, s.written })
		cancel()
		if err != nil || done(revision) {
			return err
		}
		select {
		case <-written:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (s *memoryStore) ClaimReboot(ctx context.Context, hold Hold, jobSetID string, jobs []string) (v []election.Verdict, err error) {
	lost := false
	err = s.do(ctx, func() {
		lost = !s.holds(hold)
		if !lost {
			v, s.memory.ran = Reboots(s.memory.ran, s.who.InstanceID, jobSetID, jobs)
		}
	})
	if err == nil && lost {
		err = ErrLost
	}
	if err != nil {
		return nil, err
	}
	return v, nil
}

func (s *memoryStore) MarkRan(ctx context.Context, jobSetID string, jobs ...string) error {
	return s.do(ctx, func() {
		s.memory.ran = s.memory.ran.Add(jobSetID, s.who.InstanceID, jobs...)
		s.ranWrites++
	})
}

func (s *memoryStore) PageLimit() int { return 100 }

func (s *memoryStore) PutPage(ctx context.Context, page []byte) error {
	return s.do(ctx, func() {
		s.pages = append(s.pages, Page{NodeName: s.who.NodeName, InstanceID: s.who.InstanceID, Data: page})
	})
}

func (s *memoryStore) Pages(ctx context.Context) (pages []Page, err error) {
	for first := s.seen < 0; ; {
		err := s.do(ctx, func() {
			for _, p := range s.pages[max(s.seen, 0):] {
				if p.InstanceID != s.who.InstanceID {
					pages = append(pages, p)
				}
			}
			s.seen = len(s.pages)
		})
		if err != nil || first || len(pages) > 0 {
			return pages, err
		}
		if err := timing.Sleep(ctx, 50*time.Millisecond); err != nil {
			return nil, err
		}
	}
}

func (s *memoryStore) Reload() error { return nil }
func (s *memoryStore) Close() error  { return nil }

var _ Store = (*memoryStore)(nil)

// open connects the n-th process to the store.
func (m *memory) open(n int) *memoryStore {
	return m.openAs(n, Identity{NodeName: fmt.Sprintf("node-%c", 'a'+n), InstanceID: fmt.Sprintf("%032x", n+1)})
}

func (m *memory) openAs(n int, who Identity) *memoryStore {
	r := rand.New(rand.NewPCG(uint64(n), 1))
	arrives := func(context.Context) bool { return true }
	s := &memoryStore{memory: m, chance: r.Float64, seen: -1, who: who, toStore: arrives, fromStore: arrives}
	s.Records = &Records{KV: s, Identity: s.who, Log: hclog.NewNullLogger(),
		OldClaims: "claims/", OldRunning: "running/", Floor: "floor"}
	s.buckets = buckets{NewBuckets(s.Records, "state/")}
	return s
}
