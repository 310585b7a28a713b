package httpapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/agent/config"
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
	guard       atomic.Pointer[guard] // checks requests before api
	failures    *failureLimit
	connections *connections

	mu      sync.Mutex
	config  Settings // in effect
	servers map[config.Listener]*boundServer
	certs   *certificates
	serving bool
	retry   *time.Timer // runs while an address could not be bound
	wg      sync.WaitGroup
}

// boundServer is one address.
type boundServer struct {
	listener net.Listener
	server   *http.Server
	end      context.CancelFunc // of the streams
}

// NewServer returns a server of api, without addresses.
func NewServer(log hclog.Logger, api http.Handler) *Server {
	return &Server{
		log: log, api: api, servers: make(map[config.Listener]*boundServer), certs: &certificates{},
		failures: newFailureLimit(log), connections: newConnections(log, connectionLimit()),
	}
}

// Apply puts settings into effect. Addresses that cannot be bound are logged, returned as an
// error, and tried again; the others serve.
func (s *Server) Apply(cfg Settings) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	g := newGuard(cfg.tokens, cfg.hosts, append([]string{pathHealth, pathReady}, cfg.open...), s.failures, s.api)
	if old := s.guard.Load(); old != nil && slices.Equal(old.tokens, g.tokens) {
		g.streams, g.endStreams = old.streams, old.endStreams
	}
	if old := s.guard.Swap(g); old != nil && old.streams != g.streams {
		old.endStreams() // after the swap, so that clients cannot reconnect with an old token
	}
	s.certs.setFiles(cfg.certFile, cfg.keyFile)
	changedMode := cfg.socketMode != s.config.socketMode
	s.config = cfg
	for address, bound := range s.servers {
		if slices.Contains(cfg.listen, address) {
			if changedMode && address.Scheme == "unix" {
				if err := os.Chmod(address.Address, cmp.Or(cfg.socketMode, defaultSocketMode)); err != nil {
					s.log.Error("cannot change the socket mode", "address", address, "error", err)
				}
			}
			continue
		}
		delete(s.servers, address)
		_ = bound.listener.Close() // at once: the new settings may need the port
		// In the background: the request for this reload may have come over this address.
		s.wg.Go(func() {
			ctx, cancel := context.WithTimeout(context.Background(), stopLimit)
			defer cancel()
			s.close(ctx, address, bound)
		})
	}
	return s.bindMissing(s.log.Error)
}

// bindMissing binds the addresses that are not bound yet, and tries again later if one fails:
// often the process that uses it is just ending. mu is held.
func (s *Server) bindMissing(report func(msg string, args ...any)) error {
	var errs []error
	for _, address := range s.config.listen {
		if s.servers[address] != nil {
			continue
		}
		l, err := listen(address, s.config.socketMode, s.certs)
		if err != nil {
			report("cannot serve the HTTP API on this address, trying again", "address", address, "error", err)
			errs = append(errs, fmt.Errorf("web.listen: %w", err))
			continue
		}
		bound := s.bind(l)
		s.servers[address] = bound
		s.log.Info("HTTP API listening", "address", address)
		if s.serving {
			s.serve(address, bound)
		}
	}
	if s.retry != nil {
		s.retry.Stop()
		s.retry = nil
	}
	if len(errs) > 0 && s.serving {
		s.retry = time.AfterFunc(bindRetry, func() {
			s.mu.Lock()
			defer s.mu.Unlock()
			if s.serving {
				_ = s.bindMissing(s.log.Debug)
			}
		})
	}
	return errors.Join(errs...)
}

func (s *Server) bind(l net.Listener) *boundServer {
	streams, end := context.WithCancel(context.Background())
	base := context.WithValue(context.Background(), streamsContext{}, streams)
	return &boundServer{listener: l, end: end, server: &http.Server{
		BaseContext:       func(net.Listener) context.Context { return base },
		Handler:           s,
		ConnState:         s.connections.changed,
		ReadHeaderTimeout: headerTimeout,
		ReadTimeout:       requestTimeout,
		IdleTimeout:       idleTimeout,
		MaxHeaderBytes:    maxHeaderBytes,
		ErrorLog:          s.log.StandardLogger(&hclog.StandardLoggerOptions{ForceLevel: hclog.Debug}),
	}}
}

// ServeHTTP answers a request if it has a token or needs none.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	r.Body = http.MaxBytesReader(w, r.Body, maxBodyBytes)
	s.guard.Load().ServeHTTP(w, r)
}

// Start begins to answer requests.
func (s *Server) Start() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.serving = true
	for address, bound := range s.servers {
		s.serve(address, bound)
	}
	_ = s.bindMissing(s.log.Debug) // Apply has logged what could not be bound
}

func (s *Server) serve(address config.Listener, bound *boundServer) {
	s.wg.Go(func() {
		if err := bound.server.Serve(bound.listener); !errors.Is(err, http.ErrServerClosed) && !errors.Is(err, net.ErrClosed) {
			s.log.Error("HTTP API stopped serving", "address", address, "error", err)
		}
	})
}

// close closes one address. Requests may finish until ctx ends.
func (s *Server) close(ctx context.Context, address config.Listener, bound *boundServer) {
	bound.end()
	if err := bound.server.Shutdown(ctx); err != nil {
		_ = bound.server.Close()
	}
	// Shutdown closes the listener only if Serve was called.
	_ = bound.listener.Close()
	s.log.Debug("HTTP API closed", "address", address)
}

// Stop closes every address and waits for its goroutines.
func (s *Server) Stop(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, stopLimit)
	defer cancel()
	s.mu.Lock()
	s.serving = false
	if s.retry != nil {
		s.retry.Stop()
	}
	var closing sync.WaitGroup
	for address, bound := range s.servers {
		closing.Go(func() { s.close(ctx, address, bound) })
	}
	closing.Wait()
	clear(s.servers)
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
