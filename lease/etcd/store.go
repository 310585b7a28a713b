package etcd

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/time/rate"
	"google.golang.org/grpc/metadata"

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
	// TTL is the requested time to live, in whole seconds and at least MinTTL. The server may grant a different TTL.
	TTL time.Duration
	// Username and Password are empty if the server has no users. Password is called at
	// each login, so that a changed secret takes effect.
	Username string
	Password func() (string, error)
	// CA, Cert and Key are PEM files for https endpoints. If CA is empty, the system's authorities are trusted.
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
	call := max(ttl/5, 600*time.Millisecond)
	return lease.Timing{
		Duration:  ttl,
		Floor:     MinTTL,
		Renew:     ttl / 3,
		Observe:   ttl / 3,
		Retry:     max(ttl/15, 250*time.Millisecond),
		Call:      call,
		RenewCall: call,
		Requests:  lease.MaxRequests,
	}
}

// Store is a record in etcd. It implements lease.Store.
type Store struct {
	*lease.Records
	*lease.Buckets
	cfg    Config
	key    string
	health health

	connMu    sync.Mutex     // guards the next four fields
	conn      *client        // nil until it is needed
	used      lease.Material // the credentials of conn
	closed    bool
	preferred int // the index of the endpoint that conn tries first

	warnedNoLease atomic.Bool // the record has no lease, and that was logged
	full          atomic.Bool // etcd rejects writes for lack of space
	spaceCheck    rate.Sometimes

	leaseID   atomic.Int64 // this process's etcd lease, or 0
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
	cfg.Logger = cmp.Or(cfg.Logger, hclog.NewNullLogger())
	s := &Store{cfg: cfg, key: cfg.ElectionName, spaceCheck: rate.Sometimes{Interval: time.Minute}}
	s.Records = &lease.Records{KV: keys{s}, Identity: cfg.Identity, Log: cfg.Logger.Named("etcd"),
		Reboot: s.key + "/reboot", Floor: s.key + "/floor", OldClaims: s.key + "/claims/", OldRunning: s.key + "/running/"}
	s.Buckets = lease.NewBuckets(s.Records, s.key+"/state/")
	if err := s.Reload(); err != nil {
		return nil, err
	}
	return s, nil
}

func (s *Store) releasedKey() string { return s.key + "/released" }

// Read implements lease.Store. It reads all keys in one linearizable transaction, so that
// they are consistent with each other.
func (s *Store) Read(ctx context.Context) (lease.Snapshot, error) {
	r, err := s.txn(ctx, nil, clientv3.OpGet(s.key), clientv3.OpGet(s.releasedKey()), clientv3.OpGet(s.Reboot))
	if err != nil {
		return lease.Snapshot{}, err
	}
	record := first(r.Responses[0])
	released := first(r.Responses[1]) != nil
	reboot := lease.KeyValue{Value: first(r.Responses[2]).GetValue()}
	out, err := s.Snapshot(s.record(record, released), reboot)
	if s.outOfSpace(ctx) {
		out.Full = errFull
	}
	return out, err
}

var errFull = fmt.Errorf("%w: etcd has reached its quota. Compact and defragment it, or raise --quota-backend-bytes; then run: etcdctl alarm disarm", lease.ErrFull)

// outOfSpace reports whether etcd rejects writes for lack of space. It asks once a minute, and each time
// while etcd is full. If the request fails, the previous result applies.
func (s *Store) outOfSpace(ctx context.Context) bool {
	ask := s.full.Load()
	s.spaceCheck.Do(func() { ask = true })
	if !ask {
		return false
	}
	r, err := call(s, func(c *client) (*etcdserverpb.StatusResponse, error) {
		return etcdserverpb.NewMaintenanceClient(c.ActiveConnection()).Status(lease.Request(ctx), &etcdserverpb.StatusRequest{})
	})
	if err == nil {
		s.full.Store(strings.Contains(strings.Join(r.Errors, " "), etcdserverpb.AlarmType_NOSPACE.String()))
	}
	return s.full.Load()
}

// record decodes the leader record. kv is nil if the key does not exist.
func (s *Store) record(kv *mvccpb.KeyValue, released bool) lease.Record {
	r := lease.Record{Detail: map[string]any{"electionName": s.key, "leaseId": nil}}
	if kv == nil {
		r.Released = released
		s.warnedNoLease.Store(false)
		return r
	}
	r.Holder = cmp.Or(string(kv.Value), "?") // an empty name would mean free
	r.HolderID = fmt.Sprintf("%x/%d", kv.Lease, kv.CreateRevision)
	r.HoldID = strconv.FormatInt(kv.CreateRevision, 10)
	r.Version = strconv.FormatInt(kv.ModRevision, 10)
	r.Own = kv.Lease != 0 && kv.Lease == s.leaseID.Load()
	r.Detail["leaseId"] = strconv.FormatInt(kv.Lease, 10)
	r.Opaque = kv.CreateRevision
	if kv.Lease == 0 && !s.warnedNoLease.Swap(true) {
		s.Log.Warn("the election key was written manually and has no lease: no node can lead until it is deleted",
			"key", s.key, "value", string(kv.Value))
	}
	return r
}

