package consuldouble

import (
	"maps"
	"net"
	"net/http"
	"sync"
)

// Blocking is how a server answers blocking queries.
type Blocking int

// The misbehaviours that Consul's documentation warns of, and a server that never responds.
const (
	Waits         Blocking = iota // correct behaviour
	ZeroIndex                     // responds at once with index 0
	SameIndex                     // responds at once with an unchanged index
	GrowingIndex                  // responds at once with a higher index
	FallingIndex                  // responds at once with a lower index, as after a restore
	NeverAnswered                 // never responds
)

// SetBlocking sets the behaviour of later blocking queries.
func (s *Server) SetBlocking(b Blocking) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.blocking = b
}

// misbehave returns the index of an answer to a blocking query.
func (s *Server) misbehave(r *http.Request, after, index uint64) uint64 {
	switch s.blocking {
	case ZeroIndex:
		return 0
	case SameIndex:
		return after
	case GrowingIndex:
		return after + 1
	case FallingIndex:
		return max(after-1, 1)
	case NeverAnswered:
		s.mu.Unlock()
		<-r.Context().Done()
		s.mu.Lock()
	case Waits:
	}
	return index
}

// Kill acts like SIGKILL: existing and new connections are reset. Stored data is kept.
func (s *Server) Kill() {
	s.gate.shut()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stopTimers()
	clear(s.delays)
}

// Restart ends a Kill.
func (s *Server) Restart() {
	s.mu.Lock()
	s.startTimers()
	s.mu.Unlock()
	s.gate.open()
}

// SetLeader sets whether Consul has a leader.
func (s *Server) SetLeader(has bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.leader == has {
		return
	}
	if s.leader = has; has {
		s.startTimers()
		return
	}
	s.stopTimers()
	clear(s.delays)
}

// Stall freezes or resumes the server. On resuming, it first invalidates expired sessions.
func (s *Server) Stall(on bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case on && s.stalled == nil:
		s.stalled = make(chan struct{})
	case !on && s.stalled != nil:
		for _, id := range s.overdue {
			s.invalidate(id)
		}
		s.overdue = nil
		close(s.stalled)
		s.stalled = nil
	}
}

// RequireToken makes every call without the token fail.
func (s *Server) RequireToken(token string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.token = token
}

// Deny rejects transactions on these keys, like an ACL policy. Without keys, it allows all.
func (s *Server) Deny(keys ...string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.denied = map[string]bool{}
	for _, k := range keys {
		s.denied[k] = true
	}
}

// refusal is a fixed response to every request.
type refusal struct {
	code int
	kind string
	text string
}

func (f *refusal) write(w http.ResponseWriter) {
	w.Header().Set("Content-Type", f.kind)
	w.WriteHeader(f.code)
	_, _ = w.Write([]byte(f.text)) // the client may be gone
}

// Refuse responds to every request with a status, content type and body, as the server or a proxy in
// front of it might.
func (s *Server) Refuse(code int, kind, text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.refusal = &refusal{code, kind, text}
}

// Accept ends Refuse.
func (s *Server) Accept() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.refusal = nil
}

// Delete removes a key, as an operator would.
func (s *Server) Delete(key string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.remove(key)
}

// Put writes a key, as an operator would.
func (s *Server) Put(key, value string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.put(key, []byte(value), s.change())
}

// Invalidate ends a session, as an operator would.
func (s *Server) Invalidate(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.invalidate(id)
}

// FailNode fails the node's health check, which invalidates the sessions that have that check.
func (s *Server) FailNode() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for id, session := range maps.Clone(s.state.sessions) {
		if session.checked {
			s.invalidate(id)
		}
	}
}

// Deregister removes the node, which invalidates all sessions.
func (s *Server) Deregister() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for id := range maps.Clone(s.state.sessions) {
		s.invalidate(id)
	}
}

// Snapshot returns a function that restores the current state, including its lower indexes.
func (s *Server) Snapshot() (restore func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	saved := s.state.clone()
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.stopTimers()
		s.state = saved.clone()
		s.startTimers()
		s.restored++
		close(s.changed)
		s.changed = make(chan struct{})
	}
}

// clone copies the state. The values in its maps are immutable.
func (s state) clone() state {
	s.keys, s.tombstones, s.sessions = maps.Clone(s.keys), maps.Clone(s.tombstones), maps.Clone(s.sessions)
	return s
}

// gate is a listener that can reject connections without releasing its port.
type gate struct {
	net.Listener

	mu     sync.Mutex
	closed bool
	conns  map[net.Conn]bool
}

// gatedConn is a connection accepted by a gate.
type gatedConn struct {
	net.Conn
	gate *gate
}

func (g *gatedConn) Close() error {
	g.gate.mu.Lock()
	delete(g.gate.conns, g.Conn)
	g.gate.mu.Unlock()
	return g.Conn.Close()
}

func (d *gate) Accept() (net.Conn, error) {
	for {
		c, err := d.Listener.Accept()
		if err != nil {
			return nil, err
		}
		d.mu.Lock()
		shut := d.closed
		if !shut {
			d.conns[c] = true
		}
		d.mu.Unlock()
		if !shut {
			return &gatedConn{Conn: c, gate: d}, nil
		}
		reset(c)
	}
}

func (d *gate) shut() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.closed = true
	for c := range d.conns {
		reset(c)
	}
	clear(d.conns)
}

func (d *gate) open() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.closed = false
}

// reset closes a connection with a TCP reset.
func reset(c net.Conn) {
	if t, ok := c.(*net.TCPConn); ok {
		_ = t.SetLinger(0) // if it fails, the client sees an orderly end
	}
	_ = c.Close()
}
