package consul

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/consul/api"
	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/lease"
)

// The range that Consul allows for a session's TTL.
const (
	MinTTL = 10 * time.Second
	MaxTTL = 86400 * time.Second
)

// Config describes the record and how to reach it.
type Config struct {
	Identity lease.Identity
	// Address is the URL of a Consul agent, http or https.
	Address string
	// Token returns the ACL token; nil if none is needed. It is called again on reload, so that a
	// changed secret takes effect.
	Token func() (string, error)
	// Datacenter, Namespace and Partition default to the settings of the Consul agent.
	Datacenter, Namespace, Partition string
	// CA, Cert and Key are PEM files for an https address. If CA is empty, the system's authorities are trusted.
	CA, Cert, Key string
	// ElectionKey is the key of the record. Empty segments, "." and ".." are resolved as in a path, because
	// Consul redirects requests that have them.
	ElectionKey string
	// TTL is the session's time to live, from MinTTL to MaxTTL. LockDelay is for how
	// long the key of an invalidated session stays free, at most a minute.
	TTL, LockDelay time.Duration
	// ConnectTimeout bounds the opening of a connection.
	ConnectTimeout time.Duration
	Logger         hclog.Logger // nil: silent
}

func (c *Config) credentials() lease.Credentials {
	return lease.Credentials{CA: c.CA, Cert: c.Cert, Key: c.Key, Secret: c.Token, SecretName: "token"}
}

// Timing returns the Manager's timing for a TTL. The session is renewed after half of it, as Consul
// recommends.
func Timing(ttl time.Duration) lease.Timing {
	call := min(ttl/5, 10*time.Second)
	return lease.Timing{
		Duration:  ttl,
		Floor:     2 * lease.ClockMargin,
		Renew:     ttl / 2,
		Observe:   min(ttl/3, 10*time.Second),
		Retry:     min(max(ttl/15, 250*time.Millisecond), 5*time.Second),
		Call:      call,
		RenewCall: call,
		Requests:  lease.MaxRequests,
	}
}

// Store is a record in Consul. It implements lease.Store.
type Store struct {
	*lease.Records
	*lease.Buckets
	cfg    Config
	key    string
	client atomic.Pointer[client]

	blocking time.Duration // wait time of a blocking query

	session atomic.Value // the ID of this process's session; unset or "": none
	// Used only by Acquire and Release, which are not called concurrently.
	sessionUsed bool // the session has held the record, so the next hold needs a new one
	delayed     bool // the lock delay was logged

	// Used only by Pages: the query for changes, and the indexes of the pages that were read.
	pageQuery *blockingQuery
	pagesRead map[string]uint64

	stateQuery *blockingQuery // used only by Await
}

var _ lease.Store = (*Store)(nil)

// value is the content of the election key.
type value struct {
	Holder   string `json:"holder"`
	Instance string `json:"instance,omitempty"`
	Released bool   `json:"released,omitempty"`
}

// New validates cfg and reads the certificates. The Store connects on first use.
func New(cfg Config) (*Store, error) {
	key := path.Clean("/" + cfg.ElectionKey)[1:]
	switch {
	case cfg.Address == "":
		return nil, errors.New("consul: no address")
	case key == "":
		return nil, errors.New("consul: no key")
	case cfg.TTL < MinTTL || cfg.TTL > MaxTTL:
		return nil, fmt.Errorf("consul: session ttl is %s, must be between %s and %s", cfg.TTL, MinTTL, MaxTTL)
	case cfg.LockDelay < 0 || cfg.LockDelay > time.Minute:
		return nil, fmt.Errorf("consul: lock delay is %s, must be between 0s and 1m", cfg.LockDelay)
	}
	cfg.Logger = cmp.Or(cfg.Logger, hclog.NewNullLogger())
	s := &Store{cfg: cfg, key: key, blocking: blocking, pageQuery: newBlockingQuery(pagesPause), stateQuery: newBlockingQuery(pagesPause)}
	s.Records = &lease.Records{KV: keys{s}, Identity: cfg.Identity, Log: cfg.Logger.Named("consul"),
		Reboot: s.key + "/reboot", Floor: s.key + "/floor", OldClaims: s.key + "-claims/", OldRunning: s.key + "/running/"}
	s.Buckets = lease.NewBuckets(s.Records, s.key+"-state/")
	if err := s.Reload(); err != nil {
		return nil, err
	}
	return s, nil
}

