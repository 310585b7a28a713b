package httpapi

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"path/filepath"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/internal/pki"
	"github.com/yacron2/yacron2/internal/safefile"
)

// Limits of the HTTP server. There is no limit on how long an answer may take: a
// cancellation waits for the job's killTimeout.
const (
	// stopLimit bounds how long requests hold up the closing of an address.
	stopLimit = 3 * time.Second

	headerTimeout  = 10 * time.Second
	requestTimeout = 30 * time.Second // to the end of its body
	idleTimeout    = 2 * time.Minute
	maxHeaderBytes = 64 << 10
	maxBodyBytes   = 1 << 20

	// bindRetry is the pause before an address that could not be bound is tried again.
	bindRetry = 2 * time.Second
)

// Server serves the API on any number of addresses. An address that stays in the settings keeps
// its listener and its connections.
type Server struct {
	log         hclog.Logger
	api         http.Handler
	routes      router                // of api, for their scopes
	guard       atomic.Pointer[guard] // has the settings in effect
	failures    *failureLimit
	connections *connections
	lastPair    atomic.Pointer[tls.Certificate] // the newest valid one from the configured files

	mu      sync.Mutex
	servers map[config.Listener]*boundServer
	serving bool
	retry   *time.Timer // runs while an address could not be bound
	wg      sync.WaitGroup

	lacksAccountSocket bool // see bindPrivate
}

// boundServer is one address.
type boundServer struct {
	*http.Server
	listener net.Listener
}

// NewServer returns a server of api, without addresses.
func NewServer(log hclog.Logger, api http.Handler) *Server {
	s := &Server{
		log: log, api: api, routes: routes(Config{}), servers: make(map[config.Listener]*boundServer),
		failures: newFailureLimit(log), connections: newConnections(log, connectionLimit()),
	}
	s.guard.Store(newGuard(Settings{}))
	return s
}

// Apply puts settings into effect. Addresses that cannot be bound are logged, returned as an
// error, and tried again; the others serve.
func (s *Server) Apply(cfg Settings) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if cfg.IsPrivate() {
		_ = safefile.MkdirAll(filepath.Dir(cfg.accountSocket.Address), 0o700) // Binding the socket reports a failure.
	}
	if cfg.closed() {
		cfg.owners = s.ownerTokens(cfg.listen)
	}
	old := s.guard.Load()
	if slices.Equal(old.tokens, cfg.tokens) && old.anonymous == cfg.anonymous && reflect.DeepEqual(old.proxy, cfg.proxy) {
		s.guard.Store(&guard{cfg, old.streams, old.endStreams})
	} else {
		s.guard.Store(newGuard(cfg))
		old.endStreams() // only now, so that clients cannot reconnect with an old token
	}
	if cfg.certFile != old.certFile || cfg.keyFile != old.keyFile {
		s.lastPair.Store(nil)
	}
	for address := range s.servers {
		if !slices.Contains(cfg.listen, address) {
			s.unbind(context.Background(), address)
		} else if address.Scheme == "unix" && cfg.socketMode != old.socketMode {
			if err := setSocketMode(address.Address, cfg.socketMode); err != nil {
				s.log.Error("cannot change the socket mode", "address", address, "error", err)
			}
		}
	}
	if cfg.IsPrivate() {
		s.bindPrivate()
	}
	return s.bindMissing(s.log.Error)
}

// bindPrivate binds the private sockets that are missing or have been deleted. After a failure, the account's socket is not
// tried again. Otherwise a second agent would take it while the first one restarts, and get the commands for that agent.
// mu is held.
func (s *Server) bindPrivate() {
	var errs []error
	cfg := s.guard.Load()
	for _, address := range cfg.listen {
		if bound := s.servers[address]; bound != nil && !bound.listener.(*unixListener).isInPlace() {
			s.unbind(context.Background(), address)
		}
		isOfAccount := address == cfg.accountSocket
		if s.servers[address] != nil || isOfAccount && s.lacksAccountSocket {
			continue
		}
		if err := s.bind(address); err != nil {
			s.lacksAccountSocket = s.lacksAccountSocket || isOfAccount
			errs = append(errs, err)
		}
	}
	if len(errs) > 0 && len(s.servers) == 0 {
		s.log.Warn("running without a socket, so commands cannot reach this agent: set web.listen", "error", errors.Join(errs...))
	}
}

// bind binds one address. mu is held.
func (s *Server) bind(address config.Listener) error {
	l, err := listen(address, s.guard.Load().socketMode, s.certificate)
	if err != nil {
		return err
	}
	s.servers[address] = &boundServer{s.newHTTPServer(), l}
	s.log.Info("HTTP API listening", "address", address)
	if s.serving {
		s.serve(address)
	}
	return nil
}

