package etcd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/yacron2/yacron2/lease"
)

// MinTTL is the shortest TTL that leaves time to lead.
const MinTTL = 3 * time.Second

// Config describes the record and how to reach it.
type Config struct {
	Identity lease.Identity
	// Endpoints are the members' client URLs, http or https.
	Endpoints []string
	// ElectionName is the key of the record.
	ElectionName string
	// TTL is the time to live asked for, in whole seconds and at least MinTTL. The
	// server may grant another.
	TTL time.Duration
	// Username and Password are empty if the server has no users. Password is called at
	// each login, so that a changed secret takes effect.
	Username string
	Password func() (string, error)
	// CA, Cert and Key are PEM files for https endpoints; without a CA the system's
	// are trusted.
	CA, Cert, Key string
	// ConnectTimeout bounds a login.
	ConnectTimeout time.Duration
	Logger         hclog.Logger // nil: silent
}

func (c *Config) credentials() lease.Credentials {
	return lease.Credentials{CA: c.CA, Cert: c.Cert, Key: c.Key, Secret: c.Password, SecretName: "password"}
}

// Timing returns the Manager's timing for a TTL: three renewals per TTL, with timeouts that allow
// several attempts before leadership ends.
func Timing(ttl time.Duration) lease.Timing {
	call := max(ttl/9, 600*time.Millisecond)
	return lease.Timing{
		Duration:  ttl,
		Floor:     MinTTL,
		Renew:     ttl / 3,
		Observe:   ttl / 3,
		Retry:     max(ttl/15, 250*time.Millisecond),
		Call:      call,
		RenewCall: call,
	}
}

// Store is a record in etcd. It implements lease.Store.
type Store struct {
	*lease.Records
	cfg    Config
	key    string
	dialer dialer

	mu            sync.Mutex
	warnedNoLease bool      // the record has no lease, and that was logged
	full          bool      // etcd rejects writes for lack of space
	checked       time.Time // when etcd was last asked for its alarms

	leaseID   atomic.Int64 // of this process; 0: none
	pageLease atomic.Int64 // lease of this node's page; 0: none yet
	pagesRead int64        // the revision up to which Pages has read; used only by Pages
}

var _ lease.Store = (*Store)(nil)

// New validates cfg and reads the certificates. The Store connects on first use.
func New(cfg Config) (*Store, error) {
	switch {
	case len(cfg.Endpoints) == 0:
		return nil, errors.New("etcd: no endpoints")
	case cfg.ElectionName == "":
		return nil, errors.New("etcd: no election name")
	case cfg.TTL < MinTTL:
		return nil, fmt.Errorf("etcd: ttl is %s, must be at least %s", cfg.TTL, MinTTL)
	}
	if cfg.Logger == nil {
		cfg.Logger = hclog.NewNullLogger()
	}
	s := &Store{cfg: cfg, key: cfg.ElectionName}
	s.dialer = dialer{cfg: &s.cfg}
	s.Records = &lease.Records{KV: keys{s}, Identity: cfg.Identity, Log: cfg.Logger.Named("etcd"),
		Claims: s.key + "/claims/", Running: s.key + "/running/", Reboot: s.key + "/reboot", Floor: s.key + "/floor",
		MaxWrites: maxWrites, MaxBytes: maxBytes, WholeMark: cfg.TTL / 5}
	if _, err := cfg.credentials().Load(); err != nil {
		return nil, fmt.Errorf("etcd: %w", err)
	}
	return s, nil
}

func (s *Store) releasedKey() string { return s.key + "/released" }