// consistent returns the options of a linearizable read.
func consistent(ctx context.Context) *api.QueryOptions {
	return (&api.QueryOptions{RequireConsistent: true}).WithContext(ctx)
}

func writeOptions(ctx context.Context) *api.WriteOptions {
	return (&api.WriteOptions{}).WithContext(ctx)
}

// Read implements lease.Store.
func (s *Store) Read(ctx context.Context) (lease.Snapshot, error) {
	p, err := s.get(ctx, s.key)
	if err != nil {
		return lease.Snapshot{}, err
	}
	reboot, err := s.KV.Get(ctx, s.Reboot)
	if err != nil {
		return lease.Snapshot{}, err
	}
	return s.Snapshot(s.record(p), reboot)
}

// record decodes the leader record.
func (s *Store) record(p api.KVPair) lease.Record {
	r := lease.Record{Detail: map[string]any{"key": s.key, "session": nil}}
	if p.Key == "" {
		return r
	}
	var v value
	if err := json.Unmarshal(p.Value, &v); err != nil {
		v = value{Holder: string(p.Value)} // written by another program or by hand
	}
	r.Version = strconv.FormatUint(p.ModifyIndex, 10)
	r.Opaque = p.ModifyIndex
	if p.Session == "" {
		r.Released = v.Released
		return r
	}
	r.Holder = cmp.Or(v.Holder, "?") // an empty name would mean free
	r.HolderID = p.Session
	r.Own = s.own(p.Session)
	r.HoldID = r.Version // the key is not written while it is held
	r.Detail["session"] = p.Session
	return r
}

// Acquire implements lease.Store.
func (s *Store) Acquire(ctx context.Context, seen lease.Record) (lease.Hold, error) {
	unconfirmed := seen.Own && !s.sessionUsed // the response to an earlier write was lost
	if seen.Own && s.sessionUsed {
		// The hold is past its local deadline. End it and start a new one. Unlocking first avoids
		// the lock delay.
		if _, err := s.unlock(ctx, seen.HolderID, false); err != nil {
			return lease.Hold{}, err
		}
	}
	session, err := s.openSession(ctx)
	if err != nil {
		return lease.Hold{}, err
	}
	if index, ok := seen.Opaque.(uint64); ok && unconfirmed {
		if session != seen.HolderID {
			return lease.Hold{}, lease.ErrHeld // that session has expired
		}
		return s.acquired(session, index), nil
	}
	data := lease.JSON(value{Holder: s.cfg.Identity.NodeName, Instance: s.cfg.Identity.InstanceID})
	locked, _, err := s.client.Load().KV().Acquire(&api.KVPair{Key: s.key, Value: data, Session: session}, writeOptions(ctx))
	if err != nil {
		return lease.Hold{}, s.failure(err)
	}
	p, err := s.get(ctx, s.key)
	switch {
	case err != nil:
		return lease.Hold{}, err // the next read shows whether this process holds the record
	case !locked && p.Session == "":
		if !s.delayed { // Consul does not report the remaining time
			s.delayed = true
			s.Log.Info("waiting for the lock delay of an invalidated session", "key", s.key, "lock-delay", s.cfg.LockDelay)
		}
		return lease.Hold{}, lease.ErrLockDelay
	case !locked || p.Session != session:
		return lease.Hold{}, lease.ErrHeld
	}
	return s.acquired(session, p.ModifyIndex), nil
}