// bindMissing binds the addresses of web.listen that are not bound yet, and tries again later if one fails:
// often the process that uses it is just ending. mu is held.
func (s *Server) bindMissing(report func(msg string, args ...any)) error {
	var errs []error
	cfg := s.guard.Load()
	for _, address := range cfg.listen {
		if s.servers[address] != nil || cfg.IsPrivate() {
			continue
		}
		if err := s.bind(address); err != nil {
			report("cannot serve the HTTP API on this address, trying again", "address", address, "error", err)
			errs = append(errs, fmt.Errorf("web.listen: %w", err))
		}
	}
	if len(errs) > 0 && s.serving && s.retry == nil {
		s.retry = time.AfterFunc(bindRetry, func() {
			s.mu.Lock()
			defer s.mu.Unlock()
			if s.retry = nil; s.serving {
				_ = s.bindMissing(s.log.Debug)
			}
		})
	}
	return errors.Join(errs...)
}

func (s *Server) newHTTPServer() *http.Server {
	streams, endStreams := context.WithCancel(context.Background())
	server := &http.Server{
		BaseContext: func(net.Listener) context.Context {
			return context.WithValue(context.Background(), streamsContext{}, streams)
		},
		Handler:           s,
		ConnContext:       withAccount,
		ConnState:         s.connections.changed,
		ReadHeaderTimeout: headerTimeout,
		ReadTimeout:       requestTimeout,
		IdleTimeout:       idleTimeout,
		MaxHeaderBytes:    maxHeaderBytes,
		ErrorLog:          s.log.StandardLogger(&hclog.StandardLoggerOptions{ForceLevel: hclog.Debug}),
	}
	server.RegisterOnShutdown(endStreams)
	return server
}

// certificate reads the certificate for each TLS handshake, so that a renewal needs no reload. While
// certificate and key do not match, as during a renewal, the old pair stays in use.
func (s *Server) certificate(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	pair, err := s.guard.Load().certificate(hello)
	if err == nil {
		s.lastPair.Store(pair)
	} else if pair = s.lastPair.Load(); pair == nil {
		return nil, err
	}
	return pair, nil
}

// CertificateExpiry returns the expiry time of the certificate currently served; zero if there is none.
func (s *Server) CertificateExpiry() pki.Expiry {
	pair, err := s.certificate(nil)
	if err != nil || pair.Leaf == nil {
		return pki.Expiry{}
	}
	return pki.ExpiryOf(pair.Leaf)
}

// Start begins to answer requests.
func (s *Server) Start() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.serving = true
	for address := range s.servers {
		s.serve(address)
	}
	_ = s.bindMissing(s.log.Debug) // Apply has logged what could not be bound
}

// serve answers requests on a bound address. mu is held.
func (s *Server) serve(address config.Listener) {
	bound := s.servers[address]
	s.wg.Go(func() {
		if err := bound.Serve(bound.listener); !errors.Is(err, http.ErrServerClosed) && !errors.Is(err, net.ErrClosed) {
			s.log.Error("HTTP API stopped serving", "address", address, "error", err)
		}
	})
}

// unbind closes an address. Its requests may finish in the background, until ctx ends and for
// stopLimit at most: one of them may have asked for this reload. mu is held.
func (s *Server) unbind(ctx context.Context, address config.Listener) {
	bound := s.servers[address]
	delete(s.servers, address)
	_ = bound.listener.Close() // at once: new settings may need the port
	s.wg.Go(func() {
		ctx, cancel := context.WithTimeout(ctx, stopLimit)
		defer cancel()
		if err := bound.Shutdown(ctx); err != nil {
			_ = bound.Close()
		}
		s.log.Debug("HTTP API closed", "address", address)
	})
}

// Stop closes every address and waits for its goroutines.
func (s *Server) Stop(ctx context.Context) error {
	s.mu.Lock()
	s.serving = false
	if s.retry != nil {
		s.retry.Stop()
	}
	for address := range s.servers {
		s.unbind(ctx, address)
	}
	s.mu.Unlock()
	s.wg.Wait()
	return nil
}

// Addresses lists the bound addresses with the ports they really have.
func (s *Server) Addresses() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	var list []string
	for _, bound := range s.servers {
		list = append(list, bound.listener.Addr().String())
	}
	return list
}

// URLs lists the bound addresses in the order of the settings, in the form in which a client on this machine needs them.
func (s *Server) URLs() (urls []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, address := range s.guard.Load().listen {
		if bound := s.servers[address]; bound != nil {
			urls = append(urls, localURL(address, bound.listener))
		}
	}
	return urls
}