// Acquire implements lease.Store.
func (s *Store) Acquire(ctx context.Context, seen lease.Record) (lease.Hold, error) {
	granted, err := s.grant(ctx)
	if err != nil {
		return lease.Hold{}, err
	}
	if revision, ok := seen.Opaque.(int64); seen.Own && ok {
		// The response to an earlier write was lost, or the hold is past its local deadline.
		return s.Renew(ctx, lease.Hold{Token: uint64(revision)})
	}
	put := clientv3.OpPut(s.key, s.cfg.Identity.NodeName, clientv3.WithLease(clientv3.LeaseID(s.leaseID.Load())))
	r, err := s.txn(ctx, s.createdAt(0), put, clientv3.OpDelete(s.releasedKey()))
	if err != nil {
		return lease.Hold{}, err
	}
	if !r.Succeeded {
		return lease.Hold{}, lease.ErrHeld
	}
	return lease.Hold{Token: uint64(r.Header.Revision), Duration: granted}, nil
}

// grant renews this process's lease, or requests one, and returns its TTL. All attempts use the same lease
// until it ends: a record that a timed-out request creates later is then recognised as this
// process's own.
func (s *Store) grant(ctx context.Context) (time.Duration, error) {
	if granted, err := s.keepAlive(ctx); !errors.Is(err, lease.ErrLost) {
		return granted, err
	}
	r, err := call(s, func(c *client) (*clientv3.LeaseGrantResponse, error) {
		return c.Grant(lease.Request(ctx), int64(s.cfg.TTL/time.Second))
	})
	if err != nil {
		return 0, err
	}
	s.leaseID.Store(int64(r.ID))
	return time.Duration(r.TTL) * time.Second, nil
}

// keepAlive renews this process's lease and returns its TTL, or ErrLost if there is none.
func (s *Store) keepAlive(ctx context.Context) (time.Duration, error) {
	id := s.leaseID.Load()
	if id == 0 {
		return 0, lease.ErrLost
	}
	ttl, err := call(s, func(c *client) (int64, error) { return c.keepAlive(lease.Request(ctx), id, &s.health) })
	if err == nil && ttl <= 0 {
		s.leaseID.Store(0)
		err = fmt.Errorf("%w: it expired or was revoked in etcd", lease.ErrLost)
	}
	return time.Duration(ttl) * time.Second, err
}

// Renew implements lease.Store. It also checks the key, which can be deleted while its lease
// is still alive.
func (s *Store) Renew(ctx context.Context, hold lease.Hold) (lease.Hold, error) {
	granted, err := s.keepAlive(ctx)
	if err != nil {
		return lease.Hold{}, err
	}
	r, err := s.get(ctx, s.key, clientv3.WithKeysOnly())
	if err != nil {
		return lease.Hold{}, err
	}
	if len(r.Kvs) == 0 || uint64(r.Kvs[0].CreateRevision) != hold.Token {
		return lease.Hold{}, fmt.Errorf("%w: key %s was deleted or replaced", lease.ErrLost, s.key)
	}
	hold.Duration = granted
	return hold, nil
}

// createdAt returns the condition that the record belongs to the hold with the given token. For token 0, the
// condition is that the record does not exist.
func (s *Store) createdAt(token uint64) []clientv3.Cmp {
	return []clientv3.Cmp{clientv3.Compare(clientv3.CreateRevision(s.key), "=", int64(token))}
}

// Release implements lease.Store.
func (s *Store) Release(ctx context.Context, hold lease.Hold) error {
	held := s.createdAt(hold.Token)
	free := clientv3.OpDelete(s.key)
	r, err := s.txn(ctx, held, clientv3.OpPut(s.releasedKey(), strconv.FormatUint(hold.Token, 10)), free)
	if errors.Is(err, lease.ErrFull) {
		r, err = s.txn(ctx, held, free) // a deletion needs no space
	}
	if err != nil {
		return err
	}
	if id := clientv3.LeaseID(s.leaseID.Swap(0)); id != clientv3.NoLease {
		// No key is bound to the lease any more, so it can safely be left to expire if this request fails.
		if _, err := call(s, func(c *client) (any, error) { return c.Revoke(lease.Request(ctx), id) }); err != nil {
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

// watch passes each response of a watch to done, until done returns true or the watch fails.
func (s *Store) watch(ctx context.Context, key string, done func(clientv3.WatchResponse) bool, options ...clientv3.OpOption) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	_, err := call(s, func(c *client) (any, error) {
		return nil, c.authorized(ctx, func(ctx context.Context) error {
			// Unique metadata gives each watch its own stream. On a shared stream, etcd checks every watch against
			// the token that opened the stream, and after a reconnect the library can lose a watch without closing
			// its channel.
			ctx = metadata.AppendToOutgoingContext(ctx, "watch", rand.Text())
			// Without WithRequireLeader, a member that has lost etcd's leader would keep the watch open and silent.
			responses := c.Watch(clientv3.WithRequireLeader(ctx), key, append(options, clientv3.WithCreatedNotify())...)
			for {
				select {
				case <-ctx.Done():
					return ctx.Err()
				case r, open := <-responses:
					if !open {
						return cmp.Or(ctx.Err(), errors.New("the watch has ended"))
					}
					if r.Err() != nil || done(r) {
						return r.Err()
					}
				}
			}
		})
	})
	return err
}

// first returns the first key of a range response, or nil.
func first(r *etcdserverpb.ResponseOp) *mvccpb.KeyValue {
	if kvs := r.GetResponseRange().Kvs; len(kvs) > 0 {
		return kvs[0]
	}
	return nil
}