// Read implements lease.Store. It reads all keys in one linearizable transaction, so that
// they are consistent with each other.
func (s *Store) Read(ctx context.Context) (lease.Snapshot, error) {
	c, err := s.dialer.client()
	if err != nil {
		return lease.Snapshot{}, err
	}
	r, err := c.Txn(ctx).Then(
		clientv3.OpGet(s.key),
		clientv3.OpGet(s.releasedKey()),
		clientv3.OpGet(s.Reboot),
		clientv3.OpGet(s.Running, clientv3.WithPrefix()),
	).Commit()
	if err != nil {
		return lease.Snapshot{}, s.failure(err)
	}
	out := lease.Snapshot{Marks: s.Marks(keyValues(r.Responses[3].GetResponseRange().Kvs))}
	if out.Ran, err = lease.DecodeRan(first(r.Responses[2]).GetValue()); err != nil {
		return lease.Snapshot{}, fmt.Errorf("key %s: %w", s.Reboot, err)
	}
	out.Record = s.record(first(r.Responses[0]), first(r.Responses[1]) != nil)
	out.Full = s.outOfSpace(ctx, c)
	return out, nil
}

// record decodes the leader record. kv is nil if the key does not exist.
func (s *Store) record(kv *mvccpb.KeyValue, released bool) lease.Record {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := lease.Record{Detail: map[string]any{"electionName": s.key, "leaseId": nil}}
	if kv == nil {
		r.Released = released
		s.warnedNoLease = false
		return r
	}
	r.Holder = cmp.Or(string(kv.Value), "?") // an empty name would mean free
	r.HolderID = fmt.Sprintf("%x/%d", kv.Lease, kv.CreateRevision)
	r.HoldID = strconv.FormatInt(kv.CreateRevision, 10)
	r.Version = strconv.FormatInt(kv.ModRevision, 10)
	r.Own = kv.Lease != 0 && kv.Lease == s.leaseID.Load()
	r.Detail["leaseId"] = strconv.FormatInt(kv.Lease, 10)
	r.Opaque = kv.CreateRevision
	if kv.Lease == 0 && !s.warnedNoLease {
		s.warnedNoLease = true
		s.Log.Warn("the election key was written manually and has no lease: no node can lead until it is deleted",
			"key", s.key, "value", string(kv.Value))
	}
	return r
}

// Acquire implements lease.Store.
func (s *Store) Acquire(ctx context.Context, seen lease.Record) (lease.Hold, error) {
	c, err := s.dialer.client()
	if err != nil {
		return lease.Hold{}, err
	}
	id, granted, err := s.grant(ctx, c)
	if err != nil {
		return lease.Hold{}, err
	}
	if revision, ok := seen.Opaque.(int64); seen.Own && ok {
		// The response to an earlier write was lost, or the hold is past its local deadline.
		return s.Renew(ctx, lease.Hold{Token: uint64(revision), Duration: granted})
	}
	r, err := c.Txn(ctx).
		If(clientv3.Compare(clientv3.CreateRevision(s.key), "=", 0)).
		Then(clientv3.OpPut(s.key, s.cfg.Identity.NodeName, clientv3.WithLease(id)), clientv3.OpDelete(s.releasedKey())).
		Commit()
	if err != nil {
		return lease.Hold{}, s.failure(err)
	}
	if !r.Succeeded {
		return lease.Hold{}, lease.ErrHeld
	}
	s.Reset()
	return lease.Hold{Token: uint64(r.Header.Revision), Duration: granted}, nil
}

// grant returns this process's lease after renewing it. All attempts use the same lease
// until it ends: a record that a timed-out request creates later is then recognised as this
// process's own.
func (s *Store) grant(ctx context.Context, c *client) (clientv3.LeaseID, time.Duration, error) {
	id := clientv3.LeaseID(s.leaseID.Load())
	if id != clientv3.NoLease {
		granted, err := s.keepAlive(ctx, c, id)
		if !errors.Is(err, lease.ErrLost) {
			return id, granted, err
		}
	}
	r, err := c.Grant(ctx, int64(s.cfg.TTL/time.Second))
	if err != nil {
		return 0, 0, s.failure(err)
	}
	s.leaseID.Store(int64(r.ID))
	return r.ID, time.Duration(r.TTL) * time.Second, nil
}

// keepAlive renews the lease and returns its TTL.
func (s *Store) keepAlive(ctx context.Context, c *client, id clientv3.LeaseID) (time.Duration, error) {
	ttl, err := c.keepAlive(ctx, id)
	if err != nil {
		return 0, s.failure(err)
	}
	if ttl <= 0 {
		s.leaseID.CompareAndSwap(int64(id), 0)
		return 0, fmt.Errorf("%w: it expired or was revoked in etcd", lease.ErrLost)
	}
	return time.Duration(ttl) * time.Second, nil
}