func (s *Store) acquired(session string, index uint64) lease.Hold {
	s.sessionUsed = true
	s.delayed = false
	return lease.Hold{Token: index, Duration: s.cfg.TTL, Opaque: session}
}

// sessionOf returns the session of a hold. Sessions are never reused for a second hold, so the session identifies the
// hold.
func sessionOf(hold lease.Hold) string {
	id, _ := hold.Opaque.(string)
	return id
}

// openSession returns a session that has never held the record. It renews the current one or
// creates a new one.
func (s *Store) openSession(ctx context.Context) (string, error) {
	id, _ := s.session.Load().(string)
	if id != "" && s.sessionUsed {
		if err := s.destroy(ctx, id); err != nil {
			return "", err
		}
	} else if id != "" {
		if alive, err := s.renewSession(ctx, id); err != nil || alive {
			return id, err
		}
	}
	id, _, err := s.client.Load().Session().CreateNoChecks(&api.SessionEntry{
		Name:      "yacron2 " + s.cfg.Identity.NodeName,
		TTL:       s.cfg.TTL.String(),
		Behavior:  api.SessionBehaviorRelease,
		LockDelay: max(s.cfg.LockDelay, time.Nanosecond), // 0 would select the default of 15 s
	}, writeOptions(ctx))
	if err != nil {
		return "", s.failure(err)
	}
	s.session.Store(id)
	s.sessionUsed = false
	return id, nil
}

// renewSession restarts the session's TTL and reports whether the session still exists.
func (s *Store) renewSession(ctx context.Context, id string) (alive bool, err error) {
	entry, _, err := s.client.Load().Session().Renew(id, writeOptions(ctx))
	return entry != nil, s.failure(err)
}

// own reports whether the session belongs to this process.
func (s *Store) own(session string) bool { return session != "" && session == s.session.Load() }

// destroy ends the session. Older servers with ACLs return an error if it has already ended.
func (s *Store) destroy(ctx context.Context, id string) error {
	if _, err := s.client.Load().Session().Destroy(id, writeOptions(ctx)); err != nil && !strings.Contains(err.Error(), "Unknown session") {
		return s.failure(err)
	}
	s.session.CompareAndSwap(id, "")
	return nil
}

// unlock frees the key and reports whether the session held it. released is stored in the key.
func (s *Store) unlock(ctx context.Context, session string, released bool) (held bool, err error) {
	data := lease.JSON(value{Holder: s.cfg.Identity.NodeName, Released: released})
	held, _, err = s.client.Load().KV().Release(&api.KVPair{Key: s.key, Value: data, Session: session}, writeOptions(ctx))
	return held, s.failure(err)
}

// Renew implements lease.Store. It also checks the key, which a live session can lose.
func (s *Store) Renew(ctx context.Context, hold lease.Hold) (lease.Hold, error) {
	id := sessionOf(hold)
	alive, err := s.renewSession(ctx, id)
	if err != nil {
		return lease.Hold{}, err
	}
	if !alive {
		return lease.Hold{}, fmt.Errorf("%w: Consul has invalidated its session", lease.ErrLost)
	}
	p, err := s.get(ctx, s.key)
	switch {
	case err != nil:
		return lease.Hold{}, err
	case p.Session != id:
		return lease.Hold{}, fmt.Errorf("%w: key %s was deleted or unlocked", lease.ErrLost, s.key)
	}
	return hold, nil
}

// Release implements lease.Store.
func (s *Store) Release(ctx context.Context, hold lease.Hold) error {
	id := sessionOf(hold)
	held, err := s.unlock(ctx, id, true)
	if err != nil {
		return err
	}
	if err := s.destroy(ctx, id); err != nil {
		s.Log.Debug("failed to destroy the session", "error", err) // it will expire
	}
	if !held {
		return lease.ErrLost
	}
	return nil
}
