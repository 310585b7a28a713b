package kubernetes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	coordination "k8s.io/api/coordination/v1"

	"github.com/yacron2/yacron2/lease"
)

// Store keeps the record of one cluster in a Lease. It is safe for concurrent use.
type Store struct {
	cfg         Config
	id          string // this process's holderIdentity
	writeLock   writeLock
	client      atomic.Pointer[client] // replaced with mu held
	warnNoToken sync.Once
	unwatched   atomic.Bool // the server does not let this node watch the Lease

	pagesRead     map[string]string // the annotations that Pages has returned; used only by Pages
	pagesAtStart  map[string]string // pagesRead after the first call of Pages
	updated       chan struct{}     // signalled when latest is replaced
	nextUpdate    time.Time         // the end of the pause after a write; used only by Update
	changesRead   bool              // Changes has returned all keys; used only by Changes
	statesChanged chan struct{}     // signalled when keys are added to changed

	mu       sync.Mutex
	retired  []*client // replaced by reloads
	closed   bool
	stale    bool                // a write has failed, so the next one reads first
	latest   *coordination.Lease // the newest copy
	copies   uint64              // how often latest was replaced
	states   *states             // the states in latest
	proposed *states             // the states in this process's newest write
	changed  map[string]bool     // the keys that Changes has yet to return
	server   serverClock
	resume   time.Time // end of the server's Retry-After
}

var _ lease.Store = (*Store)(nil)

// New checks the configuration and reads the credentials. It sends nothing.
func New(cfg Config) (*Store, error) {
	if err := cfg.complete(); err != nil {
		return nil, fmt.Errorf("kubernetes: %w", err)
	}
	cr, err := cfg.load()
	if err != nil {
		return nil, fmt.Errorf("kubernetes: %w", err)
	}
	cfg.LeaseNamespace = cmp.Or(cfg.LeaseNamespace, cr.namespace)
	if cfg.LeaseNamespace == "" {
		return nil, errors.New("kubernetes: cannot determine the pod's namespace: set cluster.kubernetes.leaseNamespace")
	}
	c, err := cfg.dial(cr)
	if err != nil {
		return nil, fmt.Errorf("kubernetes: %w", err)
	}
	if cr.config.Insecure {
		cfg.Logger.Warn("the certificate of the API server is not verified: the kubeconfig sets insecure-skip-tls-verify", "server", c.server())
	}
	s := &Store{cfg: cfg, id: holderID(cfg.HolderIdentity), writeLock: newWriteLock(), updated: make(chan struct{}, 1),
		statesChanged: make(chan struct{}, 1), states: new(states), changed: map[string]bool{}}
	s.client.Store(c)
	return s, nil
}

// Read gets the Lease from the API server, never from a cache.
func (s *Store) Read(ctx context.Context) (lease.Snapshot, error) {
	ctx, cancel := context.WithTimeout(ctx, max(s.cfg.RenewDeadline/2, time.Second))
	defer cancel()
	l, err := s.read(ctx)
	if err != nil {
		return lease.Snapshot{}, err
	}
	ran, err := ranOf(l)
	if err != nil {
		return lease.Snapshot{}, s.annotationError(ranKey, err)
	}
	return lease.Snapshot{Record: s.recordOf(l), Ran: ran}, nil
}

// Reload loads a kubeconfig, token or certificates that have changed on disk. This also happens
// after an authentication or TLS failure.
func (s *Store) Reload() error {
	cr, err := s.cfg.load()
	s.mu.Lock()
	defer s.mu.Unlock()
	old := s.client.Load()
	var c *client
	if err == nil {
		if s.closed || cr.digest == old.credentials.digest {
			return nil
		}
		c, err = s.cfg.dial(cr)
	}
	if err != nil {
		return fmt.Errorf("kubernetes: keeping the current credentials: %w", err)
	}
	old.transport.CloseIdleConnections() // active ones are closed when they become idle
	if old.credentials.plugin {
		s.retired = append(s.retired, old)
	}
	s.client.Store(c)
	s.cfg.Logger.Info("reloaded the API server credentials", "server", c.server())
	return nil
}

// Close closes the connections. It waits a limited time for credential plugins.
func (s *Store) Close() error {
	s.mu.Lock()
	s.closed = true
	clients := append(s.retired, s.client.Load())
	s.retired = nil
	s.mu.Unlock()
	for _, c := range clients {
		c.close(s.cfg.ConnectTimeout)
	}
	return nil
}