// Renew implements lease.Store. It also checks the key, which can be deleted while its lease
// is still alive.
func (s *Store) Renew(ctx context.Context, hold lease.Hold) (lease.Hold, error) {
	c, err := s.dialer.client()
	if err != nil {
		return lease.Hold{}, err
	}
	id := clientv3.LeaseID(s.leaseID.Load())
	if id == clientv3.NoLease {
		return lease.Hold{}, lease.ErrLost
	}
	granted, err := s.keepAlive(ctx, c, id)
	if err != nil {
		return lease.Hold{}, err
	}
	r, err := c.Get(ctx, s.key, clientv3.WithKeysOnly())
	if err != nil {
		return lease.Hold{}, s.failure(err)
	}
	if len(r.Kvs) == 0 || uint64(r.Kvs[0].CreateRevision) != hold.Token {
		return lease.Hold{}, fmt.Errorf("%w: key %s was deleted or replaced", lease.ErrLost, s.key)
	}
	hold.Duration = granted
	return hold, nil
}

// held is the condition that the hold is still valid.
func (s *Store) held(hold lease.Hold) clientv3.Cmp {
	return clientv3.Compare(clientv3.CreateRevision(s.key), "=", int64(hold.Token))
}

// Release implements lease.Store.
func (s *Store) Release(ctx context.Context, hold lease.Hold) error {
	c, err := s.dialer.client()
	if err != nil {
		return err
	}
	free := clientv3.OpDelete(s.key)
	r, err := c.Txn(ctx).If(s.held(hold)).
		Then(clientv3.OpPut(s.releasedKey(), strconv.FormatUint(hold.Token, 10)), free).Commit()
	if errors.Is(rpctypes.Error(err), rpctypes.ErrNoSpace) {
		r, err = c.Txn(ctx).If(s.held(hold)).Then(free).Commit() // a deletion needs no space
	}
	if err != nil {
		return s.failure(err)
	}
	if id := clientv3.LeaseID(s.leaseID.Swap(0)); id != clientv3.NoLease {
		// No key is bound to it any more. If this fails, it expires.
		if _, err := c.Revoke(ctx, id); err != nil {
			s.Log.Debug("failed to revoke the lease", "error", err)
		}
	}
	if !r.Succeeded {
		return lease.ErrLost
	}
	return nil
}

// Watch implements lease.Store.
func (s *Store) Watch(ctx context.Context, changed func()) error {
	foreign := func(e *clientv3.Event) bool { return e.Type != clientv3.EventTypePut || e.Kv.Lease != s.leaseID.Load() }
	return s.watch(ctx, s.key, func(r clientv3.WatchResponse) bool {
		if r.Created || slices.ContainsFunc(r.Events, foreign) {
			changed()
		}
		return false
	})
}

// watch passes each response of a watch to done, until that returns true or the watch fails.
func (s *Store) watch(ctx context.Context, key string, done func(clientv3.WatchResponse) bool, options ...clientv3.OpOption) error {
	c, err := s.dialer.client()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	// Without this a member that has lost etcd's leader would keep the watch open and silent.
	events := c.Watch(clientv3.WithRequireLeader(ctx), key, append(options, clientv3.WithCreatedNotify())...)
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-c.replaced:
			return errors.New("the connection was replaced")
		case r, open := <-events:
			switch {
			case !open:
				return errors.New("the watch has ended")
			case r.Err() != nil:
				return s.failure(r.Err())
			case done(r):
				return nil
			}
		}
	}
}

// Reload implements lease.Store.
func (s *Store) Reload() error { return s.dialer.reload() }

// Close implements lease.Store.
func (s *Store) Close() error { return s.dialer.close() }

// first returns the first key of a range response, or nil.
func first(r *etcdserverpb.ResponseOp) *mvccpb.KeyValue {
	if kvs := r.GetResponseRange().Kvs; len(kvs) > 0 {
		return kvs[0]
	}
	return nil
}
